// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { leadsToNamespaces } from '@/lib/access/limitedScope'
import { alertRuleInput, endpoints } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { scopeText } from '@/lib/core/cluster/recordingScope'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openOperatorWriter } from '@/lib/store'
import { noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { liveStatus } from '../../support/history/liveStatus'
import { change, testDatabase } from '../store/testDatabase'
import { callRoute } from './routes'

/** Every name from outside the namespace `shop` contains "bank". */

const scopes = [
  { include: [], exclude: [], namespaces: ['bank'], excludeNamespaces: [] },
  {
    include: ['/app/bank/', '/k3s/configmaps/', '/k3s/pods/bank/'],
    exclude: ['/k3s/configmaps/bank-', '/k3s/configmaps/shop/tmp-'],
    namespaces: ['bank', 'shop'],
    excludeNamespaces: ['bank-old'],
  },
]
const changesOf = (where: object) => ({ kind: 'changes', where })
const countIn = (namespace: string) => ({ op: 'changes', where: { namespaces: [namespace] }, windowMs: 60_000 })
const measures = {
  bankOnly: changesOf({ namespaces: ['bank'] }),
  Name: changesOf({ name: 'bank-db' }),
  Key: changesOf({ key: '/k3s/secrets/bank/db' }),
  Nested: { kind: 'expression', expression: { op: 'changes', where: { prefix: '/k3s/pods/bank/' }, windowMs: 60_000 } },
  Matcher: { kind: 'metric', metric: 'up', agg: 'last', where: [{ name: 'namespace', value: 'bank' }] },
  'shop-and-bank': changesOf({ namespaces: ['bank', 'shop'] }),
  SharedName: changesOf({ namespaces: ['bank', 'shop'], name: 'bank-db' }),
  Account: changesOf({ user: 'system:serviceaccount:bank:deployer' }),
  Shared: changesOf({ namespaces: ['bank', 'shop'] }),
  KeptOwn: changesOf({ key: '/k3s/secrets/shop/db' }),
  KeptNested: {
    kind: 'expression',
    expression: { op: 'and', left: countIn('shop'), right: { op: 'number', value: 1 } },
  },
  HalfNested: { kind: 'expression', expression: { op: 'or', left: countIn('shop'), right: countIn('bank') } },
  Everywhere: changesOf({ resources: ['roles'] }),
  User: changesOf({ user: 'ada@bank.example' }),
  Manager: changesOf({ managers: ['bank-operator'] }),
}

async function recordedCluster() {
  const { reader, writer, cluster, ownership, databaseUrl, append } = await testDatabase()
  const atMs = systemClock.nowMs()
  const menu = {
    key: Buffer.from('/k3s/configmaps/shop/menu'),
    resource: 'configmaps',
    namespace: 'shop',
    name: 'menu',
  }
  for (const [at, scope] of scopes.entries()) {
    const reason = `the scope changed from [${scopeText(scopes[at - 1] ?? null)}] to [${scopeText(scope)}]`
    await writer.changeScope(cluster, ownership, { scope, reason, atMs })
    await append([change({ revision: BigInt(at + 1), ...menu })])
  }
  for (const [at, namespaces] of [['bank'], ['bank', 'shop']].entries()) {
    const through = BigInt(at + 3)
    const reason = `${namespaces.map((name) => `${name}/configmaps`).join(', ')} could not be read`
    const keyPrefixes = namespaces.map((name) => `/k3s/configmaps/${name}/`)
    const gap = { kind: 'lost', fromRevision: through, toRevision: through, reason, atMs, keyPrefixes }
    await writer.finishResync(cluster, 2, ownership, { through, gap })
  }
  await append([change({ revision: 5n, ...menu, op: 'update' })])
  const error = 'GET /api/v1/namespaces/bank/pods timed out'
  await writer.writeStatusDocument(cluster, liveStatus(atMs, { kubernetesPrefixes: ['/k3s'], error }))
  const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  onTestFinished(operator.close)
  const thresholds = [{ severity: 'info', value: 0 }]
  for (const [name, measure] of Object.entries(measures)) {
    const document = alertRuleInput.parse({ name, measure, comparison: '>', thresholds })
    await operator.saveAlertRule({ id: name, name, source: 'database', document })
  }
  const edit = {
    enabled: true,
    measure: measures.User,
    labels: { team: 'bank' },
    annotations: { summary: 'The bank changed' },
  }
  const name = 'ConfigurationChanged'
  await operator.saveAlertRule({ id: `builtin-${name}`, name, source: 'builtin', document: edit })

  let caller = null
  onTestFinished(
    provideServerContext({
      access: { ...openToAll, callerOf: async () => caller },
      notify: noChannels,
      operator,
      reader,
      version: '1',
      startedAtMs: 0,
      settings: { databaseUrl: 'file:x', clusters: [{ name: 'prod', endpoints: [], kubernetesPrefixes: ['/k3s'] }] },
    }),
  )
  return (namespaces: string[] | null, ...request: Parameters<typeof callRoute>) => {
    caller = { name: 'ada', via: 'session', role: 'viewer', clusters: null, namespaces }
    return callRoute(...request)
  }
}

it('shows a viewer of one namespace no other name in any response, error or export', async () => {
  const call = await recordedCluster()
  const readable = Object.entries(endpoints).filter(
    ([name, { method = 'GET', needs }]) => method === 'GET' && needs !== 'anyone' && name !== 'stream',
  )
  const queries = [{}, { from: '-100y' }, { key: '/k3s/secrets/shop/db' }, { prefix: '/other/' }, { epoch: '1' }]
  async function leakingRoutes(namespaces: string[] | null) {
    const leaking = new Set<string>()
    for (const [name] of readable)
      for (const query of queries) {
        const response = await call(namespaces, name, query, { params: { id: 'Name' } })
        if ((await response.text()).includes('bank')) leaking.add(name)
      }
    return [...leaking]
  }
  expect(await leakingRoutes(null)).toEqual(
    expect.arrayContaining(['clusters', 'value', 'export', 'exportChanges', 'coverSheet', 'alertRules', 'alertRule']),
  )
  expect(await leakingRoutes(['shop'])).toEqual([])
})

it('keeps what applies to the namespace, and every required field', async () => {
  const call = await recordedCluster()
  const read = async (name: string, namespaces: string[] | null = ['shop']) =>
    endpoints[name].response.parse(await (await call(namespaces, name)).json())
  const { epochs, gaps } = await read('cluster')
  expect(epochs.map(({ scope }) => scopeText(scope))).toEqual([
    'all keys, except namespace shop',
    'keys under /k3s/configmaps/, except keys under /k3s/configmaps/shop/tmp-',
  ])
  expect(gaps).toMatchObject([{ fromRevision: '4', kind: 'lost', keyPrefixes: ['/k3s/configmaps/shop/'] }])
  expect((await call(['shop'], 'value', { key: '/k3s/configmaps/shop/menu' })).status).toBe(200)
  expect((await call(['shop'], 'value', { key: '/k3s/secrets/shop/db' })).status).toBe(409)

  const { items } = await read('alertRules')
  const custom = items.filter(({ source }) => source === 'database').map(({ name }) => name)
  expect(custom).toEqual(['KeptNested', 'KeptOwn'])
  expect(items.find(({ name }) => name === 'ConfigurationChanged').enabled).toBe(true)

  expect((await read('about')).store).toMatchObject({ databaseBytes: 0, usedBytes: 0 })
  expect((await read('health')).store.sizeBytes).toBe(0)
  expect((await read('health', null)).store.sizeBytes).toBeGreaterThan(0)
  expect(await (await call(['shop'], 'exposition')).text()).not.toMatch(/^etcdscope_store_size_bytes/m)
})

it.each([
  [['/', '/registry/', '/registry/po', '/registry/pods', '/registry/pods/', '/registry/pods/sh'], true],
  [['/registry/pods/shop/', '/registry/pods/shop/web-1', '/registry/services/', '/registry/services/specs/'], true],
  [['/registry/example.io', '/registry/example.io/', '/registry/example.io/widgets/shop/'], true],
  [['/registry/pods/bank', '/registry/pods/bank/', '/registry/pods/bank/shop', '/registry/pods/shop-2/'], false],
  [['/registry/namespaces/bank', '/registry/minions/bank', '/registry/example.io/widgets/bank', '/app/shop/'], false],
])('decides that %j lead to the namespace: %s', (prefixes, leads) => {
  expect(prefixes.filter((prefix) => leadsToNamespaces(prefix, ['shop'], ['/registry/']) !== leads)).toEqual([])
})
