import { afterAll, beforeAll, expect, it } from 'vitest'
import { type Alert, type Change, type Cluster, leaderChurnCondition, leaderChurnRule } from '@/lib/contract'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'

/** Follows the tutorial in the built product, without a browser. */

let product: Product
const list = async <T>(route: string): Promise<T[]> =>
  (await (await fetch(`${product.address}/api/v1/${route}`)).json()).items

beforeAll(async () => {
  // With this PATH, the demo simulates its members even if etcd is installed.
  product = await startProduct({ ETCDSCOPE_DEMO: '1', PATH: '/nowhere' })
  await until('the demo to be recorded', async () => (await list<Cluster>('clusters'))[0]?.state === 'live', 280_000)
})
afterAll(() => product?.dispose())

it('serves the page of the demo, and its scripts', async () => {
  const page = await fetch(`${product.address}/c/demo/overview`)
  const html = await page.text()
  expect([page.status, html]).toEqual([200, expect.stringMatching(/<title>[^<]*etcdscope/)])
  const scripts = [...html.matchAll(/<script [^>]*src="([^"]+)"/g)].map(([, path]) => `${product.address}${path}`)
  const statuses = await Promise.all(scripts.map(async (url) => (await fetch(url, { method: 'HEAD' })).status))
  expect(new Set(statuses)).toEqual(new Set([200]))
})

it('shows the change that broke a workload, with its author', async () => {
  const changes = () => list<Change>('clusters/demo/changes?key=/registry/configmaps/shop/checkout-config')
  // The collector finds the authors of the history in the background, which can outlast its first connection.
  await expect
    .poll(async () => (await changes()).find(({ summary }) => summary.includes('PAYMENTS_URL removed')))
    .toMatchObject({
      op: 'update',
      by: { user: 'ben@shop.example' },
    })
})

it('fires the built-in rule for leader churn with the window of the tutorial', async () => {
  // The pending period would only make the test wait.
  const thresholds = leaderChurnCondition.thresholds.map((threshold) => ({ ...threshold, forMs: 0 }))
  const measure = { ...leaderChurnCondition.measure, windowMs: 86_400_000 }
  const saved = await fetch(`${product.address}/api/v1/alert-rules/builtin-${leaderChurnRule}`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name: leaderChurnRule, ...leaderChurnCondition, measure, thresholds }),
  })
  expect(saved.status, await saved.text()).toBe(200)
  // The wider window adds the crash of the generated history to the three elections of its slow disk.
  await expect
    .poll(async () => (await list<Alert>(`alerts?rule=${leaderChurnRule}&state=firing`)).at(0)?.value)
    .toBeGreaterThanOrEqual(4)
})
