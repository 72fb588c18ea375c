// @module-tag etcd

import { spawnSync } from 'node:child_process'
import { mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { launchBrowser } from '../../support/browser/browser'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { openTables } from '../../support/history/databaseTables'
import { isLongRun } from '../../support/longRun'
import { startPostgres } from '../../support/postgresql/postgresServer'
import { childrenOf, isRunning, processTree } from '../../support/processes/processTable'
import { type Product, startProduct } from '../../support/product/product'
import { runCli } from '../../support/product/runCli'
import { until } from '../../support/until'

/** Tests configuration reloads with the built product and a real etcd. Each test continues from the previous one. */

let etcd: EtcdCluster
let product: Product
let file = ''
let version = 0
let alerts = {}

function cluster(name: string, more = {}) {
  const { caFile } = etcd.certificates ?? {}
  return { name, endpoints: etcd.endpoints, tls: { caFile }, ...more }
}
const yamlOf = (clusters: object[], more = {}) => JSON.stringify({ clusters, alerts, ...more }, null, 1)

/** Updates the file as the kubelet updates a ConfigMap: it writes a new directory and swaps the `..data` link. */
function swap(text: string): void {
  const folder = path.dirname(file)
  mkdirSync(path.join(folder, `..${++version}`), { recursive: true })
  writeFileSync(path.join(folder, `..${version}/etcdscope.yaml`), text)
  symlinkSync(`..${version}`, path.join(folder, '..data_tmp'))
  renameSync(path.join(folder, '..data_tmp'), path.join(folder, '..data'))
}

/** Runs `action`, and returns the first new log line that matches. */
async function logged(pattern: RegExp, action: () => unknown, instance = product): Promise<string> {
  const from = instance.output.length
  await action()
  return until(`${pattern} in the log`, () => instance.output.slice(from).find((line) => pattern.test(line)))
}

const signalGroup = (signal: NodeJS.Signals) => process.kill(-Number(product.serverPid()), signal)
const reload = (text: string, pattern = /Configuration reloaded/) =>
  logged(pattern, () => {
    writeFileSync(file, text)
    signalGroup('SIGHUP')
  })

async function api(route: string, method = 'GET', body?: object, instance = product) {
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(`${instance.address}/api/v1${route}`, {
    method,
    headers,
    body: body && JSON.stringify(body),
  })
  return { http: response.status, ...(await response.json()) }
}
const stateIs = (name: string, state: string, instance = product) =>
  until(
    `${name} to be ${state}`,
    async () => (await api(`/clusters/${name}`, 'GET', undefined, instance)).state === state,
  )
const recorded = (name: string, key: string) =>
  until(`${key} in ${name}`, async () => (await api(`/clusters/${name}/value?key=${key}`)).http === 200)
const firing = async () => (await api('/alerts?state=firing')).items.filter(({ rule }) => rule === 'OrderWritten')

function query(sql: string) {
  const tables = openTables(product.databaseUrl)
  try {
    return tables.column(sql)
  } finally {
    tables.close()
  }
}
/** Returns the fencing token, which increases each time recording of the cluster starts. */
const leaseToken = (name: string) =>
  query(`SELECT token FROM lease JOIN cluster ON id = cluster_id WHERE name = '${name}'`)

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', tls: 'server' })
  file = path.join(etcd.folder, 'config/etcdscope.yaml')
  swap(yamlOf([cluster('steady')]))
  symlinkSync('..data/etcdscope.yaml', file)
  product = await startProduct({ ETCDSCOPE_CONFIG: file }, { ownGroup: true })
  await stateIs('steady', 'live')
})
afterAll(async () => {
  await product?.dispose()
  await etcd?.stop()
})

