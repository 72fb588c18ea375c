// @module-tag gate
// @module-tag etcd
// @module-tag accounts

import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { Agent, get } from 'node:http'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { endpoints } from '@/lib/contract'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { freePorts } from '../../support/network/freePorts'
import { requestAs } from '../../support/network/requestAs'
import { startListening } from '../../support/processes/listeningProgram'
import { program } from '../../support/processes/programs'
import { type Product, startProduct } from '../../support/product/product'
import { runCli } from '../../support/product/runCli'
import { until } from '../../support/until'

/** The product runs with default settings, and the requests come from real processes of other Unix accounts. */

const [colleague, stranger] = [4_242, 4_243].map((uid) => ({ uid, gid: uid }))
const value = '/api/v1/clusters/default/value?key=/app/plan'
const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-accounts-'))
const dataDir = path.join(folder, 'data')
const env = { DATABASE_URL: `file:${dataDir}/etcdscope.db` }
const post = (body: object) => ({
  method: 'POST',
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(body),
})

let etcd: EtcdCluster
let product: Product
const at = (target: string) => `${product.address}${target}`
const statusOf = async (...request: Parameters<typeof requestAs>) => (await requestAs(...request)).status

async function started(variables: Record<string, string>) {
  const other = await startProduct(variables)
  onTestFinished(other.dispose)
  return other
}

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', members: 1 })
  await etcd.etcdctl('put', '/app/plan', 'a merger')
  mkdirSync(dataDir)
  for (const open of [folder, dataDir]) chmodSync(open, 0o755)
  product = await startProduct({ ...env, ETCDCTL_ENDPOINTS: etcd.endpoints.join(',') })
  await until('the owner to read the value', async () => (await (await fetch(at(value))).text()).includes('a merger'))
})
afterAll(async () => {
  await product?.dispose()
  await etcd?.stop()
  rmSync(folder, { recursive: true, force: true })
})

it('refuses another account, says what to do, and keeps the probes public', async () => {
  for (const target of [value, '/api/v1/kube-contexts', '/api/v1/stream', '/metrics']) {
    const refusal = await requestAs(colleague, at(target), { headers: { 'etcdscope-peer': 'owner' } })
    expect(refusal, target).toMatchObject({ status: 401, text: expect.stringContaining('etcdscope admin-link') })
  }
  for (const target of ['connections', 'clusters/default/audit-events', 'clusters/default/logs'])
    expect(await statusOf(colleague, at(`/api/v1/${target}`), post({})), target).toBe(401)
  for (const probe of ['/livez', '/readyz']) expect(await statusOf(colleague, at(probe))).toBe(200)
  const page = await requestAs(colleague, at('/c/default/history'), { headers: { accept: 'text/html' } })
  expect(page).toMatchObject({ status: 200, text: expect.not.stringContaining('/app/plan') })
})

it('admits another account with a token, as far as its role goes', async () => {
  const grant = { name: 'job', role: 'viewer', clusters: null, namespaces: null }
  const { token } = await (await fetch(at('/api/v1/tokens'), post(grant))).json()
  const headers = { authorization: `Bearer ${token}` }
  expect((await requestAs(colleague, at(value), { headers })).text).toContain('a merger')
  expect(await statusOf(colleague, at('/api/v1/tokens'), { headers })).toBe(403)
  expect((await fetch(at(value), { headers: { ...headers, 'x-forwarded-for': '192.0.2.1' } })).status).toBe(200)
})

it("judges each request on the owner's connection by its own headers", async () => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  onTestFinished(() => agent.destroy())
  const results = []
  for (const headers of [{}, { 'x-forwarded-for': '127.0.0.1' }, { forwarded: 'for=192.0.2.1' }, {}]) {
    const request = get(at(value), { agent, headers })
    const [response] = await once(request, 'response')
    await once(response.resume(), 'end')
    results.push(`${response.statusCode} ${request.reusedSocket}`)
  }
  expect(results).toEqual(['200 false', '401 true', '401 true', '200 true'])
})

const nginxWith = (directives: string) => (port: number) => {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`)
  const config = `daemon off; master_process off; pid nginx.pid; events {}
    http { access_log off; ${temporary.join(' ')}
      server { listen 127.0.0.1:${port}; location / { proxy_pass ${product.address}; ${directives} } } }`
  writeFileSync(path.join(folder, 'nginx.conf'), config)
  return startListening(program('nginx'), ['-p', folder, '-e', 'stderr', '-c', 'nginx.conf'], port)
}

function haproxy(port: number) {
  const config = path.join(folder, 'haproxy.cfg')
  const lines = ['listen dashboard', `bind 127.0.0.1:${port}`, `server one ${new URL(product.address).host}`]
  writeFileSync(config, `${lines.join('\n  ')}\n`)
  return startListening(program('haproxy'), ['-db', '-f', config], port)
}

it.each([
  ['a plain nginx', nginxWith('')],
  ['nginx with HTTP/1.1', nginxWith('proxy_http_version 1.1;')],
  ['HAProxy in TCP mode', haproxy],
])("refuses the clients of %s, even under the owner's account", { tags: ['nginx', 'haproxy'] }, async (_, start) => {
  const [port] = await freePorts(1)
  onTestFinished(await start(port))
  const refusal = await requestAs(colleague, `http://127.0.0.1:${port}${value}`)
  expect(refusal).toMatchObject({ status: 401, text: expect.stringContaining('ETCDSCOPE_EXTERNAL_URL') })
  expect(await statusOf(colleague, `http://127.0.0.1:${port}/readyz`)).toBe(200)
  expect(await statusOf({}, at(value))).toBe(200)
})

