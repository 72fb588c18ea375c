import { describe, expect, it, onTestFinished } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { handlers } from '@/lib/api/handlers'
import { caveatsHeader, endpoints } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openAuditStore, openOperatorWriter } from '@/lib/store'
import { noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { configMapRequest } from '../../support/history/auditEvents'
import { caveatsText, kindsOf } from '../../support/history/caveats'
import { openTables } from '../../support/history/databaseTables'
import { liveStatus } from '../../support/history/liveStatus'
import { farFutureMs, prune, request } from '../../support/history/prunedHistory'
import { change, testDatabase } from '../store/testDatabase'
import { scenario } from './recordedStore'
import { callRoute } from './routes'

/** The reads that say nothing about the watched cluster's past or present. */
const notHistory = new Set(
  `cluster clusters writeError sizeBytes usage usedSpace uiPolicy apiResources metricNames logSources changeCounters
   alertRules alertEngine ruleErrors silence silences channels channelHealth outboxCounts operatorLog verifyOperatorLog
   onCommit`.split(/\s+/),
)

/** Each of these routes reads history, and has a reason to have no caveats. */
const exceptions = {
  'describes one recorded item': ['alert', 'author', 'gitops'],
  'describes what etcdscope itself did or stores': [
    'alertCounts',
    'alertHistory',
    'alertRules',
    'backups',
    'previewCorrection',
    'recordCosts',
    'redaction',
    'retention',
    'verify',
  ],
  'has a result of its own for what is unknown': ['doctor', 'recovery', 'rollback'],
  'has a format that another program defines': ['exposition', 'grafanaDashboard'],
}

it('has caveats in every route that reads history', async () => {
  const { reader, writer, cluster, databaseUrl, append } = await testDatabase()
  await append(scenario)
  const stoppedMs = Date.now() - 300_000
  const confirmation = { at: new Date(stoppedMs).toISOString(), isOverdue: false }
  const confirmed = { keys: confirmation, members: confirmation, metrics: confirmation }
  await writer.writeStatusDocument(cluster, liveStatus(stoppedMs, { confirmed, readsLog: true }))
  const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  onTestFinished(operator.close)
  const reads = new Set<string>()
  const watched = new Proxy(reader, {
    get(target, name: string) {
      if (typeof target[name] === 'function' && !notHistory.has(name)) reads.add(name)
      return target[name]
    },
  })
  const settings = { databaseUrl, clusters: [{ name: 'prod', endpoints: [] }] }
  const context = { access: openToAll, notify: noChannels, operator, reader: watched, settings }
  onTestFinished(provideServerContext({ ...context, version: '1', startedAtMs: 0 }))

  const key = '/registry/pods/shop/web-1'
  const queries = [
    {},
    { key },
    { key, from: '3' },
    { key, at: '3' },
    { from: '3' },
    { q: 'web' },
    { prefix: '/registry/pods/' },
    { revision: '7' },
    { id: '7' },
    { metric: 'up' },
    { kind: 'refused' },
    { kind: 'automation', value: 'ci' },
    { namespace: 'shop', name: 'web' },
  ]
  const params = { kind: 'Pod', namespace: 'shop', name: 'web-1' }
  const bodies = { changeFeed: {}, backtestAlertRule: { rule: 'ConfigurationChanged', cluster: 'prod', from: '-1h' } }
  const without: string[] = []
  for (const [name, { method = 'GET', response: schema }] of Object.entries(endpoints)) {
    if (name === 'stream' || (method !== 'GET' && !(name in bodies))) continue
    reads.clear()
    const answers = []
    for (const query of name in bodies ? [{}] : queries) {
      const response = await callRoute(name, query, { params, body: bodies[name] })
      const text = await response.text()
      if (response.status === 400) continue
      const header = response.headers.get(caveatsHeader)
      answers.push(header ? JSON.parse(decodeURIComponent(header)) : schema && JSON.parse(text).caveats)
    }
    expect(answers, `No query of this test suits ${name}.`).not.toEqual([])
    // Nothing records the cluster, so no answer about it is complete.
    if (reads.size > 0 && !answers.some((caveats) => caveats?.length > 0)) without.push(name)
  }
  expect(without.sort()).toEqual(Object.values(exceptions).flat().sort())
})

describe('a caveat about other keys is left out', () => {
  const atMs = (revision: number) => change({ revision: BigInt(revision) }).atMs
  const iso = (revision: number) => new Date(atMs(revision)).toISOString()
  const object = (revision: bigint, resource: string, name: string, fields = {}) =>
    change({
      revision,
      key: Buffer.from(`/registry/${resource}/shop/${name}`),
      resource,
      namespace: 'shop',
      name,
      ...fields,
    })

  it.each([
    [{}, true],
    [{ resource: 'pods' }, true],
    [{ prefix: '/registry/pods/shop/' }, true],
    [{ key: '/registry/pods/shop/touched' }, true],
    [{ key: '/registry/pods/shop/untouched' }, false],
    [{ resource: 'configmaps' }, false],
    [{ resource: '-pods' }, false],
    [{ prefix: '/registry/configmaps/' }, false],
    [{ from: iso(21) }, false],
    [{ to: iso(2) }, false],
  ])('a gap of Pods, for %j: %s', async (query, isNamed) => {
    const record = await testDatabase()
    const { writer, cluster, ownership, append } = record
    await append([object(1n, 'pods', 'touched'), object(2n, 'pods', 'untouched'), object(3n, 'configmaps', 'menu')])
    const found = object(15n, 'pods', 'touched', { op: 'update', origin: 'resync' })
    await writer.append({ cluster, epoch: 1, ownership, changes: [found], through: 15n })
    const revisions = { fromRevision: 4n, toRevision: 20n, keyPrefixes: ['/registry/pods/'] }
    const gap = { kind: 'lost', reason: 'compacted', atMs: atMs(20), ...revisions }
    await writer.finishResync(cluster, 1, ownership, { through: 20n, gap })
    await append([object(30n, 'configmaps', 'later')])
    expect(kindsOf(await request(record, 'changes', query)).includes('gap')).toBe(isNamed)
  })

  const none = { include: [], exclude: [], namespaces: [], excludeNamespaces: [] }
  it.each([
    [{ exclude: ['/registry/events/'] }, {}, true],
    [{ exclude: ['/registry/events/'] }, { resource: 'pods' }, false],
    [{ exclude: ['/registry/events/'] }, { prefix: '/app/' }, false],
    [{ exclude: ['/registry/pods/shop/tmp-'] }, { resource: 'pods' }, true],
    [{ exclude: ['/registry/pods/bank/'] }, { resource: 'pods', namespace: 'shop' }, false],
    [{ include: ['/registry/pods/'] }, { resource: 'pods' }, false],
    [{ include: ['/registry/pods/'] }, { resource: 'pods,configmaps' }, true],
    [{ include: ['/registry/pods/shop/'] }, { resource: 'pods' }, true],
    [{ include: ['/registry/pods/'] }, { prefix: '/registry/pods/shop/' }, false],
    [{ namespaces: ['shop'] }, {}, true],
    [{ namespaces: ['shop'] }, { namespace: 'shop' }, false],
    [{ namespaces: ['shop'] }, { namespace: 'shop,bank' }, true],
    [{ namespaces: ['shop'] }, { prefix: '/registry/pods/shop/' }, false],
    [{ namespaces: ['shop'] }, { prefix: '/registry/pods/shop' }, true],
    [{ excludeNamespaces: ['bank'] }, { prefix: '/app/' }, false],
    [{ excludeNamespaces: ['bank'] }, { resource: 'pods' }, true],
    [{ excludeNamespaces: ['bank'] }, { key: '/registry/pods/bank/a' }, true],
  ])('the scope %j, for %j: %s', async (lists, query, isNamed) => {
    const record = await testDatabase()
    const scope = { ...none, ...lists }
    await record.writer.changeScope(record.cluster, record.ownership, { scope, reason: 'scope', atMs: atMs(0) })
    await record.append([object(1n, 'pods', 'web')])
    expect(kindsOf(await request(record, 'changes', query)).includes('scope')).toBe(isNamed)
  })
})

describe('what was missing for a while is still named later', () => {
  const startMs = Date.UTC(2026, 0, 5, 9)
  const ms = (minute: number) => startMs + minute * 60_000
  const range = (from: number, to: number) => ({
    from: new Date(ms(from)).toISOString(),
    to: new Date(ms(to)).toISOString(),
  })
  /** Revision N is written in minute N. */
  const at = (minute: number, key: string, fields = {}) => {
    const [, , resource, namespace, name] = key.split('/')
    return change({
      revision: BigInt(minute),
      atMs: ms(minute),
      key: Buffer.from(key),
      resource,
      namespace,
      name,
      ...fields,
    })
  }
  const menu = '/registry/configmaps/shop/menu'
  const edit = (minute: number, fields = {}) =>
    at(minute, menu, { op: 'update', version: BigInt(minute), createRevision: 1n, ...fields })
  const kindsFor = async (record, name: string, query: object) => kindsOf(await request(record, name, query))

  async function withGap(gap: object) {
    const record = await testDatabase()
    const firstList = {
      kind: 'lost',
      reason: 'before this record began',
      atMs: ms(1),
      fromRevision: 1n,
      toRevision: 1n,
    }
    await record.writer.finishResync(record.cluster, 1, record.ownership, { through: 1n, gap: firstList })
    await record.append([at(2, '/registry/pods/shop/web'), at(3, menu)])
    setStart(record, ms(1))
    const stored = { kind: 'lost', reason: 'compacted', atMs: ms(20), fromRevision: 4n, toRevision: 20n, ...gap }
    await record.writer.finishResync(record.cluster, 1, record.ownership, { through: 20n, gap: stored })
    await record.append([edit(30), edit(60)])
    return record
  }

  it('a gap, in every route that reads the changes of a range', async () => {
    const record = await withGap({})
    const names = ['changes', 'allChanges', 'changeTimes', 'authors', 'activity', 'ledger', 'fights', 'leaseHolders']
    for (const name of [...names, 'filterValues', 'applications', 'workloadLanes', 'workloadSummary']) {
      const cluster = name === 'allChanges' ? { cluster: undefined } : {}
      const ask = async (query) => kindsOf(await handled(record, name, { cluster: 'prod', ...cluster, ...query }))
      expect(await ask(range(2, 40)), name).toContain('gap')
      expect(await ask(range(31, 40)), name).not.toContain('gap')
    }
  })

  it('a resource that was permitted later', async () => {
    const record = await withGap({ kind: 'first-list', fromRevision: 1n, keyPrefixes: ['/registry/secrets/'] })
    expect(await kindsFor(record, 'changes', { resource: 'secrets', ...range(5, 10) })).toContain('gap')
    expect(await kindsFor(record, 'changes', { resource: 'secrets', ...range(25, 40) })).not.toContain('gap')
    expect(await kindsFor(record, 'changes', { resource: 'pods', ...range(5, 10) })).not.toContain('gap')
  })

  it('the gap of one resource, in the tree of all keys', async () => {
    const record = await withGap({ keyPrefixes: ['/registry/pods/'] })
    const tree = (at: string, prefix = '/registry/') => kindsFor(record, 'keys', { prefix, delimiter: '/', at })
    expect(await tree('10')).toContain('gap')
    expect([...(await tree('30')), ...(await tree('10', '/registry/configmaps/'))]).not.toContain('gap')
  })

  it('a key that retention has removed entirely', async () => {
    const record = await testDatabase()
    const key = '/registry/configmaps/shop/gone'
    await record.append([
      at(1, menu),
      at(2, key),
      at(3, key, { op: 'delete', value: null, version: 0n }),
      at(60, `${menu}-2`),
    ])
    await prune(record, { configuration: ms(30) })
    expect(await kindsFor(record, 'changes', { key, ...range(2, 10) })).toContain('expired')
    expect(await kindsFor(record, 'changes', { key: menu, ...range(2, 10) })).not.toContain('expired')
  })

  it('an outage of the audit log, for a filter by author', async () => {
    const record = await testDatabase()
    await record.append([at(1, menu), edit(30), edit(60)])
    setStart(record, startMs)
    const store = await openAuditStore({ databaseUrl: record.databaseUrl, clock: systemClock })
    const minutes = [1, 2, 3, 4, 5, 55, 56, 57, 58, 59, 60]
    await store.append(
      record.cluster,
      minutes.map((minute) => configMapRequest({ user: 'bot', verb: 'patch', atMs: ms(minute) })),
    )
    await store.close()
    expect(await kindsFor(record, 'changes', { author: 'alice', ...range(2, 59) })).toContain('gap')
    expect(await kindsFor(record, 'changes', { author: 'alice', ...range(56, 59) })).not.toContain('gap')
  })

  it('a time without metrics, in the incidents', async () => {
    const record = await testDatabase()
    const { writer, cluster } = record
    await record.append([at(1, menu), edit(60)])
    setStart(record, startMs)
    const observed = { fromMs: ms(0), toMs: ms(60) }
    await writer.importMemberStates(cluster, observed, [
      { memberId: 'a', name: 'm0', state: 'leader', term: 2n, ...observed },
    ])
    const textOf = async (query) => caveatsText(await request(record, 'incidents', query), 'gap', 'scope')
    expect(await textOf(range(5, 55))).toMatch(/^No metrics/)

    const histogram = { bounds: [0.01, Infinity], counts: [9, 9], sum: 0.05 }
    const labels = { member: 'm0', member_id: 'a' }
    const sample = {
      metric: 'etcd_disk_wal_fsync_duration_seconds',
      labels,
      kind: 'histogram',
      value: 9,
      spanMs: 30_000,
      histogram,
    }
    const minutes = Array.from({ length: 120 }, (_, at) => at / 2).filter((minute) => minute < 20 || minute > 40)
    await writer.importSamples(
      cluster,
      minutes.map((minute) => ({ atMs: ms(minute), samples: [sample] })),
    )
    await writer.finishMetricImport(cluster, observed)
    expect(await textOf(range(5, 55))).toMatch(/^No metrics .* 09:2\d:00 UTC and .* 09:40:00 UTC\.$/)
    expect(await textOf(range(42, 55))).toBe('')
  })

  it('a time without observed members, also if the range has only a few seconds of it', async () => {
    const record = await testDatabase()
    await record.append([at(1, menu), edit(60)])
    setStart(record, startMs)
    const member = { memberId: 'a', name: 'm0', state: 'leader', term: 2n }
    const seen = [
      [0, 20],
      [20.5, 40],
      [40.1, 60],
    ].map(([from, to]) => ({ ...member, fromMs: ms(from), toMs: ms(to) }))
    await record.writer.importMemberStates(record.cluster, { fromMs: ms(0), toMs: ms(60) }, seen)
    expect(await kindsFor(record, 'leaderChanges', range(20.1, 20.2))).toContain('gap')
    expect(await kindsFor(record, 'leaderChanges', range(21, 59))).not.toContain('gap')
  })

  it('a deletion in a gap, and a time after the recording', async () => {
    const record = await testDatabase()
    const gone = { op: 'delete', value: null, version: 0n, origin: 'resync' }
    await record.append([at(1, menu), at(2, `${menu}-2`), at(9, `${menu}-2`, gone), edit(10)])
    await expect(request(record, 'value', { key: `${menu}-2` })).rejects.toThrow('deleted at or before revision 9')
    await expect(request(record, 'value', { key: menu, at: '2029-01-01' })).rejects.toMatchObject({
      code: 'NOT_COVERED',
    })
  })

  it('the workloads before a restore or a change of scope', async () => {
    const record = await testDatabase()
    await record.append([at(1, menu)])
    const scope = { include: [], exclude: ['/app/'], namespaces: [], excludeNamespaces: [] }
    await record.writer.changeScope(record.cluster, record.ownership, { scope, reason: 'scope', atMs: ms(20) })
    await record.append([edit(21), edit(60)])
    expect(await kindsFor(record, 'workloadLanes', range(5, 55))).toContain('gap')
    expect(await kindsFor(record, 'workloadLanes', range(25, 55))).not.toContain('gap')
  })

  it('but not a scope that has all namespaces of a limited viewer', async () => {
    const record = await testDatabase()
    const scope = { include: [], exclude: [], namespaces: ['shop', 'bank'], excludeNamespaces: [] }
    await record.writer.changeScope(record.cluster, record.ownership, { scope, reason: 'scope', atMs: ms(0) })
    await record.append([at(1, menu)])
    const kindsWithin = (...namespaces: string[]) =>
      kindsFor({ reader: limitedReader(record.reader, { role: 'viewer', clusters: null, namespaces }) }, 'changes', {})
    expect(await kindsWithin('shop')).not.toContain('scope')
    expect(await kindsWithin('shop', 'other')).toContain('scope')
  })
})

it('answers for a prefix within the scope, although its other spelling is outside', async () => {
  const record = await testDatabase()
  const scope = { include: ['/app/'], exclude: [], namespaces: [], excludeNamespaces: [] }
  await record.writer.changeScope(record.cluster, record.ownership, { scope, reason: 'scope', atMs: 0 })
  await record.append([change({ revision: 1n })])
  expect(await request(record, 'compare', { prefix: '/app/', from: '1' })).toMatchObject({ items: [] })
  await expect(request(record, 'value', { key: '/app/new' })).rejects.toMatchObject({ code: 'NOT_FOUND' })
  await expect(request(record, 'value', { key: '/other/new' })).rejects.toMatchObject({ code: 'NOT_COVERED' })
})

const handled = async ({ reader }, name: string, { cluster, ...query }) =>
  (await handlers[name]())(
    { reader, nowMs: farFutureMs, version: '' },
    { ...endpoints[name].query.parse(query), cluster },
  )

function setStart({ databaseUrl }, atMs: number) {
  const tables = openTables(databaseUrl)
  tables.exec(`UPDATE epoch SET started_ms = ${atMs}`)
  tables.close()
}
