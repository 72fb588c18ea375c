// @module-tag browser
// @module-tag etcd

import { expect, it, onTestFinished } from 'vitest'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser } from '../support/browser/browser'
import { etcdWithClient } from '../support/etcd/etcdWithClient'
import { transactionsOf, unpackDamaged } from '../support/failingStore/damagedDatabase'
import { writeToEtcd } from '../support/failingStore/writeToEtcd'
import { startProduct } from '../support/product/product'
import { temporaryFolder } from '../unit/store/testDatabase'

it('repairs a damaged history at its start, and names the revisions under Integrity and in the operator log', async () => {
  const { etcd, client } = await etcdWithClient()
  for (const writes of transactionsOf('stray-change').slice(0, 70)) await writeToEtcd(client, writes)
  const { databaseUrl } = unpackDamaged('stray-change', temporaryFolder())
  const product = await startProduct({
    DATABASE_URL: databaseUrl,
    ETCDCTL_ENDPOINTS: etcd.endpoints[0],
    ETCDSCOPE_CLUSTER: 'prod',
  })
  onTestFinished(product.dispose)
  const cluster = async () => (await fetch(`${product.address}/api/v1/clusters/prod`)).json()
  await expect.poll(async () => (await cluster()).storedRevision).toBe('71')
  expect((await cluster()).gaps.map(({ toRevision }) => toRevision)).toEqual(['12'])

  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  const repaired = 'Revisions 23 to 34 of epoch 1 were damaged, and what they lacked was fetched from etcd again.'
  await page.goto(`${product.address}/c/prod/record`)
  await page.getByRole('button', { name: 'Verify', exact: true }).click()
  await page.getByText(repaired).waitFor()
  expect(await seriousFindings(page)).toEqual([])
  await page.goto(`${product.address}/c/prod/settings/log`)
  await page.getByText(repaired).waitFor()
})
