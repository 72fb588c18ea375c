// @module-tag etcd
// @module-tag kubernetes

import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createCollectorHarness, testClusterName } from '../support/collector/collectorHarness'
import { headRevision } from '../support/etcd/etcdOracle'
import { clientTls } from '../support/etcd/etcdSettings'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

it('checks the backup of a cluster that is recorded through its API server, which has its own prefix', async () => {
  const plane = await startControlPlane({ withControllers: false, apiserverFlags: ['--etcd-prefix=/tenant/a'] })
  onTestFinished(() => plane.stop())
  const product = await startProduct({ ETCDSCOPE_KUBECONFIG: plane.kubeconfig, ETCDSCOPE_CLUSTER: 'prod' })
  onTestFinished(() => product.dispose())
  const env = { ETCDSCOPE_URL: product.address }
  const kubectl = (line: string) => plane.kubectl(line.split(' '))
  const isRecorded = async (name: string) =>
    (await runCli(['get', `/registry/configmaps/default/${name}`], { env })).code === 0
  await kubectl('create configmap before')
  await until('the first read', () => isRecorded('before'))
  await kubectl('create secret generic password --from-literal=password=hunter2')
  const file = path.join(plane.etcd.folder, 'snapshot.db')
  await plane.etcd.etcdctl('snapshot', 'save', file)
  await kubectl('create configmap after --from-literal=a=b')
  await until('the later change', () => isRecorded('after'))

  const result = JSON.parse((await runCli(['check-backup', file, '--json'], { env })).out)
  expect(result).toMatchObject({ verdict: 'good', problems: [] })
  const stored = (await plane.etcd.etcdctl('get', '', '--prefix', '--keys-only', `--rev=${result.revision}`)).match(
    /.+/g,
  )
  expect(result.keys).toBe(stored.length)
  // The API server does not serve its own bookkeeping.
  expect(result.equalKeys).toBe(
    stored.filter((key) => !/^\/tenant\/a\/(masterleases|ranges|peerserverleases)\/|^compact_rev_key/.test(key)).length,
  )
  expect(result.notes.join()).toContain('had only the revision compared')
  expect(result.undo.vanishing.examples).toContainEqual({ name: 'configmaps default/after', by: 'kubectl-create' })
})

async function recordDirectly(plane) {
  const collector = await createCollectorHarness(plane.etcd)
  onTestFinished(() => collector.dispose())
  await collector.start({ tls: clientTls(plane.etcd) })
  return async (file: string) => {
    await collector.recorded(await headRevision(plane.etcd))
    const env = { DATABASE_URL: collector.databaseUrl }
    return JSON.parse((await runCli(['check-backup', file, '-c', testClusterName, '--json'], { env })).out)
  }
}

it('predicts what a real restore of a control plane changes', async () => {
  const plane = await startControlPlane()
  onTestFinished(() => plane.stop())
  const { etcd } = plane
  const check = await recordDirectly(plane)
  const kubectl = (line: string) => plane.kubectl(line.split(' '))
  const pods = (count: number) =>
    until(`${count} Pods`, async () => (await kubectl('get pods -o name')).match(/.+/g)?.length === count)
  for (const name of ['deploy-lock', 'legacy']) await kubectl(`create configmap ${name} --from-literal=a=old`)
  await kubectl('create deployment web --image=web:1')
  await pods(1)
  const file = path.join(etcd.folder, 'snapshot.db')
  await etcd.etcdctl('snapshot', 'save', file)
  await kubectl('patch configmap deploy-lock -p {"data":{"a":"new"}}')
  await kubectl('delete configmap legacy')
  await kubectl('set image deployment/web web=web:2')
  await kubectl('create clusterrole later --verb=get --resource=pods')
  await pods(2)
  await plane.stopComponents()

  const { undo } = await check(file)
  const stored = async (): Promise<Map<string, string>> =>
    new Map(
      JSON.parse(await etcd.etcdctl('get', '', '--prefix', '-w', 'json')).kvs.map(({ key, value }) => [
        atob(key),
        value,
      ]),
    )
  const before = await stored()
  await etcd.restoreSnapshot(file)
  const after = await stored()
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter((key) => before.get(key) !== after.get(key))
  const objects = changed.filter((key) => !/^\/registry\/(events|leases|masterleases|peerserverleases)\//.test(key))
  expect({
    vanishing: undo.vanishing.count,
    returning: undo.returning.count,
    reverting: undo.reverting.count + undo.leftOut.status,
    shortLived: undo.leftOut.shortLived,
  }).toEqual({
    vanishing: objects.filter((key) => !after.has(key)).length,
    returning: objects.filter((key) => !before.has(key)).length,
    reverting: objects.filter((key) => before.has(key) && after.has(key)).length,
    shortLived: changed.length - objects.length,
  })
  const names = ({ examples }) => examples.map(({ name }) => name)
  expect(names(undo.reverting)).toEqual(['configmaps default/deploy-lock', 'deployments default/web'])
  expect(names(undo.vanishing)).toEqual([
    'clusterroles later',
    expect.stringMatching(/^pods /),
    expect.stringMatching(/^replicasets /),
  ])
})

it('does not call a backup good whose encryption key the cluster has dropped', async () => {
  const plane = await startControlPlane({ withControllers: false })
  onTestFinished(() => plane.stop())
  const check = await recordDirectly(plane)
  const config = path.join(plane.etcd.folder, 'encryption.json')
  async function useKeys(...names: string[]) {
    const keys = names.map((name) => ({ name, secret: Buffer.alloc(32, name).toString('base64') }))
    const resources = [{ resources: ['secrets'], providers: [{ aescbc: { keys } }] }]
    await writeFile(
      config,
      JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources }),
    )
    await plane.restartApiserver([`--encryption-provider-config=${config}`])
  }
  await useKeys('key1')
  await plane.kubectl(['create', 'secret', 'generic', 'password', '--from-literal=a=b'])
  const file = path.join(plane.etcd.folder, 'snapshot.db')
  await plane.etcd.etcdctl('snapshot', 'save', file)
  const needs = expect.stringMatching(/^1 value needs the aescbc key key1\./)
  expect(await check(file)).toMatchObject({ verdict: 'good', notes: expect.arrayContaining([needs]) })

  await useKeys('key2', 'key1')
  await plane.kubectl(['replace', '-f', '-'], await plane.kubectl(['get', 'secrets', '-o', 'json']))
  const result = await check(file)
  expect(result).toMatchObject({ verdict: 'unknown', problems: [needs] })
  expect(result.problems[0]).toContain('The cluster now uses the aescbc key key2.')
})
