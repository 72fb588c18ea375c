// @module-tag etcd
// @module-tag patroni
// @module-tag postgresql
// @module-tag browser

import { execFileSync } from 'node:child_process'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { launchBrowser, watchErrors } from '../support/browser/browser'
import { installedEtcd } from '../support/etcd/etcdBinaries'
import { startEtcd } from '../support/etcd/etcdServer'
import { startPatroni } from '../support/postgresql/patroni'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

it('follows a real Patroni through a switchover, a bad configuration and a crash', async () => {
  const etcd = await startEtcd({ version: '3.4' })
  onTestFinished(() => etcd.stop())
  // ETCDSCOPE_ALLOW_PRIVATE_TARGETS is set only because the test's webhook is on loopback.
  const product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints.join(), ETCDSCOPE_ALLOW_PRIVATE_TARGETS: '1' })
  onTestFinished(() => product.dispose())
  const patroni = await startPatroni({ etcdUrl: etcd.endpoints[0] })
  onTestFinished(() => patroni.stop())
  const receiver = await startHttpReceiver()
  const api = async (route: string, body?: unknown) => {
    const post = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    const response = await fetch(`${product.address}/api/v1/${route}`, post)
    expect(response.ok, await response.clone().text()).toBe(true)
    return response.json()
  }
  await api('channels', { name: 'on call', target: { kind: 'webhook', url: receiver.url }, groupWaitMs: 0 })
  await api('alert-rules', {
    name: 'Leader churn',
    measure: { kind: 'state', state: 'application-leader-changes', windowMs: 3_600_000 },
    comparison: '>',
    thresholds: [{ severity: 'warning', value: 1, forMs: 0 }],
  })
  await patroni.start('alder')
  await patroni.start('birch')
  await patroni.streaming('alder', 'birch')
  const orders = async () => (await api('clusters/default/applications')).items.find(({ name }) => name === 'orders')
  const converged = () =>
    until('convergence', async () => (await orders())?.checks.filter(({ state }) => state === 'met').length === 4)
  await converged()

  const switchoverMs = Date.now()
  await patroni.patronictl('switchover', '--leader', 'alder', '--candidate', 'birch', '--force')
  await patroni.ready('alder', 'replica')
  await patroni.streaming('birch', 'alder')
  await converged()

  const config = await patroni.patronictl('show-config')
  const { storedRevision } = await api('clusters/default')
  await patroni.patronictl('edit-config', '--force', '-p', 'max_connections=500')
  await until('the pending restart', async () =>
    (await orders()).checks.some(({ actual }) => actual === 'alder, birch'),
  )
  const cli = [path.resolve(import.meta.dirname, '../../dist/etcdscope.js'), 'export', '/service/orders/']
  const input = execFileSync(process.execPath, [
    ...cli,
    '--at',
    storedRevision,
    '--format',
    'txn',
    '--server',
    product.address,
  ])
  const applied = execFileSync(installedEtcd().get('3.4').etcdctl, ['--endpoints', etcd.endpoints.join(), 'txn'], {
    input,
  })
  expect(String(applied)).toMatch(/^SUCCESS/)
  expect(await patroni.patronictl('show-config')).toBe(config)
  await converged()

  const crashMs = Date.now()
  patroni.kill('birch')
  const history = await until('the second promotion', async () => {
    const rows = JSON.parse(await patroni.patronictl('history', '-f', 'json'))
    return rows.length === 2 && rows
  })
  const changes = await until('both timelines', async () => {
    const found = (await orders()).leadership.changes.slice(0, 2).toReversed()
    return found[1]?.detail?.includes('Timeline 3') && found
  })
  expect(changes.map(({ to, classification }) => [to, classification])).toEqual([
    [history[0]['New Leader'], 'switchover'],
    [history[1]['New Leader'], 'failover'],
  ])
  const timesMs = [switchoverMs, Date.parse(changes[0].at), crashMs, Date.parse(changes[1].at), Date.now()]
  expect(timesMs).toEqual(timesMs.toSorted((a, b) => a - b))

  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.newPage({ viewport: { width: 1440, height: 1200 } })
  const errors = watchErrors(page)
  await page.goto(product.address)
  await page.locator('.overview-lanes', { hasText: 'orders' }).waitFor()
  await page.goto(`${product.address}/c/default/members/leases`)
  await page.getByRole('row', { name: /alder → birch.*Switchover/ }).waitFor()
  await page
    .getByRole('row', { name: /birch → alder.*Failover/ })
    .getByRole('link')
    .click()
  await page.getByText('etcd had no election').waitFor()
  expect(await page.getByRole('link', { name: 'Workloads' }).count()).toBe(0)
  await page.getByRole('link', { name: 'Applications' }).click()
  await page.getByRole('row', { name: /Primary.*alder is running/ }).waitFor()
  expect(errors).toEqual([])

  const notified = (text: string) => receiver.requests.some(({ body }) => body.includes(text))
  await until('the churn notification', () => notified('2 leader changes in the last hour for application orders'))
  await until('the failover notification', () => notified('orders failed over from birch to alder'))
})
