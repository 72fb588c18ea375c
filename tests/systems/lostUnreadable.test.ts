// @module-tag etcd-3-5
// @module-tag haproxy
// @module-tag kubernetes

import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { exportLost } from '@/lib/query/recovery/exportLost'
import { createCollectorHarness, testClusterName } from '../support/collector/collectorHarness'
import { startImperfectControlPlane } from '../support/kubernetes/imperfectControlPlane'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

it('deletes no Secret that was unreadable before a restore, and names an object that cannot be replaced', async () => {
  const plane = await startImperfectControlPlane({ broken: ['undecryptableSecret'] })
  const collector = await createCollectorHarness({ endpoints: [] })
  onTestFinished(async () => {
    await collector.dispose()
    await plane.stop()
  })
  const cli = (...args: string[]) => runCli(args, { env: { DATABASE_URL: collector.databaseUrl } })
  const record = () => collector.start({ kubernetes: { kubeconfig: plane.kubeconfig, context: null } })
  const recorded = (epoch: number, object: string, content: string) =>
    until(
      `${object} in epoch ${epoch}`,
      async () => {
        const { cluster } = JSON.parse((await cli('status', '--json')).out || '[]')[0] ?? {}
        const { out } = await cli('get', object, '-n', 'default')
        return cluster?.epoch === epoch && cluster.state === 'live' && out.includes(content)
      },
      120_000,
    )
  const freeze = (version: string) => {
    const frozen = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'frozen' }, immutable: true }
    return plane.kubectl(['create', '--validate=false', '-f', '-'], JSON.stringify({ ...frozen, data: { version } }))
  }
  await plane.kubectl(['create', 'configmap', 'legacy'])
  await plane.kubectl(['create', 'configmap', 'kept'])
  await freeze('old')
  await plane.kubectl(['create', 'configmap', 'last'])
  const backup = path.join(plane.etcd.folder, 'backup.db')
  await plane.etcd.etcdctl('snapshot', 'save', backup)
  await plane.kubectl(['delete', 'configmap', 'legacy'])
  await record()
  await recorded(1, 'configmap/frozen', 'old')
  await plane.kubectl(['delete', 'configmap', 'frozen'])
  await freeze('new')
  await recorded(1, 'configmap/frozen', 'new')

  await collector.stop()
  await plane.stopComponents()
  await plane.etcd.restoreSnapshot(backup, { bump: 1_000_000_000 })
  await plane.etcd.etcdctl('del', '/registry/secrets/default/retired-key')
  await plane.startComponents()
  await record()
  await recorded(2, 'configmap/frozen', 'old')
  await until('the Secret', async () => (await cli('get', 'secret/a-readable', '-n', 'default')).code === 0)

  const { out, err } = await cli('export', '--lost')
  expect(out.match(/kubectl .* delete .*/g), err).toEqual([
    expect.stringContaining(
      "kubectl --context test delete --interactive=false --raw '/api/v1/namespaces/default/configmaps/legacy?uid=",
    ),
  ])
  expect(out).toMatch(/^# The lost writes to secrets are unknown/m)
  expect(out).toMatch(/^# needs a step of yours: configmaps default\/frozen: .*delete only this object/m)

  async function exportedTo(namespace: string) {
    const reader = limitedReader(await collector.reader(), { role: 'viewer', clusters: null, namespaces: [namespace] })
    const cluster = await reader.cluster(testClusterName)
    const { pieces } = await exportLost({ reader, nowMs: Date.now() }, cluster, { format: 'yaml', at: 'now' })
    let text = ''
    for await (const piece of pieces) text += piece
    return text
  }
  expect((await exportedTo('default')).match(/kubectl .* delete .*/g)).toEqual(out.match(/kubectl .* delete .*/g))
  expect(await exportedTo('kube-public')).not.toMatch(/legacy|frozen|a-readable/)

  await plane.kubectl(['delete', 'configmap', 'frozen'])
  await plane.kubectl(['create', '--validate=false', '-f', '-'], out)
  expect(await plane.kubectl(['get', 'configmap', 'frozen', '-o', 'jsonpath={.data.version}'])).toBe('new')
}, 400_000)
