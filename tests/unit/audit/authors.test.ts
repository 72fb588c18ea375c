// @module-tag slow

import { describe, expect, it, onTestFinished } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { ruleDependencies } from '@/lib/alerts/evaluation/dependencies'
import { auditSilentSeconds } from '@/lib/alerts/evaluation/states/auditSilence'
import { createAttributor } from '@/lib/audit/attribution/attributor'
import { compileAuthorFilter } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { author } from '@/lib/query/audit/author'
import { authors } from '@/lib/query/audit/authors'
import { changes } from '@/lib/query/changes/changes'
import { exportChanges } from '@/lib/query/evidence/exportChanges'
import { openAuditStore, openReader, upgradeDatabase } from '@/lib/store'
import { configMapRequest } from '../../support/history/auditEvents'
import { openTables } from '../../support/history/databaseTables'
import { unpackDatabase } from '../../support/history/releasedDatabase'
import { change, temporaryFolder, testDatabase } from '../store/testDatabase'

const startMs = 1_700_000_000_000
const [minuteMs, dayMs] = [60_000, 86_400_000]
const { signal } = new AbortController()
const argo = 'system:serviceaccount:argocd:controller'

/** A write to a ConfigMap of its own. Each of `users` sends a request for it. */
interface Write {
  name: string
  atMs: number
  users?: string[]
  actingAs?: string
  [field: string]: unknown
}

async function recording() {
  const database = await testDatabase()
  const { reader, cluster, writer } = database
  const store = await openAuditStore({ databaseUrl: database.databaseUrl, clock: systemClock })
  onTestFinished(() => store.close())
  let revision = 0n
  const scopeAt = (nowMs: number) => ({ reader, nowMs, version: 'test' })
  const requestsOf = ({ name, atMs, users = [], actingAs = '', op = 'update', manager = 'kubectl' }: Write) =>
    users.map((user) => ({
      ...configMapRequest({ user, name, verb: op === 'update' ? 'patch' : op, agent: manager ?? 'x', atMs: atMs - 15 }),
      actingAs,
    }))
  async function audit(writes: Write[], others = []) {
    await store.append(cluster, [...writes.flatMap(requestsOf), ...others])
    await createAttributor({ reader, store, cluster, signal }).run()
  }
  const append = (writes: Write[]) =>
    database.append(
      writes.map(({ users, actingAs, ...given }) =>
        change({
          revision: ++revision,
          key: Buffer.from(`/registry/configmaps/shop/${given.name}`),
          ...{ resource: 'configmaps', namespace: 'shop', op: 'update', manager: 'kubectl', version: 2n },
          ...{ summary: 'n 1 → 2', ...given },
        }),
      ),
    )
  async function exported(nowMs: number, query: object) {
    const { pieces } = await exportChanges(scopeAt(nowMs), { cluster: 'prod', format: 'ndjson', ...query })
    const lines = []
    for await (const piece of pieces) lines.push(JSON.parse(piece))
    return { header: lines[0], rows: lines.slice(1, -1), end: lines.at(-1) }
  }
  const listed = async (query: object) =>
    (await changes(scopeAt(startMs + dayMs), { cluster: 'prod', order: 'asc', limit: 100, ...query })).items.map(
      ({ name }) => name,
    )
  return { ...database, writer, store, scopeAt, append, audit, exported, listed }
}

const mixed: Write[] = [
  { name: 'by-ada', users: ['ada@example.com'] },
  { name: 'by-admin', users: ['system:admin'] },
  { name: 'by-argo', users: [argo] },
  { name: 'by-node', users: ['system:node:n1'], manager: 'kubelet' },
  { name: 'ada-as-argo', users: ['ada@example.com'], actingAs: argo },
  { name: 'proxy-for-ben', users: ['system:serviceaccount:access:proxy'], actingAs: 'CN=ben,O=ops' },
  { name: 'ada-or-argo', users: ['ada@example.com', argo] },
  { name: 'ada-status', users: ['ada@example.com'], significance: 'status' },
  { name: 'unknown-kubectl' },
  { name: 'unknown-operator', manager: 'operator' },
  { name: 'unknown-deletion', op: 'delete', manager: null, value: null },
  { name: 'unknown-status', manager: 'kubelet', significance: 'status' },
].map((write, at) => ({ ...write, atMs: startMs + at * 2_000 }))

