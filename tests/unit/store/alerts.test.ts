import { describe, expect, it, onTestFinished } from 'vitest'
import type { AlertInput, AlertStore, Ownership } from '@/lib/store'
import { openAlertStore, openNotifyStore, openOperatorWriter } from '@/lib/store'
import { type TestDatabase, testDatabase } from './testDatabase'

const startMs = 1_800_000_000_000

async function fixture() {
  let nowMs = startMs
  const clock = { nowMs: () => nowMs, sleep: async () => {} }
  const record = await testDatabase(clock)
  const store = await openAlertStore({ databaseUrl: record.databaseUrl, clock })
  const operator = await openOperatorWriter({ databaseUrl: record.databaseUrl, clock })
  onTestFinished(() => store.close())
  onTestFinished(() => operator.close())
  const advance = (ms: number) => {
    nowMs += ms
  }
  return { clock, record, store, operator, advance }
}

const alertOf = (record: TestDatabase, given: Partial<AlertInput> = {}): AlertInput => ({
  id: 'f1-1',
  fingerprint: 'f1',
  ruleId: 'builtin-etcdNoLeader',
  rule: 'etcdNoLeader',
  cluster: record.cluster,
  severity: 'critical',
  phase: 'firing',
  activeMs: startMs,
  startsMs: startMs + 60_000,
  endsMs: null,
  evaluatedMs: startMs + 60_000,
  value: 0,
  peak: 0,
  threshold: 0,
  comparison: '==',
  unit: 'ratio',
  labels: { member: 'a' },
  summary: 'a sees no leader',
  annotations: { summary: 'a sees no leader' },
  runbookUrl: null,
  groupKey: 'g',
  supersededBy: null,
  leaderChangeTerm: 2n ** 62n + 1n,
  state: { since: 1 },
  ...given,
})

async function acquireLease(store: AlertStore): Promise<Ownership> {
  const ownership = await store.acquireAlerts('one', 10_000)
  if (ownership === null) throw new Error('the free lease was refused')
  return ownership
}

const transition = (kind: 'pending' | 'firing' | 'resolved' | 'cancelled', atMs: number, alertId = 'f1-1') => ({
  alertId,
  kind,
  atMs,
  value: 0,
  summary: `${kind} now`,
})
const outcome = (alerts: AlertInput[], steps: ReturnType<typeof transition>[] = []) => ({
  alerts,
  steps,
  faults: null,
})

describe('stored alerts', () => {
  it('round-trips an alert with its int64 fields and state, and notifies readers', async () => {
    const { record, store } = await fixture()
    const ownership = await acquireLease(store)
    await store.writeEvaluation(ownership, outcome([alertOf(record)], [transition('firing', startMs + 60_000)]))
    const { state, ...rest } = alertOf(record)
    expect(await record.reader.alerts({}, { limit: 10, after: null })).toEqual([{ ...rest, acknowledged: null }])
    expect(await store.openAlerts()).toEqual([{ ...rest, state }])
    expect((await record.reader.changeCounters()).map((pulse) => pulse.topic)).toContain('alerts')
    await store.reportEngine(ownership, { evaluatedMs: startMs + 60_000, error: null })
    expect(await record.reader.alertEngine()).toMatchObject({ owner: 'one', evaluatedMs: startMs + 60_000 })
  })

  it('updates an alert that is written twice instead of duplicating it', async () => {
    const { record, store } = await fixture()
    const ownership = await acquireLease(store)
    await store.writeEvaluation(ownership, outcome([alertOf(record)]))
    await store.writeEvaluation(ownership, outcome([alertOf(record, { phase: 'resolved', endsMs: startMs + 90_000 })]))
    expect(await record.reader.alerts({}, { limit: 10, after: null })).toMatchObject([{ phase: 'resolved' }])
    expect(await store.openAlerts()).toEqual([])
  })

  it('pages newest first without skipping alerts that have the same start time', async () => {
    const { record, store } = await fixture()
    const ownership = await acquireLease(store)
    const all = ['a', 'b', 'c', 'd'].map((id) => alertOf(record, { id, fingerprint: id }))
    await store.writeEvaluation(ownership, outcome([...all, alertOf(record, { id: 'old', activeMs: startMs - 1 })]))
    const first = await record.reader.alerts({}, { limit: 3, after: null })
    const last = first.at(-1)
    const second = await record.reader.alerts({}, { limit: 3, after: last ?? null })
    expect([...first, ...second].map((alert) => alert.id)).toEqual(['d', 'c', 'b', 'a', 'old'])
  })

  it.each([
    [{ phases: ['firing'] as const }, ['f1-1']],
    [{ phases: ['pending', 'resolved'] as const }, ['f2-1']],
    [{ severity: 'warning' as const }, ['f2-1']],
    [{ rule: 'etcdNoLeader' }, ['f2-1', 'f1-1']],
    [{ rule: 'other' }, []],
    [{ clusterId: 999 }, []],
  ])('filters by %j', async (filter, ids) => {
    const { record, store } = await fixture()
    const ownership = await acquireLease(store)
    const second = alertOf(record, { id: 'f2-1', phase: 'pending', severity: 'warning', startsMs: null })
    await store.writeEvaluation(ownership, outcome([alertOf(record), second]))
    const found = await record.reader.alerts(filter, { limit: 10, after: null })
    expect(found.map((alert) => alert.id)).toEqual(ids)
  })
})

