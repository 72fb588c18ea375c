// @module-tag etcd
// @module-tag browser

import { setTimeout as sleep } from 'node:timers/promises'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser } from '../support/browser/browser'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { type Product, startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

/** A key of a real etcd changes twice while the product is stopped. `during` lies between these two writes. */

let etcd: EtcdCluster
let product: Product
let browser: Browser
let during: string
const revisions: Record<string, string> = {}

const cli = (...args: string[]) => runCli(args, { env: { DATABASE_URL: product.databaseUrl } })
const get = async (path: string) => (await fetch(`${product.address}/api/v1/clusters/default/${path}`)).json()

async function put(key: string, value: string) {
  revisions[value] = String(JSON.parse(await etcd.etcdctl('put', key, value, '-w', 'json')).header.revision)
}
const recorded = (value: string) =>
  until(value, async () => (await get('changes?limit=1')).items?.find(({ revision }) => revision === revisions[value]))

/** Returns a time that is clearly after the last write, and before the next. */
async function timeBetweenWrites() {
  await sleep(1_100)
  const time = new Date().toISOString()
  await sleep(1_100)
  return time
}

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', members: 1 })
  product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints.join(',') }, { ownGroup: true })
  await until('the recording', async () => (await get('')).state === 'live')
  await put('/app/limit', 'ten')
  await put('/app/route', 'monday')
  await recorded('monday')
  await product.stop()
  await put('/app/route', 'tuesday')
  during = await timeBetweenWrites()
  await put('/app/route', 'wednesday')
  await product.start()
  await recorded('wednesday')
  browser = await launchBrowser()
})
afterAll(async () => {
  await browser?.close()
  await product?.dispose()
  await etcd?.stop()
})

it('names the revisions instead of a value or a rollback, and answers for the other keys', async () => {
  const choice = `Choose a revision instead of the time: ${revisions.monday}, ${revisions.tuesday}, ${revisions.wednesday}.`
  for (const command of [
    'get /app/route',
    'blame /app/route',
    'rollback /app/route --dry-run',
    'export /app/ --format txn',
  ])
    expect(await cli(...command.split(' '), '--at', during), command).toMatchObject({
      out: '',
      err: expect.stringContaining(choice),
    })
  expect((await cli('get', '/app/route', '--at', revisions.tuesday)).out.trim()).toBe('tuesday')
  expect(await cli('get', '/app/limit', '--at', during)).toMatchObject({
    code: 0,
    out: expect.stringContaining('ten'),
    err: '',
  })
  expect(await cli('get', '/app/route', '--at', await timeBetweenWrites())).toMatchObject({
    out: expect.stringContaining('wednesday'),
    err: '',
  })
})

it('finds each value that a key can have had, and marks the match', async () => {
  for (const day of ['monday', 'tuesday', 'wednesday'])
    expect((await get(`keys?q=${day}&at=${during}`)).items).toMatchObject([{ match: day, uncertain: true }])
  expect((await get(`keys?q=ten&at=${during}`)).items[0]).not.toHaveProperty('uncertain')
  expect((await get('keys?q=tuesday')).items).toEqual([])
})

it('has both changes in a comparison and in the export of a range within the stop', async () => {
  const range = ['--from', during, '--to', new Date(Date.parse(during) + 500).toISOString()]
  expect(await cli('compare', '/app/', ...range)).toMatchObject({
    code: 1,
    out: expect.stringMatching(/unknown +\/app\/route/),
  })
  const { out } = await cli('export-changes', ...range)
  expect(out.match(/^change,.*This change was not observed/gm)).toHaveLength(2)
  expect(out).toMatch(/^warning,.*have no exact time/m)
})

it('lets the user pick a revision for the value and for the rollback', async () => {
  const page = await browser.newPage()
  await page.goto(`${product.address}/c/default/keys?prefix=/app/&key=/app/route&at=${during}`)
  await page.getByRole('treeitem', { name: /route uncertain/ }).waitFor()
  expect(await page.getByRole('treeitem', { name: /limit/ }).innerText()).not.toContain('uncertain')
  const tuesday = page.getByRole('button', { name: `Revision ${revisions.tuesday}` })
  await tuesday.waitFor()
  expect(await seriousFindings(page)).toEqual([])
  await tuesday.click()
  await page.getByRole('complementary').getByText('tuesday', { exact: true }).waitFor()

  await page.goto(`${product.address}/c/default/compare?prefix=/app/&from=${during}&to=now`)
  await page.getByRole('button', { name: 'Roll back…' }).click()
  await tuesday.click()
  await page.getByRole('heading', { name: `Roll back to revision ${revisions.tuesday}` }).waitFor()
  await page.getByText('etcdctl', { exact: false }).first().waitFor()
})

it('keeps a range in a redirect, and says so if it cannot show one', async () => {
  const page = await browser.newPage()
  await page.goto(`${product.address}/c/default?range=30d`)
  await page.getByRole('button', { name: /Last 30 days/ }).waitFor()
  const refusal = page.getByText('The time range of this link cannot be shown.')
  expect(await refusal.count()).toBe(0)
  await page.goto(`${product.address}/c/default/history?range=2020-01-01T00:00:00Z..${during}`)
  await refusal.waitFor()
})

it('counts a burst by its prefix, and splits the prefix on a click', async () => {
  for (let batch = 0; batch < 11; batch++) {
    const puts = Array.from({ length: 100 }, (_, at) => ({ request_put: { key: btoa(`/app/orders/${batch}-${at}`) } }))
    await fetch(`${etcd.endpoints[0]}/v3/kv/txn`, { method: 'POST', body: JSON.stringify({ success: puts }) })
  }
  await put('/app/last', 'burst')
  await recorded('burst')
  const page = await browser.newPage()
  await page.goto(`${product.address}/c/default/history?prefix=/app/orders/&range=15m`)
  await page.getByText('1,100 changes').first().waitFor()
  await page.goto(`${product.address}/c/default/revisions?range=15m`)
  await page.getByTitle('Split /app by its next segment').click()
  await page.getByRole('row', { name: /\/app\/orders\/ 1,100/ }).waitFor()
})

it('does not take the time at which it wakes up for that of a write', { timeout: 180_000 }, async () => {
  const group = -product.serverPid()
  process.kill(group, 'SIGSTOP')
  try {
    await put('/app/route', 'thursday')
    during = await timeBetweenWrites()
    await sleep(40_000)
  } finally {
    process.kill(group, 'SIGCONT')
  }
  expect((await recorded('thursday')).writtenBetween.from < during).toBe(true)
  expect((await get(`value?key=/app/route&at=${during}`)).choice.candidates).toHaveLength(2)

  await until('the recording', async () => !(await get('')).freshness?.keys)
  // What arrives in the first two seconds can still have waited in the socket.
  await sleep(2_500)
  await put('/app/route', 'friday')
  expect(await recorded('friday')).toMatchObject({ atSource: 'observed' })
})
