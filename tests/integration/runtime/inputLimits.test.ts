// @module-tag etcd

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { isLongRun } from '../../support/longRun'
import { type Product, startProduct } from '../../support/product/product'
import { until } from '../../support/until'

/** Tests deeply nested and very large input on a product whose processes have a 384 MB heap. */

let etcd: EtcdCluster
let product: Product

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5' })
  product = await startProduct({
    ETCDCTL_ENDPOINTS: etcd.endpoints.join(','),
    NODE_OPTIONS: '--max-old-space-size=384',
  })
  await until('recording', async () => (await request('')).body.includes('"state":"live"'))
})
afterAll(async () => {
  await product?.dispose()
  await etcd?.stop()
})

async function request(route: string, parameters: Record<string, string> = {}, body?: string) {
  const path = route.startsWith('/') ? route : `/api/v1/clusters/default${route && `/${route}`}`
  const init = body === undefined ? {} : { method: 'POST', body, headers: { 'content-type': 'application/json' } }
  const response = await fetch(`${product.address}${path}?${new URLSearchParams(parameters)}`, init)
  return { status: response.status, body: await response.text() }
}

/** Writes through etcd's HTTP gateway, because the values are too long for a command line. */
async function write(action: 'put' | 'deleterange', key: string, value?: string): Promise<string> {
  const body = JSON.stringify({ key: btoa(key), value: value && btoa(value) })
  const { header } = await (await fetch(`${etcd.endpoints[0]}/v3/kv/${action}`, { method: 'POST', body })).json()
  await until(
    `revision ${header.revision}`,
    async () => JSON.parse((await request('')).body).storedRevision === header.revision,
  )
  return header.revision
}

const nested = (depth: number, inner: string) => `${'{"a":'.repeat(depth)}${inner}${'}'.repeat(depth)}`
const list = (length: number, item: string) => `[${`${item},`.repeat(length - 1)}${item}]`
const deployment = (name: string, version: string, field: string) =>
  `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"${name}","namespace":"shop","uid":"${name}","generation":${Number(version) + 1}},"spec":{"replicas":1,"template":{"spec":{"containers":[{"name":"web","image":"web:${version}","env":${field}}]}}}}`

const tooDeep = 'The value is nested more than 200 levels deep, so it is shown as plain text.'
const tooLarge = 'The value has too many fields or lines, so it is shown as plain text.'

type Case = [name: string, valueAt: (version: string) => string, note: string | null]
const cases: Case[] = [
  ['190 levels', (n) => nested(190, n), null],
  ['10,000 levels', (n) => nested(10_000, n), tooDeep],
]
const longCases: Case[] = [
  ['3,000 levels', (n) => nested(3_000, n), tooDeep],
  ['100,000 levels', (n) => nested(100_000, n), tooDeep],
  ['700,000 levels of lists', (n) => `${'['.repeat(700_000)}${n}${']'.repeat(700_000)}`, tooDeep],
  ['700,000 numbers', (n) => list(700_000, n), tooLarge],
  ['140,000 numbers', (n) => list(140_000, n), null],
  ['45,000 numbers', (n) => list(45_000, n), null],
  ['100,000 numbers at level 150', (n) => nested(150, list(100_000, n)), tooLarge],
  ['a long name above 20,000 numbers', (n) => `{"${'k'.repeat(1_000_000)}":${list(20_000, n)}}`, null],
  ['a string of 450,000 lines', (n) => nested(100, `"${`${n}\\n`.repeat(450_000)}"`), tooLarge],
  ['a string of 290,000 lines', (n) => nested(1, `"${`${n}\\n`.repeat(290_000)}"`), null],
]

async function expectEveryRouteToRespond(key: string, valueAt: Case[1], more: [string, Record<string, string>][] = []) {
  const from = await write('put', key, valueAt('1'))
  const to = await write('put', key, valueAt('2'))
  const routes: [string, Record<string, string>][] = [
    ['value', { key }],
    ['diff', { key, from, to }],
    ['blame', { key }],
    ['history', { key }],
    ['compare', { from, to }],
    ['export', { prefix: key, format: 'ndjson' }],
    ['export', { prefix: key, format: 'yaml', at: from }],
    ['changes', { prefix: key }],
    ['changes/export', { prefix: key }],
    ['search', { q: key.slice(-8) }],
    ['fights', {}],
    ...more,
  ]
  const bodies = new Map<string, string>()
  for (const [route, parameters] of routes) {
    const { status, body } = await request(route, parameters)
    expect([route, status, status === 200 ? '' : body]).toEqual([route, 200, ''])
    bodies.set(route, body)
  }
  const deleted = await write('deleterange', key)
  expect((await request('diff', { key, from: to, to: deleted })).status).toBe(200)
  expect((await request('deletions')).status).toBe(200)
  expect(product.output.join('\n')).not.toMatch(
    /call stack|RangeError|heap|unexpectedly|recording failed|failed to derive/i,
  )
  return (route: string) => JSON.parse(bodies.get(route) ?? '')
}