describe('alert transitions', () => {
  it('numbers transitions in order, so that a reader can resume from its last one', async () => {
    const { record, store } = await fixture()
    const ownership = await acquireLease(store)
    await store.writeEvaluation(
      ownership,
      outcome([alertOf(record)], [transition('pending', 1), transition('firing', 2)]),
    )
    const first = await record.reader.alertTransitionsAfter(0, 10)
    expect(first.map(({ kind, alert }) => [kind, alert.labels])).toEqual([
      ['pending', { member: 'a' }],
      ['firing', { member: 'a' }],
    ])
    const taken = first.at(-1)?.seq ?? 0
    await store.writeEvaluation(ownership, outcome([alertOf(record)], [transition('resolved', 3)]))
    expect((await record.reader.alertTransitionsAfter(taken, 10)).map(({ kind }) => kind)).toEqual(['resolved'])
  })

  it('never reuses a sequence number after old alerts are deleted', async () => {
    const { record, store } = await fixture()
    const ownership = await acquireLease(store)
    const over = alertOf(record, { phase: 'resolved', endsMs: 5 })
    await store.writeEvaluation(ownership, outcome([over], [transition('resolved', 5)]))
    const [last] = await record.reader.alertTransitionsAfter(0, 10)
    expect(await store.dropAlerts(ownership, { resolvedMs: 5, cancelledMs: 5 })).toBe(0)
    expect(await store.dropAlerts(ownership, { resolvedMs: 6, cancelledMs: 0 })).toBe(1)
    expect(await record.reader.alertHistory({}, { limit: 10, beforeSeq: null })).toEqual([])
    await store.writeEvaluation(ownership, outcome([alertOf(record)], [transition('firing', 9)]))
    expect((await record.reader.alertTransitionsAfter(0, 10))[0]?.seq).toBeGreaterThan(last?.seq ?? 0)
  })

  it('records each acknowledgement with its author and note, and shows the last one on the alert', async () => {
    const { record, store, operator, advance } = await fixture()
    await store.writeEvaluation(await acquireLease(store), outcome([alertOf(record)], [transition('firing', startMs)]))
    advance(1_000)
    expect(await operator.acknowledgeAlert('f1-1', { by: 'ada', note: 'on it' })).toBe(true)
    expect(await operator.acknowledgeAlert('f1-1', { by: 'bob', note: 'me now' })).toBe(true)
    expect(await operator.acknowledgeAlert('no such', { by: 'bob', note: '' })).toBe(false)
    expect(await record.reader.alert('f1-1')).toMatchObject({ acknowledged: { by: 'bob', atMs: startMs + 1_000 } })
    const history = await record.reader.alertHistory({ alertId: 'f1-1' }, { limit: 2, beforeSeq: null })
    expect(history.map(({ kind, by, note }) => [kind, by, note])).toEqual([
      ['acknowledged', 'bob', 'me now'],
      ['acknowledged', 'ada', 'on it'],
    ])
    const older = await record.reader.alertHistory({}, { limit: 2, beforeSeq: history[1]?.seq ?? 0 })
    expect(older.map(({ kind }) => kind)).toEqual(['firing'])
  })
})

