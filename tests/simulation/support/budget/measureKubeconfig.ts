import { readFileSync } from 'node:fs'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import '@/lib/apiserver/credentialLibrary'
import { loadSettings } from '@/lib/config/loadSettings'
import { systemClock as clock } from '@/lib/core/clock'
import { every } from '@/lib/core/time/scheduler'
import { kubeconfigFor } from '../../../support/apiserver/apiRecording'
import { startApiserver } from '../../../support/apiserver/fakeApiserver'
import { seededRandom } from '../../../support/generators/seededRandom'
import { makeCertificates } from '../../../support/network/certificates'
import { temporaryFolder } from '../../../unit/store/testDatabase'
import { builtIn, Objects } from '../api/objects'
import { settleMs, startProduct, withCountedWork } from './measureWork'

const metricsFile = path.join(import.meta.dirname, '../../../fixtures/metrics/kube-apiserver-1.34.3-first.txt.gz')
const [, , , configMaps, , leases] = builtIn

/** Counts the work for an idle control plane that is recorded through its API server, with its members' metrics. */
export async function measureKubeconfig() {
  const folder = temporaryFolder()
  const { serverCertFile, serverKeyFile, caFile } = await makeCertificates(folder)
  const tls = { cert: readFileSync(serverCertFile), key: readFileSync(serverKeyFile), rejectUnauthorized: false }
  const texts = { '/readyz': 'ok', '/metrics': gunzipSync(readFileSync(metricsFile)).toString() }
  const objects = new Objects(seededRandom(1))
  const { model } = objects
  // A control plane serves about 60 resources, and most of them are empty.
  for (let at = 0; at < 53; at++)
    model.serve({ path: `/apis/idle.k8s.io/v1/kind${at}s`, kind: `Kind${at}`, namespaced: true })
  return withCountedWork(async (etcd, _folder, counter) => {
    for (let at = 0; at < 200; at++) objects.put(configMaps, `map-${at}`)
    const renew = (type = 'MODIFIED') => {
      for (const name of ['kube-controller-manager', 'kube-scheduler']) {
        const spec = { holderIdentity: 'node', leaseDurationSeconds: 15, renewTime: new Date().toISOString() }
        const metadata = { name, namespace: 'kube-system', uid: name }
        model.write(leases.path, type, { kind: 'Lease', apiVersion: 'coordination.k8s.io/v1', metadata, spec })
      }
      return model.head
    }
    renew('ADDED')
    const server = await startApiserver(model, { tls, texts, hasTimers: true })
    const { kubeconfig } = await kubeconfigFor(folder, server.url, { cluster: { 'certificate-authority': caFile } })
    const variables = { ETCDSCOPE_KUBECONFIG: kubeconfig }
    const settings = loadSettings(variables, {
      variables,
      cwd: folder,
      defaultDatabase: path.join(folder, 'etcdscope.db'),
    })
    const clusters = settings.clusters.map((one) => ({ ...one, metricsUrls: etcd.endpoints }))
    const product = await startProduct({ ...settings, clusters })
    const abort = new AbortController()
    void every(clock, 2_000, abort.signal, () => server.publishThrough(renew()))
    const workOf = async (ms: number) => {
      await clock.sleep(ms)
      return { ...(await counter.take()), apiRequests: server.requests.splice(0).length }
    }
    try {
      // The migrations of the new database do not count.
      await counter.take()
      const start = await workOf(30_000)
      await workOf(settleMs - 30_000)
      const idleMinute = await workOf(60_000)
      const { snapshot, epochs } = await product.reader.cluster(clusters[0].name)
      const { state, members } = snapshot.document
      const unstored = Number(model.head - epochs[0].storedRevision)
      return { phases: { start, idleMinute }, state, members, unstored, failures: product.failures }
    } finally {
      abort.abort()
      await product.stop()
      await server.stop()
    }
  })
}