describe.each(isLongRun ? [...cases, ...longCases] : cases)('%s', (title, valueAt, note) => {
  const name = title.replaceAll(/\W+/g, '-')

  it('is served by every route as a JSON value', async () => {
    const bodyOf = await expectEveryRouteToRespond(`/limits/${name}`, valueAt)
    expect(bodyOf('value')).toMatchObject({ encoding: note === null ? 'json' : 'text', note, text: valueAt('2') })
    expect([bodyOf('blame').language, bodyOf('diff').language]).toEqual(Array(2).fill(note === null ? 'json' : 'text'))
  })

  it('is served by every route inside a Deployment', async () => {
    const key = `/registry/deployments/shop/${name}`
    const workload = `workloads/Deployment/shop/${name}`
    await write('put', key, deployment(name, '0', '[]'))
    await until('the workload', async () => (await request(workload)).status === 200)
    const bodyOf = await expectEveryRouteToRespond(key, (n) => deployment(name, n, valueAt(n)), [
      [workload, {}],
      ['workloads', {}],
    ])
    expect(bodyOf('value')).toMatchObject({ encoding: note === null ? 'kubernetes' : 'text', note })
  })
})

it('finds a Secret at any depth, and records a deep value that only mentions one', async () => {
  await write('put', '/limits/secret', nested(10_000, '{"kind":"Secret","data":{"password":"c2VzYW1l"}}'))
  expect(JSON.parse((await request('value', { key: '/limits/secret' })).body).redacted).not.toBeNull()
  const bodyOf = await expectEveryRouteToRespond('/limits/mention', (n) => nested(10_000, `{"data":"Secret ${n}"}`))
  expect(bodyOf('value').note).toBe(tooDeep)
})

it('limits blame to the first lines of a very long text, and adds a note about the limit', async () => {
  const bodyOf = await expectEveryRouteToRespond('/limits/lines', (n) => `${n}\n`.repeat(700_000))
  const { lines, truncated, caveats } = bodyOf('blame')
  expect([lines.length, truncated]).toEqual([50_000, true])
  expect(caveats).toMatchObject([{ kind: 'limit', text: 'Only the first 50,000 lines are shown.' }])
})

describe('the audit webhook', () => {
  const event = (id: string, requestObject: string) =>
    `{"auditID":"${id}","stage":"ResponseComplete","verb":"create","requestReceivedTimestamp":"${new Date().toISOString()}","user":{"username":"ada"},"objectRef":{"resource":"configmaps","name":"deep"},"requestObject":${requestObject}}`
  const send = (...events: string[]) => request('audit-events', {}, `{"items":[${events.join(',')}]}`)

  it('keeps an event with a deeply nested body or a very long ID', async () => {
    const { status, body } = await send(event('deep', nested(100_000, '1')), event('x'.repeat(1_000_000), '{}'))
    expect([status, JSON.parse(body).stored]).toEqual([200, 2])
    expect((await request('requests')).body.length).toBeLessThan(10_000)
  })

  it.each([
    ['objects', () => list(5_500_000, '{}')],
    ['levels', () => `${'['.repeat(8_000_000)}${']'.repeat(8_000_000)}`],
  ])('rejects millions of %s', async (_, bodyOf) => {
    expect(await send(event('large', bodyOf()))).toEqual({
      status: 400,
      body: expect.stringContaining('more than 2,000,000 JSON values. Send smaller batches.'),
    })
  })
})

describe('importing rules', () => {
  const send = (yaml: string) => request('/api/v1/alert-rule-code', {}, JSON.stringify({ yaml, check: true }))
  const aliases = (levels: number) =>
    Array.from({ length: levels }, (_, n) => `a${n}: &a${n} ${list(9, n === 0 ? 'x' : `*a${n - 1}`)}\n`).join('')

  it('accepts many rules that share an anchor', async () => {
    const measure = '&measure {kind: metric, metric: up, agg: last}'
    const rule = (n: number) =>
      `{name: Rule${n}, measure: ${n === 0 ? measure : '*measure'}, comparison: '>', thresholds: [{severity: info, value: 1}]}`
    const { status, body } = await send(`alerts: {rules: [${Array.from({ length: 111 }, (_, n) => rule(n))}]}`)
    expect([status, JSON.parse(body).created?.length]).toEqual([200, 111])
  })

  it.each([
    ['aliases expand to more than', aliases(10)],
    ['alerts.rules[0] has more than 20000 values', `${aliases(5)}alerts: {rules: [{thresholds: *a4}]}`],
    ['an alias refers to a value that contains it', 'alerts: &a {rules: [*a]}'],
    ['nested more than 64 levels deep', `alerts: {rules: ${'['.repeat(50_000)}${']'.repeat(50_000)}}`],
    ['has 2001 rules. The maximum is 2000', `alerts: {rules: ${list(2_001, '{}')}}`],
    ['alerts.rules[0] is invalid at name', 'alerts: {rules: [{name: {toString: 1}}]}'],
    ['line 1: remove the Markdown code fence', '```yaml\nalerts:\n  rules: []\n```'],
    ['line 2: the line contains a non-breaking', 'alerts:\n\u00a0\u00a0rules: []'],
  ])('rejects an invalid file with "%s"', async (message, yaml) => {
    expect(await send(yaml)).toEqual({ status: 400, body: expect.stringContaining(message) })
  })
})