it('prints no warning in `check` for a TLS endpoint that is an IP address', () => {
  const cli = path.resolve(import.meta.dirname, '../../../dist/etcdscope.js')
  const env = { ETCDSCOPE_CONFIG: file }
  expect(spawnSync(process.execPath, [cli, 'check'], { cwd: etcd.folder, env, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stderr: '',
  })
})

it('adds a cluster, a rule and a channel after a ConfigMap update', async () => {
  const receiver = await startHttpReceiver()
  const measure = { kind: 'changes', where: { prefix: '/orders/' }, windowMs: 600_000 }
  alerts = {
    allowTargets: ['127.0.0.1'],
    rules: [{ name: 'OrderWritten', measure, comparison: '>', thresholds: [{ severity: 'critical', value: 0 }] }],
    channels: [{ name: 'hook', target: { kind: 'webhook', url: receiver.url } }],
  }
  const processes = processTree(product.serverPid())
  expect(
    await logged(/Configuration (was not )?reloaded/, () => swap(yamlOf([cluster('steady'), cluster('extra')]))),
  ).toBe(
    'Configuration reloaded: added cluster extra; changed alerts.rules; changed alerts.channels; changed alerts.allowTargets.',
  )
  await stateIs('extra', 'live')
  await etcd.etcdctl('put', '/orders/old', 'hunter1')
  await until('a notification', () =>
    receiver.requests.some(({ body }) => /OrderWritten/.test(body) && /extra/.test(body)),
  )
  expect(processTree(product.serverPid())).toEqual(processes)
})

const redacting = () => cluster('extra', { redact: { keyPrefixes: ['/orders/'] }, retention: { events: '2d' } })

it('applies redaction and retention on SIGHUP to the process group, and lists settings that need a restart', async () => {
  const shown = async (key: string) => JSON.stringify(await api(`/clusters/extra/value?key=${key}`))
  expect(await shown('/orders/old')).toContain('hunter1')
  expect(
    await reload(yamlOf([cluster('steady'), redacting()], { role: 'web', access: { signIn: true } }), /Restart/),
  ).toBe('Restart etcdscope to apply these settings: access, role.')
  expect(await shown('/orders/old')).not.toContain('hunter1')
  await expect.poll(async () => (await api('/clusters/extra/retention')).policy.eventsMs).toBe(172_800_000)
  await until('the collector to restart the cluster', () => leaseToken('extra')[0] === 2)
  await etcd.etcdctl('put', '/orders/new', 'hunter2')
  await recorded('extra', '/orders/new')
  expect(
    query(`SELECT name FROM cluster WHERE id IN
      (SELECT cluster_id FROM change JOIN key ON key.id = key_id WHERE fingerprint IS NOT NULL)`),
  ).toEqual(['extra'])
  expect(leaseToken('steady')).toEqual([1])
})

it('keeps the old configuration if the file is invalid, also for child processes that restart', async () => {
  const error = await logged(/not reloaded/, () => {
    writeFileSync(`${file}.swp`, 'clusters:\n  - name: steady\n    endpoints: [127.0.0.1')
    renameSync(`${file}.swp`, file)
  })
  expect(error).toMatch(/etcdscope\.yaml line 3 column \d+ is not valid YAML/)
  expect(error).toContain((await api('/configuration')).error)
  for (const { pid } of childrenOf(product.serverPid())) process.kill(pid, 'SIGKILL')
  await etcd.etcdctl('put', '/after-crash', '1')
  await recorded('extra', '/after-crash')
})

it('keeps the history of a removed cluster, resolves its alerts and reports no error', async () => {
  await until('an alert for each cluster', async () => (await firing()).length === 2)
  const token = leaseToken('steady')
  await reload(yamlOf([cluster('steady')]))
  expect((await api('/configuration')).error).toBeNull()
  await stateIs('extra', 'archived')
  expect(await api('/clusters/extra/value?key=/orders/old')).toMatchObject({ redacted: { valueBytes: 7 } })
  expect(JSON.stringify([await api('/clusters/extra/changes'), await api('/clusters')])).not.toMatch(
    /hunter1|keyPrefix/,
  )
  await until('its alert to end', async () => (await firing()).length === 1)
  await expect.poll(async () => (await api('/health')).status).toBe('ok')
  await recorded('extra', '/after-crash')
  const metrics = async () => (await fetch(`${product.address}/metrics`)).text()
  await expect.poll(metrics).not.toContain('etcdscope_cluster_up{cluster="extra"}')
  expect(leaseToken('steady')).toEqual(token)

  alerts = {}
  await reload(yamlOf([cluster('steady')]))
  await until('the alert of the removed rule to end', async () => (await firing()).length === 0)
  expect(await runCli(['status', '--check'], { env: { DATABASE_URL: product.databaseUrl } })).toMatchObject({
    code: 0,
  })
})

it('lets an admin rename a recorded cluster and delete an archived one', { tags: ['browser'] }, async () => {
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  expect(await api('/clusters/steady?confirm=steady', 'DELETE')).toMatchObject({ http: 400, parameter: 'cluster' })
  expect(await api('/clusters/extra?confirm=yes', 'DELETE')).toMatchObject({ http: 400, parameter: 'confirm' })

  await reload('clusters: 5', /not reloaded/)
  await page.goto(`${product.address}/c/steady/settings/general`)
  await page.getByText('line 1 column 11, clusters must be a list').waitFor()
  await page.getByLabel('New name').fill('prod')
  await logged(/"steady" was renamed to "prod"/, () => page.getByRole('button', { name: 'Rename' }).click())
  await page.getByText('Recording is paused').waitFor()
  await etcd.etcdctl('put', '/while-paused', '1')
  await reload(yamlOf([cluster('prod')]))
  await recorded('prod', '/while-paused')
  expect(await api('/clusters/prod/verify')).toMatchObject({ ok: true })

  await page.goto(`${product.address}/c/extra/settings/general`)
  const label = { name: 'Delete cluster and history' }
  await page.getByRole('button', label).click()
  const button = page.getByRole('alertdialog').getByRole('button', label)
  expect(await button.isDisabled()).toBe(true)
  await page.getByLabel('Type extra to confirm').fill('extra')
  await logged(/erased the history of 1 deleted cluster/, () => button.click())
  expect(query('SELECT name FROM cluster')).toEqual(['prod'])
  expect(await api('/clusters/prod/verify')).toMatchObject({ ok: true })
  const { items, proof } = await api('/operator-log')
  expect(items.slice(0, 2)).toMatchObject([
    { name: 'extra', after: null },
    { name: 'prod', before: { name: 'steady' } },
  ])
  expect(proof.ok).toBe(true)
})

it('stops all processes without errors on SIGTERM to the process group', async () => {
  const from = product.output.length
  const processes = processTree(product.serverPid())
  signalGroup('SIGTERM')
  await until('all processes to exit', () => !processes.some(isRunning))
  expect(await product.stop()).toBe(0)
  expect(product.output.slice(from)).toEqual(['etcdscope is shutting down.'])
})

if (isLongRun)
  describe('instances with different configurations on one PostgreSQL', { tags: ['postgresql'] }, () => {
    it('archive only their own clusters, and an admin archives those of a stopped instance', async () => {
      const server = await startPostgres('fsync=off')
      const key = Buffer.alloc(32, 1).toString('base64')
      const env = { DATABASE_URL: server.url, ETCDSCOPE_FINGERPRINT_KEY: key, ETCDSCOPE_SECRET_KEY: key }
      const otherFile = path.join(etcd.folder, 'other.yaml')
      writeFileSync(file, yamlOf([cluster('a'), cluster('b')]))
      writeFileSync(otherFile, yamlOf([cluster('c')]))
      await product.dispose()
      product = await startProduct({ ...env, ETCDSCOPE_CONFIG: file }, { ownGroup: true })
      const other = await startProduct({ ...env, ETCDSCOPE_CONFIG: otherFile })
      onTestFinished(async () => {
        await Promise.all([other.dispose(), product.stop()])
        await server.dispose()
      })
      for (const name of ['a', 'b', 'c']) await stateIs(name, 'live')
      expect((await api('/clusters/c?confirm=c', 'DELETE')).detail).toMatch(/is in use by/)

      await other.stop()
      await product.stop()
      writeFileSync(file, yamlOf([cluster('a')]))
      await product.start()
      await stateIs('b', 'archived')
      await stateIs('c', 'stopped')
      // Retries the request until no process holds the cluster's lease. After a start, retention and workload
      // derivation briefly take the leases of clusters that are not being recorded.
      const whenUnused = (route: string, method: string) =>
        until(`${route} to be accepted`, async () => (await api(route, method)).http === 200)
      await whenUnused('/clusters/c/archive', 'POST')
      await stateIs('c', 'archived')
      await logged(/erased the history/, () => whenUnused('/clusters/b?confirm=b', 'DELETE'))
      await logged(/was renamed/, () => api('/clusters/a/rename', 'POST', { name: 'b' }))
      await reload(yamlOf([cluster('b')]))
      await stateIs('b', 'live')
      expect(await api('/clusters/b/verify')).toMatchObject({ ok: true })
      await other.start()
      await stateIs('c', 'live')
    })
  })
