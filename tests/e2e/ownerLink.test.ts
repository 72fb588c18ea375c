// @module-tag gate
// @module-tag etcd
// @module-tag browser
// @module-tag userns
// @module-tag terminal

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser } from '../support/browser/browser'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { keepOutputOf } from '../support/evidence'
import { until } from '../support/until'

/** As on macOS, no socket proves the owner here: in a user namespace without a map, all accounts look the same. */

const etcdscope = path.resolve('dist/etcdscope.js')
const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-link-'))
const opened = path.join(folder, 'opened')
const BROWSER = path.join(folder, 'browser')
const env = { PATH: `${folder}:${process.env.PATH}`, DATABASE_URL: `file:${folder}/data/etcdscope.db` }
const cli = (args: string[], variables = {}) =>
  promisify(execFile)(process.execPath, [etcdscope, ...args], { cwd: folder, env: { ...env, ...variables } })

let etcd: EtcdCluster
let browser: Browser
let stop: () => Promise<unknown>
let address: string
let output = ''

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', members: 1 })
  await etcd.etcdctl('put', '/app/plan', 'a merger')
  writeFileSync(BROWSER, `#!/bin/sh\necho "$@" >${opened}.new; mv ${opened}.new ${opened}\n`, {
    mode: 0o755,
  })
  // Without a desktop's handler for HTML files, xdg-open falls back to BROWSER.
  for (const name of ['xdg-mime', 'run-mailcap', 'mimeopen'])
    writeFileSync(path.join(folder, name), '#!/bin/sh\nexit 1\n', { mode: 0o755 })
  const server = spawn('script', ['-qefc', `exec unshare --user ${process.execPath} ${etcdscope} serve`, '/dev/null'], {
    cwd: folder,
    env: { ...env, BROWSER, DISPLAY: ':0', PORT: '0', ETCDCTL_ENDPOINTS: etcd.endpoints.join(',') },
  })
  const closed = once(server, 'close')
  stop = async () => server.stdin.write('\x03') && closed
  server.stdout.on('data', (chunk) => (output += chunk))
  keepOutputOf('etcdscope', () => output)
  address = await until('the address', () => /address\s+(http:\S+)\s/.exec(output)?.[1])
  browser = await launchBrowser()
})
afterAll(async () => {
  await browser?.close()
  await stop?.()
  await etcd?.stop()
  rmSync(folder, { recursive: true, force: true })
})

const dashboard = (page: Page) => page.getByRole('link', { name: 'Settings' }).waitFor()

it('opens the browser through a private file, and admits it to pages, live updates and downloads', async () => {
  await until('the browser to open', () => existsSync(opened))
  const file = readFileSync(opened, 'utf8').trim()
  expect([file, statSync(file).mode & 0o777]).toEqual([path.join(folder, 'data/open.html'), 0o600])
  const page = await browser.newPage()
  await page.goto(pathToFileURL(file).href)
  await dashboard(page)

  const stream = page.waitForResponse(/\/api\/v1\/stream/)
  await page.goto(`${address}/c/default/history`)
  expect((await stream).status()).toBe(200)
  await page.goto(`${address}/c/default/alerts/rules`)
  const download = page.waitForEvent('download')
  await page.locator('a[download]').first().click()
  expect(readFileSync(await (await download).path(), 'utf8')).toContain('groups:')

  // The browser hands its cookie to any other program on this host name.
  const neighbour = createServer((request, response) => response.end(request.headers.cookie))
  await once(neighbour.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void neighbour.close())
  const cookie = await (await page.goto(`http://127.0.0.1:${neighbour.address().port}`)).text()
  expect(cookie).toContain('etcdscope-owner')
  expect((await fetch(`${address}/api/v1/clusters`, { headers: { cookie } })).status).toBe(401)
})

it('tells a browser without a link what to do, and accepts the printed link once', async () => {
  const [page, late] = [await browser.newPage(), await browser.newPage()]
  await page.goto(`${address}/c/default/history`)
  await page.getByText('etcdscope admin-link').waitFor()
  expect(await seriousFindings(page)).toEqual([])

  const printed = /http\S+#owner=\S+/.exec(output)[0]
  for (const _ of ['spends the link', 'is signed in already']) {
    await page.goto(printed)
    await dashboard(page)
  }
  await late.goto(printed)
  await late.getByText('has already been used').waitFor()
  await late.goto((await cli(['admin-link'])).stdout.trim())
  await dashboard(late)
})

it("serves the owner's CLI without a step, and no CLI with another data directory", async () => {
  for (const server of [address, address.replace('http://127.0.0.1', 'localhost')])
    expect((await cli(['get', '/app/plan', '--server', server])).stdout).toContain('a merger')
  const elsewhere = cli(['status', '--server', address], { DATABASE_URL: `file:${folder}/other/etcdscope.db` })
  await expect(elsewhere).rejects.toMatchObject({ stderr: expect.stringContaining('ETCDSCOPE_TOKEN') })
})

it("does not send the owner's token to another server", async () => {
  const tokens: unknown[] = []
  const other = createServer((request, response) => response.end(String(tokens.push(request.headers.authorization))))
  await once(other.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void other.close())
  await expect(cli(['status', '--server', `127.0.0.1:${other.address().port}`])).rejects.toThrow('unexpected response')
  expect(new Set(tokens)).toEqual(new Set([undefined]))
})
