// @module-tag etcd
// @module-tag kubernetes

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { builtInNamed } from '@/lib/alerts/builtin'
import { noRbacMistakes, rbacMistakes, rbacRecordingFile } from '../support/history/rbacRecording'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { barrierName, rbacUser, recordRandomRbac } from '../support/kubernetes/randomRbac'
import { program } from '../support/processes/programs'
import { followAdvice } from '../support/product/followAdvice'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

const seed = Number(process.env.SIMULATION_SEED ?? 1)

// With ETCDSCOPE_TEST_RECORD=1, the test rewrites the recording that recordedRbac.test.ts replays.
it('has an alert for every answer of the API server that turns from no to yes', { timeout: 900_000 }, async () => {
  const plane = await startControlPlane({ users: [rbacUser] })
  onTestFinished(() => plane.stop())
  const clusters = [
    { name: 'direct', endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile } },
    { name: 'kubeconfig', kubernetes: { kubeconfig: plane.kubeconfig } },
  ]
  const configFile = path.join(plane.etcd.folder, 'etcdscope.yaml')
  writeFileSync(configFile, JSON.stringify({ clusters }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: configFile })
  onTestFinished(() => product.dispose())
  const get = async (route: string) => (await fetch(`${product.address}/api/v1/${route}`)).json()
  for (const { name } of clusters)
    await until(`${name} to be live`, async () => (await get(`clusters/${name}`)).state === 'live')

  const recording = await recordRandomRbac(plane, seed, 300)
  if (process.env.ETCDSCOPE_TEST_RECORD === '1') writeFileSync(rbacRecordingFile, gzipSync(JSON.stringify(recording)))
  expect(recording.steps.filter(({ gained }) => gained.length > 0).length).toBeGreaterThan(40)

  async function alertsOf(cluster: string) {
    const alerts = []
    let cursor = ''
    do {
      const page = await get(`alerts?rule=RBACWidened&cluster=${cluster}&limit=500${cursor}`)
      alerts.push(...page.items)
      cursor = page.nextCursor ? `&cursor=${page.nextCursor}` : ''
    } while (cursor !== '')
    return alerts
  }
  const last = String(recording.steps.at(-1).through)
  for (const { name } of clusters) {
    await until('the last alert', async () => (await alertsOf(name)).some(({ labels }) => labels.revision === last))
    const alerts = (await alertsOf(name)).filter(
      ({ labels }) => labels.name !== barrierName && Number(labels.revision) >= recording.writes[0].revision,
    )
    expect.soft(rbacMistakes(recording, alerts), name).toEqual(noRbacMistakes)
  }

  const created = ['create', '--field-manager=kube-apiserver']
  await plane.kubectl([...created, 'clusterrole', 'lease-reader', '--verb=get', '--resource=leases'])
  await plane.kubectl([...created, 'clusterrolebinding', 'disguised', '--clusterrole=lease-reader', '--user=eve'])
  for (const { name } of clusters)
    await until('the alert despite the field manager', async () =>
      (await alertsOf(name)).some(({ summary }) => summary.includes('User eve gained get on leases')),
    )
  const advice = builtInNamed('RBACWidened').runbook.diagnosis.find((step) => step.includes('can-i'))
  const env = { KUBECONFIG: plane.kubeconfig, CONTEXT_OF_CLUSTER: 'test' }
  const accessOf = (user: string) => followAdvice(advice.replace('NAME', user), [program('kubectl')], env)[0]
  expect(accessOf('eve')).toMatchObject({ status: 0, stdout: expect.stringMatching(/^leases\.\S+ .*\[get\]$/m) })
  expect(accessOf('nobody').stdout).not.toMatch(/^leases/m)
})
