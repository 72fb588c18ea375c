// @module-tag browser
// @module-tag etcd
// @module-tag nginx
// @module-tag tinyproxy

import { execFile } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import type { Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { routes } from '@/lib/contract/plain'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { launchBrowser, watchErrors } from '../support/browser/browser'
import { startEtcd } from '../support/etcd/etcdServer'
import { isLongRun, shortOrLong } from '../support/longRun'
import { type Certificates, makeCertificates } from '../support/network/certificates'
import { freePorts } from '../support/network/freePorts'
import { type IdentityProvider, startIdentityProvider } from '../support/network/identityProvider'
import { startNginx } from '../support/network/nginx'
import { startTinyproxy, type Tinyproxy } from '../support/network/tinyproxy'
import { type StartedProgram, startProgram } from '../support/product/startedProgram'
import { until } from '../support/until'

/**
 * Runs etcdscope behind nginx, with SSO and notifications through a proxy. The long run (`test:acceptance`) builds the
 * web UI for a sub-path and runs the demo. The short run takes the same steps at the root, with one etcd member.
 */

const basePath = shortOrLong('', '/etcdscope')
const projectDir = path.resolve(import.meta.dirname, '../..')
const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-network-'))
const checkout = shortOrLong(projectDir, path.join(folder, 'checkout'))
const cleanups: (() => unknown)[] = [() => rmSync(folder, { recursive: true, force: true })]
const shell = { PATH: process.env.PATH ?? '', HOME: process.env.HOME ?? '' }

let base = ''
let env: Record<string, string>
let certificates: Certificates
let provider: IdentityProvider
let proxy: Tinyproxy
let product: StartedProgram
let page: Page
let errors: string[]
const requested: string[] = []

beforeAll(async () => {
  const [port = 0, upstreamPort = 0] = await freePorts(2)
  base = `https://127.0.0.1:${port}${basePath}`
  certificates = await makeCertificates(folder)
  provider = await startIdentityProvider(`${base}/api/v1/session/oidc/callback`)
  provider.claimsOf.set('ada', { email: 'ada@example.com', email_verified: true })
  proxy = await startTinyproxy(folder)
  cleanups.push(provider.stop, proxy.stop, await startNginx({ folder, port, upstreamPort, basePath, certificates }))
  env = {
    PORT: String(upstreamPort),
    DATABASE_URL: `file:${path.join(folder, 'data/etcdscope.db')}`,
    NODE_EXTRA_CA_CERTS: certificates.caFile,
    // grpc-js reads only the lower-case names, so these also test that etcd connections bypass the proxy.
    https_proxy: proxy.url,
    http_proxy: proxy.url,
    // The manual's example of single sign-on trusts no proxy, so the scheme must come from this URL.
    ETCDSCOPE_EXTERNAL_URL: base,
    ...(isLongRun && { ETCDSCOPE_TRUSTED_PROXIES: '127.0.0.1' }),
    ETCDSCOPE_ALLOW_PRIVATE_TARGETS: '1',
    ETCDSCOPE_OIDC_ISSUER: provider.issuer,
    ETCDSCOPE_OIDC_CLIENT_ID: provider.clientId,
    ETCDSCOPE_OIDC_CLIENT_SECRET: provider.clientSecret,
    ETCDSCOPE_ADMIN_EMAILS: 'ada@example.com',
  }
  if (isLongRun) {
    const isCopied = (file: string) => !/^(\.git|\.cache|\.env|data|tests)$/.test(path.relative(projectDir, file))
    cpSync(projectDir, checkout, { recursive: true, verbatimSymlinks: true, filter: isCopied })
  } else {
    const etcd = await startEtcd({ version: '3.5', members: 1 })
    cleanups.push(() => etcd.stop())
    await etcd.etcdctl('put', '/app/key', 'value')
    Object.assign(env, { ETCDCTL_ENDPOINTS: etcd.endpoints.join(','), ETCDSCOPE_CLUSTER: 'demo' })
  }
  product = await startProgram(
    shortOrLong([process.execPath, path.join(checkout, 'dist/etcdscope.js')], ['npm', 'start']),
    {
      newcomer: { identity: {}, env: shell },
      cwd: shortOrLong(folder, checkout),
      env: { ...env, ETCDSCOPE_BASE_PATH: basePath },
      withinMs: 800_000,
    },
  )
  const browser = await launchBrowser()
  cleanups.push(product.interrupt, () => browser.close())
  const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: { width: 1440, height: 900 } })
  page = await context.newPage()
  page.on('request', (request) => requested.push(request.url()))
}, 900_000)
afterEach(({ task }) => {
  if (task.result?.state === 'fail') console.error(product.output)
})
afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup()
})