it('admits the holder of a printed link once, and no account that copies the session', async () => {
  const printed = await until('the link', () => /http\S+#owner=\S+/.exec(product.output.join('\n'))?.[0])
  for (const url of [printed, (await runCli(['admin-link'], { env })).out.trim()]) {
    expect(url).toContain(at('/sign-in#owner='))
    const use = () => requestAs(colleague, at('/api/v1/session/owner'), post({ link: url.split('=')[1] }))
    const { cookie, text } = await use()
    const tokens = at(`/api/v1/tokens?browserKey=${JSON.parse(text).browserKey}`)
    expect(await statusOf(colleague, tokens, { headers: { cookie } })).toBe(200)
    expect(await statusOf(colleague, at('/api/v1/tokens'), { headers: { cookie } })).toBe(401)
    expect(await statusOf(stranger, tokens, { headers: { cookie } })).toBe(401)
    expect((await use()).status).toBe(404)
  }
})

it('keeps every file private in a public directory, also one of an earlier release', async () => {
  const publicFiles = () => readdirSync(dataDir).filter((name) => statSync(path.join(dataDir, name)).mode & 0o077)
  const commands = [
    'export --cluster default > export.yaml',
    'export-changes --cluster default --from 2000-01-01T00:00:00Z > changes.csv',
    'backup backup.db',
  ]
  for (const command of commands) {
    const line = `umask 022; "$0" "$1" ${command}`
    const args = ['-c', line, process.execPath, path.resolve('dist/etcdscope.js')]
    execFileSync('sh', args, { cwd: dataDir, env: { ...env, PATH: process.env.PATH }, stdio: 'pipe' })
  }
  expect(readdirSync(dataDir)).toEqual(expect.arrayContaining(['etcdscope.db-wal', 'export.yaml', 'backup.db']))
  expect(publicFiles()).toEqual([])

  await product.stop()
  for (const name of ['etcdscope.db', 'etcdscope.db-wal', 'etcdscope.db-shm', 'notes.txt']) {
    writeFileSync(path.join(dataDir, name), '', { flag: 'a' })
    chmodSync(path.join(dataDir, name), 0o644)
  }
  await product.start()
  expect([publicFiles(), statSync(dataDir).mode & 0o777]).toEqual([['notes.txt'], 0o755])
})

it('shows the demo to another account, which can change nothing', async () => {
  const { address } = await started({})
  const clusters = `${address}/api/v1/clusters`
  await until('the demo', async () => (await requestAs(colleague, clusters)).text.includes('"demo"'))
  const writes = Object.values(endpoints).filter(({ needs }) => !['anyone', 'viewer'].includes(needs))
  for (const { method, path: target } of writes) {
    const refusal = await requestAs(colleague, `${address}${target.replace(/\{\w+\}/g, 'demo')}`, { method })
    expect(refusal, target).toMatchObject({ status: 403, text: expect.stringContaining('admin-link') })
  }
  expect((await fetch(clusters, { headers: { 'x-forwarded-for': '192.0.2.1' } })).status).toBe(401)
})

it('hides the demo if its database has the history of a cluster', async () => {
  const demo = await started({ ...env, ETCDSCOPE_DEMO: '1' })
  expect(await statusOf(colleague, `${demo.address}/api/v1/alert-rules`)).toBe(401)
})

it('keeps the meaning of openMetrics', async () => {
  const config = path.join(folder, 'etcdscope.yaml')
  writeFileSync(config, 'clusters: []\naccess: { openMetrics: true }\n')
  const { address } = await started({ ETCDSCOPE_CONFIG: config })
  expect(await statusOf(colleague, `${address}/metrics`)).toBe(200)
  expect(await statusOf(colleague, `${address}/api/v1/clusters`)).toBe(401)
})

it('admits everyone with ETCDSCOPE_INSECURE=1', async () => {
  const { address } = await started({ ETCDCTL_ENDPOINTS: etcd.endpoints.join(','), ETCDSCOPE_INSECURE: '1' })
  const headers = { 'x-forwarded-for': '192.0.2.1' }
  expect(await statusOf(colleague, `${address}/api/v1/tokens`, { headers })).toBe(200)
})
