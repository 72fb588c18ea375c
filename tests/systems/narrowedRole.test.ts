// @module-tag etcd
// @module-tag kubernetes

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { documentedAccount } from '../support/kubernetes/documentedAccount'
import { startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'

it('stays live while a quiet cluster forbids every core resource, and offers no restore', async () => {
  const plane = await startControlPlane()
  onTestFinished(() => plane.stop())
  const config = path.join(plane.etcd.folder, 'etcdscope.yaml')
  const clusters = [{ name: 'prod', kubernetes: { kubeconfig: await documentedAccount(plane) } }]
  writeFileSync(config, JSON.stringify({ clusters }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: config })
  onTestFinished(() => product.dispose())
  const status = async () => (await fetch(`${product.address}/api/v1/clusters/prod`)).json()
  const run = (...args: string[]) => runCli(args, { env: { DATABASE_URL: product.databaseUrl } })
  await expect.poll(status).toMatchObject({ state: 'live' })

  // The cluster's ID stays readable. Otherwise, the collector would connect again and choose other resources to probe.
  const rules = [
    { apiGroups: ['apps'], resources: ['*'], verbs: ['list', 'watch'] },
    { apiGroups: [''], resources: ['namespaces'], resourceNames: ['kube-system'], verbs: ['get', 'list'] },
  ]
  await plane.kubectl(['patch', 'clusterrole', 'etcdscope', '--type=merge', '-p', JSON.stringify({ rules })])
  const forbidden = expect.arrayContaining([expect.objectContaining({ resource: 'leases.coordination.k8s.io' })])
  await expect.poll(async () => (await status()).unreadable, { timeout: 200_000 }).toEqual(forbidden)

  // No recorded object changes any more, so only a probe can prove a later read.
  const quietMs = Date.now()
  await expect.poll(async () => Date.parse((await status()).quorum.servedAt)).toBeGreaterThan(quietMs + 20_000)
  expect(await status()).toMatchObject({ state: 'live' })
  const { out } = await run('recover')
  expect(out).toContain('needs no rebuild or restore')
  expect(out).not.toContain('Steps of')
  const [, anyway] = /`etcdscope (.*?)`/.exec(out)
  expect((await run(...anyway.split(' '))).out).toContain('Steps of backup')

  const alerts = async () =>
    (await (await fetch(`${product.address}/api/v1/alerts`)).json()).items
      .filter(({ state, severity }) => state !== 'resolved' && severity !== 'info')
      .map(({ rule }) => rule)
  await expect.poll(alerts).toEqual(['ResourceUnreadable'])
  expect(await run('accept-role')).toMatchObject({ code: 0 })
  await expect.poll(alerts).toEqual([])
}, 600_000)
