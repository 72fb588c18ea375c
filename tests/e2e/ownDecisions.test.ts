// @module-tag etcd
// @module-tag browser

import { readFileSync, writeFileSync } from 'node:fs'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { createApiRecording, kubeconfigFor } from '../support/apiserver/apiRecording'
import { startApiserver } from '../support/apiserver/fakeApiserver'
import { paths, smallCluster } from '../support/apiserver/smallCluster'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser } from '../support/browser/browser'
import { fieldIn } from '../support/browser/savingForms'
import { testClusterName } from '../support/collector/collectorHarness'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { openTables } from '../support/history/databaseTables'
import { undoUndecidedClasses } from '../support/history/releasedDatabase'
import { makeCertificates } from '../support/network/certificates'
import { startProduct } from '../support/product/product'
import { until, untilValue } from '../support/until'

/** What etcdscope leaves to an admin: recording another cluster under a name, and deleting what it has kept so far. */

let first: EtcdCluster
let second: EtcdCluster
let browser: Browser
let page: Page

beforeAll(async () => {
  ;[first, second] = await Promise.all([0, 1].map(() => startEtcd({ version: '3.5', members: 1 })))
  await first.etcdctl('put', '/first', '1')
  await second.etcdctl('put', '/second', '1')
  browser = await launchBrowser()
  page = await browser.newPage({ viewport: { width: 1440, height: 900 } })
})
afterAll(() => Promise.all([browser?.close(), first?.stop(), second?.stop()]))