const run = (args: string[], more: Record<string, string> = {}) =>
  promisify(execFile)(process.execPath, [path.join(checkout, 'dist/etcdscope.js'), ...args], {
    cwd: folder,
    env: { ...shell, ...env, ...more },
  })
const post = async (route: string, data: object) => (await page.request.post(`${base}/api/v1${route}`, { data })).json()
const sidebar = () => page.getByRole('navigation', { name: 'Main' })

it('signs in with SSO through the proxy, and returns to the requested page', async () => {
  await page.goto(`${base}/c/demo/history?op=delete`)
  const start = await page.getByRole('link', { name: 'Sign in with' }).getAttribute('href')
  const redirect = await page.request.get(new URL(start ?? '', base).href, { maxRedirects: 0 })
  await page.goto((await provider.signIn(redirect.headers().location ?? '', 'ada')).href)
  await sidebar().waitFor()
  errors = watchErrors(page)
  expect(page.url()).toBe(`${base}/c/demo/history?op=delete`)
  expect(await page.context().cookies()).toMatchObject([
    { name: 'etcdscope-session', path: basePath || '/', secure: true },
  ])
  await expect
    .poll(() => proxy.requests())
    .toEqual(
      expect.arrayContaining([
        `GET ${provider.issuer}/.well-known/openid-configuration`,
        `POST ${provider.issuer}/token`,
      ]),
    )
})

it('records etcd without the proxy, and streams the changes through nginx', async () => {
  // The browser redirects to the overview only after the page has loaded.
  await page.goto(`${base}/c/demo`, { waitUntil: 'commit' })
  await page.waitForURL(`${base}/c/demo/overview`)
  const stream = page.waitForResponse((response) => response.url().startsWith(`${base}/api/v1/stream`))
  await page.reload()
  expect((await stream).status()).toBe(200)
  const frame = await page.evaluate<string>(`new Promise((resolve) => {
    const source = new EventSource('${base}/api/v1/stream')
    source.addEventListener('changed', ({ data }) => { source.close(); resolve(data) })
  })`)
  expect(JSON.parse(frame)).toHaveProperty('topic')
  await until('changes to be recorded', async () => {
    const { items } = await (await page.request.get(`${base}/api/v1/clusters`)).json()
    return items[0]?.state === 'live' && Number(items[0].storedRevision) > shortOrLong(1, 20)
  })
  expect(proxy.requests().filter((line) => line.startsWith('CONNECT'))).toEqual([])
})

it('keeps every link, request and download below the public URL', async () => {
  for (const url of [base, `${base}/`]) {
    await page.goto(url)
    await sidebar().getByRole('link', { name: 'Settings' }).waitFor()
  }
  const pageNames = [
    'Overview',
    'Members',
    'Metrics',
    'Revisions',
    'Workloads',
    'History',
    'Keys',
    'Alerts',
    'Settings',
  ]
  for (const name of shortOrLong(['Settings'], pageNames)) {
    await sidebar().getByRole('link', { name }).first().click()
    await page.waitForURL(`${base}/c/demo/${name.toLowerCase()}`)
    await page.locator('main .panel').first().waitFor()
    const links = await page.evaluate<string[]>(
      '[...document.querySelectorAll("a[href], link[href]:not([rel=preconnect])")].map((a) => a.href)',
    )
    expect(links.filter((link) => link.startsWith(new URL(base).origin) && !link.startsWith(`${base}/`))).toEqual([])
  }
  await page.getByRole('link', { name: 'General' }).click()
  const download = page.waitForEvent('download')
  await page.locator('a[download][href$="grafana-dashboard"]').click()
  expect(await (await download).failure()).toBe(null)
  expect(requested.filter((url) => !url.startsWith(base))).toEqual([])
  expect(errors).toEqual([])
})