describe('the filter by author', () => {
  const unknown = ['unknown-kubectl', 'unknown-operator', 'unknown-deletion']
  it.each([
    [
      { people: 'true' },
      ['by-ada', 'by-admin', 'ada-as-argo', 'proxy-for-ben', 'ada-or-argo', 'ada-status', ...unknown],
    ],
    [
      { author: ['ADA@example.com', 'system:admin'] },
      ['by-ada', 'by-admin', 'ada-as-argo', 'ada-or-argo', 'ada-status'],
    ],
    [{ author: ['argocd/controller'] }, ['by-argo', 'ada-as-argo', 'ada-or-argo']],
    [{ author: ['CN=ben%2CO=ops'] }, ['proxy-for-ben']],
    [{ author: ['ada'] }, []],
    [
      { author: ['-system:*', '-kube*'] },
      ['by-ada', 'ada-or-argo', 'ada-status', 'unknown-operator', 'unknown-deletion'],
    ],
    [
      { author: ['-*@example.com', '-operator'], people: 'true' },
      ['by-admin', 'proxy-for-ben', unknown[0], unknown[2]],
    ],
  ])('selects the same changes in a list and in an export: %j', async (query, names) => {
    const { append, audit, listed, exported } = await recording()
    await append(mixed)
    await audit(mixed)
    expect(await listed(query)).toEqual(names)
    const { rows, end } = await exported(startMs + dayMs, query)
    expect(rows.map(({ name }) => name)).toEqual(names)
    expect(end.excluded.reduce((sum, one) => sum + one.changes, rows.length)).toBe(mixed.length)
    // A search counts the excluded changes one by one. This one matches every key.
    const searched = await exported(startMs + dayMs, { ...query, q: 'configmaps' })
    expect(new Set(end.excluded)).toEqual(new Set(searched.end.excluded))
  })

  it('counts excluded changes across statements, and only in the namespaces of the caller', async () => {
    const { append, reader, cluster } = await recording()
    const write = (revision: bigint, namespace: string) => ({
      name: `n${revision}`,
      atMs: startMs,
      revision,
      namespace,
    })
    await append([write(1n, 'shop'), write(2n, 'shop'), write(3n, 'payroll'), write(20_001n, 'shop')])
    const by = { names: ['-kubectl'], people: false, audited: [], firstReads: [] }
    const countsFor = (namespaces: string[] | null, filter = {}) =>
      limitedReader(reader, { role: 'viewer', clusters: null, namespaces }).countChanges(
        cluster,
        { by, ...filter },
        { by: ['author', 'manager'], isLeftOut: true },
      )
    expect(await countsFor(null)).toMatchObject([{ author: [], manager: 'kubectl', changes: 4 }])
    expect(await countsFor(['shop'])).toMatchObject([{ author: [], manager: 'kubectl', changes: 3 }])
    expect(await countsFor(['shop'], { namespaces: ['payroll'] })).toEqual([])
  })

  it('ignores the case of a name beyond ASCII', async () => {
    const { append, audit, listed } = await recording()
    const writes = ['Örjan', 'Мария'].map((user, at) => ({ name: `n${at}`, users: [user], atMs: startMs + at * 2_000 }))
    await append(writes)
    await audit(writes)
    expect(await listed({ user: 'öRJAN' })).toEqual(['n0'])
    expect(await listed({ q: 'мАРИЯ' })).toEqual(['n1'])
  })

  it('uses field managers without an audit log, and says so in an export', async () => {
    const { append, listed, exported } = await recording()
    await append(mixed.slice(-4))
    expect(await listed({ people: 'true' })).toEqual(['unknown-kubectl', 'unknown-deletion'])
    const { header, rows } = await exported(startMs + dayMs, { people: 'true' })
    expect(rows.map(({ name }) => name)).toEqual(['unknown-kubectl', 'unknown-deletion'])
    expect(header.warnings).toContain('The filter by author used field managers, which a client chooses itself.')
    expect(header.warnings).toContainEqual(expect.stringContaining("can leave out a person's deletion of a Pod"))
  })

  it('takes a Lease without an audit event for the work of its field manager', async () => {
    const { append, audit, listed } = await recording()
    const writes = [
      { name: 'before', users: [argo] },
      { name: 'election', resource: 'leases', manager: 'kube-scheduler' },
      { name: 'taken', resource: 'leases', manager: 'kubectl-edit' },
      { name: 'disguised', resource: 'configmaps', manager: 'kube-scheduler' },
      { name: 'after', users: [argo] },
    ].map((one, at) => ({ ...one, atMs: startMs + at * 2_000 }))
    await append(writes)
    await audit(writes)
    expect(await listed({ people: 'true' })).toEqual(['taken', 'disguised'])
    const { keeps } = compileAuthorFilter({
      names: [],
      people: true,
      audited: [{ fromMs: 0, toMs: Infinity }],
      firstReads: [],
    })
    expect(writes.slice(1, 4).map((one) => keeps({ ...one, origin: 'watch', significance: 'spec' }))).toEqual([
      false,
      true,
      true,
    ])
  })

  it('suggests authors with their counts', async () => {
    const { append, audit, scopeAt } = await recording()
    await append(mixed)
    await audit(mixed)
    const { items, truncated } = await authors(scopeAt(startMs + dayMs), { cluster: 'prod' })
    expect(items.slice(0, 2)).toEqual([
      { name: 'ada@example.com', source: 'user', isPerson: true, changes: 4 },
      { name: argo, source: 'user', isPerson: false, changes: 3 },
    ])
    expect(items).toContainEqual({ name: 'operator', source: 'manager', isPerson: false, changes: 1 })
    expect(truncated).toBe(false)
  })

  it('matches a pattern with many wildcards', () => {
    const keeps = (pattern: string, user: string) =>
      compileAuthorFilter({ names: [pattern], people: false, automation: [], audited: [], firstReads: [] }).keepsUser({
        user,
        actingAs: null,
      })
    expect(keeps(`${'*a'.repeat(90)}*b`, 'a'.repeat(5_000))).toBe(false)
    expect([keeps('ci-*-bot', 'ci-x-bot'), keeps('ci-*-bot', 'ci-bot'), keeps('a.c', 'abc')]).toEqual([
      true,
      false,
      false,
    ])
  })
})