describe('the evaluation lease', () => {
  it('passes to another process when it expires or its owner is gone, and then rejects the old owner', async () => {
    const { record, store, advance } = await fixture()
    const old = await acquireLease(store)
    expect(await store.acquireAlerts('two', 10_000)).toBeNull()
    expect((await store.acquireAlerts('one', 10_000))?.token).toBe(old.token)
    // PostgreSQL uses its own clock, so the lease is expired with a negative TTL.
    await store.acquireAlerts('one', -1)
    advance(10_001)
    const next = await store.acquireAlerts('two', 10_000)
    expect(next?.token).toBeGreaterThan(old.token)
    await expect(store.writeEvaluation(old, outcome([alertOf(record)]))).rejects.toMatchObject({ code: 'NOT_OWNER' })
    await expect(store.replaceSettingsRules(old, [])).rejects.toMatchObject({ code: 'NOT_OWNER' })
    expect(await record.reader.alerts({}, { limit: 1, after: null })).toEqual([])
    await store.releaseAlerts(old)
    expect(await store.acquireAlerts('three', 10_000)).toBeNull()
    expect(await store.acquireAlerts('three', 10_000, (owner) => owner === 'two')).not.toBeNull()
  })
})

describe('stored rules', () => {
  const rule = { id: 'r1', name: 'Mine', source: 'database' as const, document: { name: 'Mine', thresholds: [1] } }

  it('increments the rules revision and notifies readers when a rule is saved or deleted', async () => {
    const { record, operator } = await fixture()
    const revision = async () => (await record.reader.alertEngine()).rulesRevision
    await operator.saveAlertRule(rule)
    await operator.saveAlertRule({ ...rule, document: { name: 'Mine', thresholds: [2] } })
    expect(await record.reader.alertRules()).toEqual([
      { ...rule, document: { name: 'Mine', thresholds: [2] }, updatedMs: startMs },
    ])
    expect(await revision()).toBe(2)
    expect(await operator.deleteAlertRule('r1')).toBe(true)
    expect(await operator.deleteAlertRule('r1')).toBe(false)
    expect(await revision()).toBe(3)
    expect((await record.reader.changeCounters()).map((pulse) => pulse.topic)).toContain('alerts')
  })

  it('rejects a duplicate name and reports the field', async () => {
    const { operator } = await fixture()
    await operator.saveAlertRule(rule)
    await expect(operator.saveAlertRule({ ...rule, id: 'r2' })).rejects.toMatchObject({
      code: 'BAD_REQUEST',
      subject: 'name',
    })
  })

  it('syncs the rules of the configuration file only when they change, and does not let users delete them', async () => {
    const { record, store, operator } = await fixture()
    const ownership = await acquireLease(store)
    const names = async () => (await record.reader.alertRules()).map(({ name }) => name)
    await operator.saveAlertRule(rule)
    await store.replaceSettingsRules(ownership, [
      { id: 'settings-B', name: 'B', document: {} },
      { id: 'settings-A', name: 'A', document: {} },
    ])
    expect(await names()).toEqual(['A', 'B', 'Mine'])
    const { rulesRevision } = await record.reader.alertEngine()
    await store.replaceSettingsRules(ownership, [
      { id: 'settings-A', name: 'A', document: {} },
      { id: 'settings-B', name: 'B', document: {} },
    ])
    expect((await record.reader.alertEngine()).rulesRevision).toBe(rulesRevision)
    expect(await operator.deleteAlertRule('settings-A')).toBe(false)
    await store.replaceSettingsRules(ownership, [{ id: 'settings-A', name: 'A', document: {} }])
    expect(await names()).toEqual(['A', 'Mine'])
  })

  it('keeps the error of a rule until the list of errors is replaced', async () => {
    const { record, store } = await fixture()
    const ownership = await acquireLease(store)
    const fault = { ruleId: 'r1', clusterId: record.cluster.id, error: 'No such metric.', sinceMs: 5 }
    await store.writeEvaluation(ownership, { ...outcome([]), faults: [fault] })
    await store.writeEvaluation(ownership, outcome([]))
    expect(await record.reader.ruleErrors()).toEqual([fault])
    await store.writeEvaluation(ownership, { ...outcome([]), faults: [] })
    expect(await record.reader.ruleErrors()).toEqual([])
  })
})