it('sends a notification through the proxy, with links to the public URL', async () => {
  const receiver = await startHttpReceiver()
  const channel = await post('/channels', { name: 'hook', target: { kind: 'webhook', url: `${receiver.url}/hook` } })
  await post(`/channels/${channel.id}/test`, {})
  const { externalURL, alerts } = JSON.parse(receiver.requests[0]?.body ?? '{}')
  expect(externalURL).toBe(base)
  expect(alerts[0].generatorURL).toBe(`${base}/`)
  await expect.poll(() => proxy.requests()).toContain(`POST ${receiver.url}/hook`)
  expect(product.output).not.toContain(proxy.password)
})

it('serves the CLI at the public URL, and probes and metrics without the base path', async () => {
  const { token } = await post('/tokens', { name: 'cli', role: 'viewer' })
  expect((await run(['status', '--server', `${base}/`], { ETCDSCOPE_TOKEN: token })).stdout).toContain('demo')
  for (const route of ['/livez', '/readyz', '/metrics', `${basePath}/metrics`, '/api/v1/clusters']) {
    const response = await fetch(`${product.address}${route}`, {
      redirect: 'manual',
      headers: { authorization: `Bearer ${token}` },
    })
    expect([route, response.status]).toEqual([route, 200])
  }
})

it('serves the web UI at the address printed at startup, which has no base path', async () => {
  const direct = await page.context().newPage()
  await direct.goto(product.address)
  await direct.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Keys' }).click()
  await direct.waitForURL(`${product.address}${basePath}/c/demo/keys`)
  await direct.getByRole('treeitem').first().waitFor()
  await direct.close()
})

it('signs out, and signs in with a link from the admin-link command', async () => {
  await page.getByRole('button', { name: /ada/ }).click()
  await page.getByRole('menuitem', { name: 'Sign out' }).click()
  await page.getByRole('link', { name: 'Sign in with' }).waitFor()
  expect(page.url()).toContain(`${base}/sign-in`)
  expect(await page.context().cookies()).toEqual([])
  expect(product.output).toContain(`${base}/sign-in#link=`)
  await page.goto((await run(['admin-link'])).stdout.trim())
  await page.getByLabel('Name').fill('root')
  await page.getByLabel('New password').fill('a horse, a battery')
  await page.getByRole('button', { name: 'Sign in' }).click()
  await sidebar().waitFor()
  expect(page.url()).toBe(`${base}/`)
})

it('sends the registered redirect URI if nginx drops the port from Host', async () => {
  const [port = 0] = await freePorts(1)
  const options = { port, upstreamPort: Number(env.PORT), basePath, certificates, host: '$host' } as const
  cleanups.push(await startNginx({ ...options, folder: mkdtempSync(path.join(folder, 'nginx-')) }))
  const start = `https://127.0.0.1:${port}${basePath}${routes.beginSignIn.path}`
  const headers = (await page.request.get(start, { maxRedirects: 0 })).headers()
  expect(new URL(headers.location).searchParams.get('redirect_uri')).toBe(`${base}/api/v1/session/oidc/callback`)
  expect(headers['set-cookie']).toContain('Secure')
})

it('does not start if the path of the public URL differs from the base path of the build', async () => {
  const started = run(['serve'], {
    PORT: '0',
    ETCDSCOPE_ROLE: 'web',
    ETCDSCOPE_EXTERNAL_URL: 'https://127.0.0.1/other',
  })
  await expect(started).rejects.toThrow('Run "ETCDSCOPE_BASE_PATH=/other npm start" to rebuild it.')
})