describe('a rule about people', () => {
  async function watching() {
    const found = await recording()
    const first = { name: 'first', users: [argo], atMs: startMs - 10 * minuteMs }
    await found.append([first])
    await found.audit([first])
    const measure = { op: 'changes', where: { people: true }, by: ['name', 'revision'], windowMs: 20_000 } as const
    const view = openClusterView(found.reader, found.cluster)
    view.setDependencies([ruleDependencies([measure])])
    const seriesAt = async (ms: number) =>
      (await view.at(startMs + ms)).changes(measure.where, measure.by, measure.windowMs)
    return { ...found, seriesAt }
  }

  it('waits for a late author, even if that takes longer than its window', async () => {
    const { append, audit, seriesAt } = await watching()
    const writes = mixed.slice(0, 3)
    await append(writes)
    expect(await seriesAt(10_000)).toEqual([])
    await audit(writes)
    expect((await seriesAt(30_000)).map(({ details }) => details.author)).toEqual(['ada@example.com', 'system:admin'])
    expect(await seriesAt(51_000)).toEqual([])
  })

  it('counts all changes in one series while the audit log is stopped', async () => {
    const { append, seriesAt } = await watching()
    await append(Array.from({ length: 50 }, (_, at) => ({ name: `n${at}`, manager: 'argocd', atMs: startMs + at })))
    expect([await seriesAt(1_000), await seriesAt(89_000)]).toEqual([[], []])
    expect(await seriesAt(91_000)).toMatchObject([{ labels: { author: 'unknown' }, value: 50 }])
  })
})

describe('the state of a stopped audit log', () => {
  const covered = [0, 1, 2].map((at) => ({ name: `c${at}`, users: [argo], atMs: startMs + at * 1_000 }))
  const later = (given: object) => [3, 4, 5].map((at) => ({ name: `l${at}`, atMs: startMs + at * minuteMs, ...given }))
  it.each([
    ['covered writes go on', later({}), 11 * minuteMs, true],
    ['nothing is written', [], 11 * minuteMs, false],
    ['only Leases are written, which the log never covered', later({ resource: 'leases' }), 11 * minuteMs, false],
    ['the log has been off for a day', later({}), dayMs + minuteMs, false],
  ])('reports the silence only if it matters: %s', async (_, writes, afterMs, isReported) => {
    const { append, audit, reader, cluster } = await recording()
    await append([...covered, ...writes])
    await audit(covered)
    const nowMs = startMs + afterMs
    const read = await auditSilentSeconds.read(reader, cluster, { fromMs: nowMs, toMs: nowMs, windowMs: 0 })
    expect(read({ nowMs })[0].value > 600).toBe(isReported)
  })
})

