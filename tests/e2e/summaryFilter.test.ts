// @module-tag etcd
// @module-tag browser

import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { launchBrowser } from '../support/browser/browser'
import { startEtcd } from '../support/etcd/etcdServer'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

it('lists and copies only the events of the clusters that need attention', async () => {
  const [calm, broken] = [await startEtcd({ version: '3.5' }), await startEtcd({ version: '3.5' })]
  onTestFinished(() => Promise.all([calm.stop(), broken.stop()]))
  const config = path.join(calm.folder, 'etcdscope.yaml')
  const clusters = Object.entries({ calm, broken }).map(([name, { endpoints }]) => ({ name, endpoints }))
  await writeFile(config, JSON.stringify({ clusters }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: config })
  onTestFinished(() => product.dispose())
  const api = async (route: string) => (await fetch(`${product.address}/api/v1/${route}`)).json()
  const live = async () => (await api('clusters')).items.filter(({ state }) => state === 'live').length
  await until('two live clusters', async () => (await live()) === 2)
  await calm.etcdctl('put', '/app/left-out', 'on')
  await broken.etcdctl('put', '/app/listed', 'on')

  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await (await browser.newContext({ permissions: ['clipboard-read', 'clipboard-write'] })).newPage()
  const panel = page.locator('.summary-panel')
  async function copied() {
    await panel.getByRole('button', { name: 'Copy as Markdown' }).click()
    await panel.getByText('Copied').waitFor()
    return page.evaluate(() => navigator.clipboard.readText())
  }
  const keysIn = (text: string) => [...new Set(text.match(/(?<=Created \/app\/)[a-z-]+/g))].sort()
  const listed = async () => keysIn(await panel.innerText())
  await page.goto(`${product.address}/clusters`)
  await expect.poll(listed).toEqual(['left-out', 'listed'])
  expect(keysIn(await copied())).toEqual(['left-out', 'listed'])

  // The version of both clusters fails a check. A range that ended a minute ago has no checks.
  const range = [-600_000, 0].map((ms) => new Date(Date.now() + ms).toISOString()).join('..')
  const endMs = Date.now()
  await broken.members[0].stop()
  await until('the range to be past', () => Date.now() > endMs + 61_000)
  await page.goto(`${product.address}/clusters?need=1&range=${range}`)
  await expect.poll(listed).toEqual(['listed'])
  const text = await copied()
  expect(keysIn(text)).toEqual(['listed'])
  expect(text).toContain('Summary of broken')
})
