// @module-tag gate
// @module-tag etcd
// @module-tag browser

import type { Browser, BrowserContext, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser } from '../support/browser/browser'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'

/** Two users with different permissions use one instance, each in a separate browser context. */

const password = 'a horse, a battery'
const configMap = (namespace: string, name: string) =>
  JSON.stringify({ kind: 'ConfigMap', apiVersion: 'v1', metadata: { name, namespace }, data: { of: namespace } })

let etcd: EtcdCluster
let product: Product
let browser: Browser
const contexts: BrowserContext[] = []

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', members: 1 })
  for (const [namespace, name] of [
    ['shop', 'prices'],
    ['bank', 'accounts'],
  ] as const) {
    await etcd.etcdctl('put', `/registry/configmaps/${namespace}/${name}`, configMap(namespace, name))
  }
  product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints.join(','), ETCDSCOPE_SIGN_IN: '1' })
  browser = await launchBrowser()
})
afterAll(async () => {
  await browser?.close()
  await product?.dispose()
  await etcd?.stop()
})

async function openBrowser(): Promise<Page> {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } })
  contexts.push(context)
  return context.newPage()
}

async function setPassword(page: Page, link: string, name: string | null): Promise<void> {
  await page.goto(link)
  if (name !== null) await page.getByLabel('Name').fill(name)
  await page.getByLabel('New password').fill(password)
  await page.getByRole('button', { name: 'Sign in' }).click()
  await page.getByRole('navigation', { name: 'Main' }).waitFor()
}

it('limits each user to their permissions, and lets an admin sign them out', async () => {
  const ada = await openBrowser()
  // A visitor who has not signed in sees no cluster data.
  await ada.goto(`${product.address}/c/default/history`)
  await ada.getByText('Nobody can sign in yet').waitFor()
  expect(await ada.content()).not.toContain('/registry')
  const printed = await until('the link', () => /http\S+#link=\S+/.exec(product.output.join('\n'))?.[0] ?? null)
  await setPassword(ada, printed, 'ada')

  await ada.goto(`${product.address}/c/default/settings/people?new=user`)
  const form = ada.getByRole('complementary', { name: 'User' })
  await form.getByRole('textbox', { name: /^Name/ }).fill('bob')
  await form.getByLabel('Only these namespaces').fill('shop')
  await form.getByRole('button', { name: 'Create' }).click()
  const link = await form.locator('code').innerText()
  expect(await seriousFindings(ada)).toEqual([])

  const bob = await openBrowser()
  await setPassword(bob, link, null)
  for (const [page, keys, hasBank] of [
    [ada, '2 keys', true],
    [bob, '1 key', false],
  ] as const) {
    await page.goto(`${product.address}/c/default/keys?prefix=%2Fregistry%2Fconfigmaps%2F`)
    await page.getByText(keys).first().waitFor()
    expect((await page.content()).includes('bank')).toBe(hasBank)
  }
  await bob.setViewportSize({ width: 1280, height: 720 })
  await bob.goto(`${product.address}/c/default/history`)
  for (const [filter, offered] of [
    ['namespace', /^shop\s+1$/],
    ['resource', /^configmaps\s+1$/],
  ] as const) {
    await bob.getByRole('button', { name: 'Filter', exact: true }).click()
    await bob.getByRole('option', { name: filter, exact: true }).click()
    await expect.poll(async () => (await bob.getByRole('option').allInnerTexts()).join()).toMatch(offered)
    await bob.keyboard.press('Escape')
  }
  const title = bob.getByRole('heading', { level: 1 })
  expect(await title.evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)).toBe(0)
  const links = await bob.getByRole('navigation', { name: 'Main' }).getByRole('link').allInnerTexts()
  expect(links.join(' ')).not.toMatch(/Members|Settings/)
  await bob.goto(`${product.address}/c/default/alerts/rules`)
  await bob.getByRole('grid', { name: 'Rules' }).waitFor()
  await bob.getByRole('link', { name: 'New rule' }).waitFor({ state: 'detached' })

  await ada.goto(`${product.address}/c/default/settings/people`)
  await ada.getByText('bob', { exact: true }).click()
  await ada.getByRole('button', { name: 'Sign out everywhere' }).click()
  await ada.getByRole('alertdialog').getByRole('button', { name: 'Sign out everywhere' }).click()
  await bob.getByLabel('Password').waitFor()
  expect(new URL(bob.url()).searchParams.get('to')).toBe('/c/default/alerts/rules')

  await ada.goto(`${product.address}/c/default/settings/log`)
  await ada.getByText('The hash chain of the log is intact').waitFor()
  await ada.getByText('signed out everywhere').waitFor()
})