async function start(env: Record<string, string>) {
  const product = await startProduct(env)
  onTestFinished(product.dispose)
  const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/prod/${route}`)).json()
  const keys = async () => (await get('changes?order=asc')).items?.map(({ key }) => key).join()
  await until('the first key', async () => (await keys()) === '/first')
  return { product, get, keys }
}

it('asks before an edited connection records another cluster, and repeats nothing after the change back', async () => {
  const clusters = [{ name: 'prod', endpoints: first.endpoints }]
  writeFileSync(`${first.folder}/clusters.yaml`, JSON.stringify({ clusters }))
  const { product, get, keys } = await start({ DATABASE_URL: `file:${first.folder}/etcdscope.db` })
  for (const [from, to, listed] of [
    [first, second, '/first,/second'],
    [second, first, '/first,/second,/meanwhile'],
  ] as const) {
    await page.goto(`${product.address}/c/prod/settings/connect?edit=prod`)
    await fieldIn(page.getByRole('form', { name: 'Connection test' }), 'Endpoints').fill(to.endpoints[0])
    await page.getByRole('button', { name: 'Test connection' }).click()
    await page.getByRole('button', { name: 'Save connection' }).click()
    await page.getByText('This is not the cluster that prod has been recording').waitFor()
    expect((await get('connection')).editable.endpoints).toBe(from.endpoints[0])
    expect(await seriousFindings(page)).toEqual([])
    if (to === first) await first.etcdctl('put', '/meanwhile', '1')
    await page.getByRole('button', { name: 'Record the other cluster' }).click()
    await page.waitForURL(/overview/)
    await untilValue('the changes', keys, (found) => found === listed)
  }
})

it('shows which retention periods to name after an upgrade, until a reload names them', async () => {
  const etcd = await startEtcd({ version: '3.5', members: 1 })
  onTestFinished(etcd.stop)
  await etcd.etcdctl('put', '/first', '1')
  const file = `${etcd.folder}/etcdscope.yaml`
  const configure = (retention: object) =>
    writeFileSync(file, JSON.stringify({ retention, clusters: [{ name: 'prod', endpoints: etcd.endpoints }] }))
  configure({ maxDatabaseSize: '1GiB' })
  const { product, get } = await start({ ETCDSCOPE_CONFIG: file })
  const defaults = { undecided: [], policy: { eventsMs: 30 * 86_400_000 } }
  expect(await get('retention')).toMatchObject(defaults)

  await product.stop()
  const tables = openTables(product.databaseUrl)
  undoUndecidedClasses(tables)
  tables.close()
  await product.start()
  await page.goto(`${product.address}/c/prod/overview`)
  await page.getByRole('link', { name: 'See what to set' }).click()
  await page.getByText('add "heartbeats: 7d, events: 30d, status: 90d"').waitFor()
  expect(await seriousFindings(page)).toEqual([])
  await until('the warning', () => product.output.some((line) => line.includes('prod: No period is set')))

  configure({ maxDatabaseSize: '1GiB', heartbeats: '7d', events: '30d', status: 'forever' })
  await expect.poll(() => get('retention')).toMatchObject(defaults)
  await page.reload()
  await page.getByText('This policy is set in the configuration file.').waitFor()
  expect(await page.getByText('Retention needs a decision.').count()).toBe(0)
})

it('keeps the periods of an upgraded cluster with one click, which ends the notice', async () => {
  const etcd = await startEtcd({ version: '3.5', members: 1 })
  onTestFinished(etcd.stop)
  await etcd.etcdctl('put', '/first', '1')
  const file = `${etcd.folder}/etcdscope.yaml`
  writeFileSync(file, JSON.stringify({ clusters: [{ name: 'prod', endpoints: etcd.endpoints }] }))
  const { product, get } = await start({ ETCDSCOPE_CONFIG: file })
  await product.stop()
  // Before the upgrade, a section in the file had replaced the policy from Settings.
  const tables = openTables(product.databaseUrl)
  tables.run(`UPDATE snapshot SET document = json_set(document, '$.hasFileRetention', json('true'))`)
  undoUndecidedClasses(tables)
  tables.close()
  await product.start()
  const forever = { heartbeatsMs: null, eventsMs: null, statusMs: null }
  await expect.poll(() => get('retention')).toMatchObject({ policy: forever, undecided: { length: 3 } })

  await page.goto(`${product.address}/c/prod/overview`)
  await page.getByRole('link', { name: 'See what to set' }).click()
  await page.getByRole('button', { name: 'Keep these periods' }).waitFor()
  expect(await seriousFindings(page)).toEqual([])
  await page.getByRole('button', { name: 'Keep these periods' }).click()
  await expect.poll(() => get('retention')).toMatchObject({ policy: forever, undecided: [] })
  await page.getByText('Retention needs a decision.').waitFor({ state: 'detached' })
  expect(await page.getByRole('button', { name: 'Keep these periods' }).count()).toBe(0)
})

it('asks before a context records another cluster under the name of an earlier one', async () => {
  const { serverKeyFile, serverCertFile, caFile } = await makeCertificates(second.folder)
  const tls = { key: readFileSync(serverKeyFile), cert: readFileSync(serverCertFile), rejectUnauthorized: false }
  const cluster = { 'certificate-authority': caFile }
  const model = smallCluster()
  model.changes.length = 0
  const metadata = { name: 'kube-system', uid: 'bbbbbbbb-bbbb-4bbb-8000-000000000000' }
  model.write(paths.namespaces, 'ADDED', { kind: 'Namespace', apiVersion: 'v1', metadata })
  const [old, next] = await Promise.all([smallCluster(), model].map((one) => startApiserver(one, { tls })))
  const recording = await createApiRecording(old.url, { cluster })
  onTestFinished(() => recording.dispose().finally(() => Promise.all([old.stop(), next.stop()])))
  recording.start()
  await recording.recorded(old.model.head)
  await recording.stop()
  const { kubeconfig } = await kubeconfigFor(recording.folder, next.url, { cluster })
  writeFileSync(kubeconfig, readFileSync(kubeconfig, 'utf8').replaceAll('"test"', `"${testClusterName}"`))
  const product = await startProduct({ DATABASE_URL: recording.databaseUrl, KUBECONFIG: kubeconfig })
  onTestFinished(product.dispose)
  const origin = async () =>
    (await (await fetch(`${product.address}/api/v1/clusters/${testClusterName}/connection`)).json()).origin

  await page.goto(product.address)
  await page.getByRole('button', { name: `${testClusterName} (current)` }).click()
  await page.getByText(`This is not the cluster that ${testClusterName} has been recording`).waitFor()
  expect(await origin()).not.toBe('saved')
  expect(await seriousFindings(page)).toEqual([])
  await page.getByRole('button', { name: 'Record the other cluster' }).click()
  await page.waitForURL(new RegExp(`/c/${testClusterName}/overview`))
  expect(await origin()).toBe('saved')
})