describe('authors after their requests have expired', () => {
  const lostDay = 200
  const nowMs = startMs + 400 * dayMs

  /** Ada edits once a day. The log also has an event every four minutes around the day that it lost. */
  async function fourHundredDays() {
    const found = await recording()
    const writes = Array.from({ length: 400 }, (_, day) => ({
      name: `day-${day}`,
      users: day === lostDay ? [] : ['ada'],
      atMs: startMs + day * dayMs + dayMs / 2,
    }))
    const readsOn = (day: number) =>
      Array.from({ length: 361 }, (_, at) =>
        configMapRequest({ user: argo, verb: 'get', atMs: startMs + day * dayMs + at * 4 * minuteMs }),
      )
    await found.append(writes)
    await found.audit(writes, [...readsOn(lostDay - 1), ...readsOn(lostDay + 1)])
    return found
  }
  const coverageWarnings = ({ warnings }) => warnings.filter((text) => text.startsWith('The audit log'))

  it('names the author of day 1 after 400 days, and reports the lost day', async () => {
    const { store, cluster, exported, scopeAt } = await fourHundredDays()
    expect(await store.drop(cluster, nowMs - 90 * dayMs)).toBeGreaterThan(300)
    const { header, rows } = await exported(nowMs, { user: 'ada' })
    expect(rows).toHaveLength(399)
    expect(rows[0]).toMatchObject({ name: 'day-0', by: { user: 'ada', tool: 'kubectl v1', certainty: 'likely' } })
    const [from, to] = [lostDay, lostDay + 1].map((day) => new Date(startMs + day * dayMs).toISOString().slice(0, 19))
    expect(coverageWarnings(header)).toEqual([expect.stringMatching(`does not cover ${from}.* to ${to}`)])
    const authorOn = (day: number) => author(scopeAt(nowMs), { cluster: 'prod', revision: String(day + 1) })
    expect(await authorOn(0)).toMatchObject({ request: null, by: { user: 'ada' }, covered: true })
    expect(await authorOn(lostDay)).toMatchObject({ request: null, by: undefined, covered: false })
  })

  it('removes the names after the time that is set, and says so', async () => {
    const { store, cluster, exported, path } = await fourHundredDays()
    await store.drop(cluster, nowMs - 90 * dayMs, nowMs - 90 * dayMs)
    const { header, rows } = await exported(nowMs, { author: ['ada'] })
    expect(rows).toHaveLength(90)
    const [from, to] = [0.5, 310.5].map((day) => new Date(startMs + day * dayMs).toISOString().slice(0, 16))
    expect(coverageWarnings(header)).toEqual([expect.stringMatching(`does not cover ${from}.* to ${to}`)])
    await store.drop(cluster, nowMs, nowMs)
    const tables = openTables(path)
    onTestFinished(tables.close)
    expect(tables.rows(`SELECT id FROM audit_word WHERE text LIKE '%\tada\t%'`)).toEqual([])
  })

  it.each(['6', '10'])('keeps the authors in a database of format %s', async (format) => {
    const { databaseUrl } = unpackDatabase(format, temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl })
    const store = await openAuditStore({ databaseUrl, clock: systemClock })
    onTestFinished(async () => void (await Promise.all([reader.close(), store.close()])))
    const [cluster] = await reader.clusters()
    const rows = await reader.changes(cluster, {}, { order: 'asc', limit: 5_000, after: null })
    const fromRequests = (await reader.authorsOf(cluster, rows)).map(({ request, alternatives }) =>
      [request, ...alternatives].map(({ user, actingAs, agent }) => ({ user, actingAs, agent })),
    )
    const fromNames = async () => (await reader.authorNames(cluster, rows)).map(({ candidates }) => candidates)
    expect(fromRequests.length).toBeGreaterThan(100)
    expect(await fromNames()).toEqual(fromRequests)
    await store.drop(cluster, 4e12)
    expect(await reader.auditSpan(cluster)).toBeNull()
    expect(await fromNames()).toEqual(fromRequests)
  })
})
