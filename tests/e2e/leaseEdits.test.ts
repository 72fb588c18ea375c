// @module-tag etcd
// @module-tag browser

import { expect, it, onTestFinished } from 'vitest'
import { launchBrowser } from '../support/browser/browser'
import { startEtcd } from '../support/etcd/etcdServer'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

it('shows a new lease on the overview, in History and in the diff, and offers its undo', async () => {
  const etcd = await startEtcd({ version: '3.5' })
  onTestFinished(() => etcd.stop())
  await etcd.etcdctl('put', '/features/checkout', '{"percent":25}')
  const product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints.join() })
  onTestFinished(() => product.dispose())
  const api = async (route: string) => (await fetch(`${product.address}/api/v1/${route}`)).json()
  const { name } = await until('a live cluster', async () =>
    (await api('clusters')).items.find(({ state }) => state === 'live'),
  )
  const lease = /lease (\w+)/.exec(await etcd.etcdctl('lease', 'grant', '3600'))[1]
  await etcd.etcdctl('put', '/features/checkout', '{"percent":25}', '--lease', lease)
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  const [summary, note] = ['lease added, so the key will expire', `Lease ${lease} was added`]

  await page.goto(`${product.address}/c/${name}`)
  await page.getByText(summary).first().waitFor()
  await page.goto(`${product.address}/c/${name}/history`)
  await page.getByText(summary).first().click()
  await page.getByText(note).waitFor()
  await page.getByRole('button', { name: /^Roll back/ }).click()
  await page.getByText('loses its lease').waitFor()
  await page.keyboard.press('Escape')
  await page.getByRole('link', { name: 'Open diff' }).click()
  await page.getByText('only the lease differs').waitFor()
  expect(await page.getByRole('region', { name: 'Comparison' }).innerText()).toContain(note)
})
