// @module-tag etcd

import { writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import path from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { startProduct } from '../../support/product/product'
import { runCli } from '../../support/product/runCli'
import { until } from '../../support/until'

/** Links must lead to the port that the built product opened, which is not always the configured one. */

let etcd: EtcdCluster
beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5' })
})
afterAll(() => etcd?.stop())

/** If another program already has the port, the effect is the same. */
async function occupyDefaultPort(): Promise<void> {
  const server = createServer()
  await new Promise((resolve) => server.once('error', resolve).listen(4380, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
}

it.each([
  ['PORT is 0', '0'],
  ['the default port is taken', ''],
])('links to the running server if %s', async (_, port) => {
  if (port === '') await occupyDefaultPort()
  const receiver = await startHttpReceiver()
  const file = path.join(etcd.folder, 'etcdscope.yaml')
  const alerts = {
    interval: '1s',
    allowPrivateTargets: true,
    rules: [
      {
        name: 'MemberIsUp',
        measure: { kind: 'promql', expr: 'up' },
        comparison: '>',
        thresholds: [{ severity: 'critical', value: 0 }],
      },
    ],
    channels: [{ name: 'hook', target: { kind: 'webhook', url: receiver.url } }],
  }
  writeFileSync(file, JSON.stringify({ clusters: [{ name: 'prod', endpoints: etcd.endpoints }], alerts }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: file, PORT: port })
  onTestFinished(() => product.dispose())
  const notification = async (rule: string) =>
    JSON.parse((await until(rule, () => receiver.requests.find(({ body }) => body.includes(rule)))).body)

  const fired = await notification('MemberIsUp')
  expect(fired.externalURL).toBe(product.address)
  expect((await fetch(fired.alerts[0].generatorURL)).status).toBe(200)

  async function testedChannelUrl(): Promise<string> {
    receiver.requests.length = 0
    const channels = `${product.address}/api/v1/channels`
    const [{ id }] = (await (await fetch(channels)).json()).items
    await fetch(`${channels}/${encodeURIComponent(id)}/test`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: '{}',
    })
    return (await notification('etcdscopeTest')).externalURL
  }
  expect(await testedChannelUrl()).toBe(product.address)

  process.kill(Number(product.serverPid()), 'SIGHUP')
  await until('the reload', () => product.output.some((line) => line.includes('Configuration reloaded')))
  expect(await testedChannelUrl()).toBe(product.address)
  expect(product.output.join('\n')).not.toContain('Restart etcdscope')

  const { out } = await runCli(['admin-link'], { env: { DATABASE_URL: product.databaseUrl, PORT: port } })
  expect(new URL(out).origin).toBe(product.address)
})