describe('the outbox', () => {
  it('divides a message, and remembers what was accepted for as long as its alert is open', async () => {
    const { clock, record, store } = await fixture()
    const outbox = await openNotifyStore({ databaseUrl: record.databaseUrl, clock })
    onTestFinished(() => outbox.close())
    const ownership = await acquireLease(store)
    await store.writeEvaluation(ownership, outcome([alertOf(record, { id: 'a' })]))
    const notifications = [
      { channelId: 'hook', groupKey: 'g', key: 'k', createdMs: 1, document: {}, alertIds: ['a', 'b'] },
    ]
    const plan = { fromCursor: 0, fromRevision: 0, cursor: 0, groups: [], removedGroups: [], notifications }
    await outbox.commitPlan({ ...plan, ownership })
    const [row] = await outbox.waiting('hook', 1)
    const part = (id: string, state: string) => ({ key: id, state, document: { id }, alertIds: [id] })
    const edits = [{ id: row.id, parts: [part('a', 'waiting'), part('b', 'held')] }]
    expect(await outbox.rewrite({ fromRevision: 1, atMs: 2, edits })).toBe(false)
    expect(await outbox.rewrite({ fromRevision: 0, atMs: 2, edits })).toBe(true)
    expect(await outbox.message(row.id)).toMatchObject({ key: 'a', document: { id: 'a' } })
    expect(await outbox.earlier(row)).toMatchObject([{ key: 'b', state: 'held', createdMs: 1 }])
    await outbox.recordSent(row, 3)
    // What is set aside must neither fill the outbox nor block its group.
    expect(await outbox.waitingGroups('hook')).toEqual({ groups: new Set(), notifications: 0 })
    const [held] = await outbox.setAside('hook')
    expect(await record.reader.notifiedOf(['a', 'b'])).toMatchObject([{ state: 'sent' }, { state: 'waiting' }])
    await outbox.recordSent(held, 4)
    await outbox.dropEnded({ notificationsMs: 5, repeatsMs: 5, silencesMs: 0 })
    expect([...(await outbox.acceptedOf('hook', ['a', 'b']))]).toEqual([['a', 3]])
  })

  it("returns each group's oldest and least attempted messages, and keeps those older than a sent one", async () => {
    const { clock, record, store } = await fixture()
    const outbox = await openNotifyStore({ databaseUrl: record.databaseUrl, clock })
    onTestFinished(() => outbox.close())
    const notifications = ['a1 a', 'a2 a', 'a3 a', 'b1 b', 'b2 b'].map((text) => {
      const [key = '', groupKey = ''] = text.split(' ')
      return { channelId: 'hook', groupKey, key, createdMs: startMs, document: {}, alertIds: [] }
    })
    const plan = { fromCursor: 0, fromRevision: 0, cursor: 0, groups: [], removedGroups: [], notifications }
    await outbox.commitPlan({ ...plan, ownership: await acquireLease(store) })
    const waiting = async () => (await outbox.waiting('hook', 10)).map(({ key }) => key)
    const fail = async (key: string) => {
      const row = (await outbox.waiting('hook', 10)).find((one) => one.key === key)
      const failure = { atMs: startMs, error: 'x', state: 'waiting', failures: 1, nextTryMs: null }
      if (row !== undefined) await outbox.recordFailure(row, failure)
    }
    expect(await waiting()).toEqual(['a1', 'b1'])
    await fail('a1')
    expect(await waiting()).toEqual(['a1', 'a2', 'b1'])
    await fail('a2')
    expect(await waiting()).toEqual(['a1', 'a3', 'b1'])
    const [, third] = await outbox.waiting('hook', 10)
    if (third !== undefined) await outbox.recordSent(third, startMs)
    expect(await waiting()).toEqual(['a1', 'b1'])
    expect(await record.reader.outboxCounts()).toEqual([
      { channelId: 'hook', waiting: 4, rejected: 0, retried: 2, failed: 0 },
    ])
  })
})
