// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { systemClock } from '@/lib/core/clock'
import { dayMs, hourMs, minuteMs } from '@/lib/core/time/lengths'
import { type ChangeInput, openPurger } from '@/lib/store'
import { seededRandom } from '../../../support/generators/seededRandom'
import { openTables } from '../../../support/history/databaseTables'
import { buildBlocks } from '../../../support/history/indexHistory'
import { prune } from '../../../support/history/prunedHistory'
import { bytes, change, testDatabase, text } from '../testDatabase'

const startMs = Date.UTC(2024, 0, 10)
const day = (days: number) => startMs + days * dayMs
const { signal } = new AbortController()
const coarseMs = 10 * minuteMs

function groupBy<T, K>(items: readonly T[], groupOf: (item: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>(items.map((item) => [groupOf(item), []]))
  for (const item of items) groups.get(groupOf(item)).push(item)
  return groups
}

/** A database, and a list of everything that was written to it. The expected counts come from that list. */
async function summed(seed = 1) {
  const record = await testDatabase()
  const { writer, cluster, ownership } = record
  const tables = openTables(record.path)
  onTestFinished(tables.close)
  const random = seededRandom(seed)
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]
  const written: (ChangeInput & { epoch: number })[] = []
  const descriptions = new Map<string, Pick<ChangeInput, 'resource' | 'namespace'>>()
  const live = new Set<string>()
  let epoch = 1
  let revision = 0n

  function next(atMs: number, more: Partial<ChangeInput> = {}): ChangeInput {
    // Some names are used all the time, and the others for a few hours. Both are deleted and created again.
    const id = Math.floor(random() * 8) + (random() < 0.5 ? 0 : 8 * Math.floor((atMs - startMs) / (5 * hourMs)))
    const key = more.key ? text(more.key) : `/keys/${id}`
    const isDelete = random() < 0.15 && live.delete(key)
    const op = isDelete ? 'delete' : live.has(key) ? 'update' : 'create'
    if (!isDelete) live.add(key)
    const { resource = [null, 'pods', 'events'][id % 3], namespace = [null, 'shop', 'data', 'web'][id % 4] } = {
      ...descriptions.get(key),
      ...more,
    }
    descriptions.set(key, { resource, namespace })
    // The odd revisions stay free for late changes.
    revision += 2n
    return change({
      ...{ revision, atMs, op, resource, namespace, key: bytes(key) },
      value: isDelete ? null : Buffer.alloc(1 + Math.floor(random() * 300), 'v'),
      manager: pick([null, 'helm', 'kubelet']),
      significance: pick(['spec', 'status', 'status', 'heartbeat', 'none']),
      ...more,
    })
  }
  async function append(changes: ChangeInput[]) {
    await record.append(changes)
    written.push(...changes.map((item) => ({ ...item, epoch })))
  }

  return {
    ...record,
    tables,
    random,
    pick,
    written,
    descriptions,
    next,
    append,
    /** A third of the writes are at the first or the last millisecond of an hour. */
    async writeBetween(fromMs: number, toMs: number) {
      const timesMs = Array.from({ length: Math.ceil(((toMs - fromMs) / hourMs) * 3) }, () => {
        const atMs = fromMs + Math.floor(random() * (toMs - fromMs))
        return random() < 0.33 ? Math.max(fromMs, Math.floor(atMs / hourMs) * hourMs - pick([0, 1])) : atMs
      })
      const changes = timesMs.sort((a, b) => a - b).map((atMs) => next(atMs))
      for (let at = 0; at < changes.length; at += 40) await append(changes.slice(at, at + 40))
    },
    async restore(atMs: number) {
      await writer.openEpoch(cluster, ownership, {
        etcdClusterId: `${epoch}`,
        kind: 'restored',
        reason: 'restored',
        atMs,
      })
      epoch++
      revision = 0n
      live.clear()
    },
    sum: (pause = async () => {}, stop = signal) => writer.takeCensus(cluster, ownership, pause, stop),
    periods: (widthMs: number) =>
      Number(tables.cell('SELECT count(DISTINCT end_ms) FROM period_sum WHERE width_ms = ?', widthMs)),
  }
}
type Summed = Awaited<ReturnType<typeof summed>>

/** Compares the store's counts with the list of writes. Totals before `countedFromMs` were removed by the cleanup. */
async function expectExactCounts(history: Summed, countedFromMs = 0) {
  const { reader, cluster, tables, written, descriptions, random, pick } = history
  const stored = new Set(
    tables.column(`SELECT epoch || ' ' || revision FROM change JOIN epoch ON epoch.id = change.epoch_id`),
  )
  const kept = written
    .filter(({ epoch, revision }) => stored.has(`${epoch} ${revision}`))
    .map((item) => ({ ...item, ...descriptions.get(text(item.key)) }))
  const totals = written.filter(({ atMs }) => atMs >= countedFromMs)
  const groups = (items: typeof written, by: string, fromMs: number, toMs: number) =>
    groupBy(
      items.filter(({ atMs }) => atMs >= fromMs && atMs < toMs),
      (item) => (by === 'key' ? text(item.key) : (item[by] ?? '')),
    )
  const bytesOf = (items: typeof written) => items.reduce((sum, { valueBytes }) => sum + valueBytes, 0)
  const byLabel = (a, b) => a.label.localeCompare(b.label)

  const someRange = () => [day(random() * 3), day(7 + random() * 6)].map((ms) => Math.floor(ms / coarseMs) * coarseMs)
  for (const [fromMs, toMs] of [[day(-1), day(20)], someRange()]) {
    for (const by of ['key', 'resource', 'namespace', 'manager', 'op', 'significance'] as const) {
      const expected = [...groups(by === 'key' ? kept : totals, by, fromMs, toMs)].map(([label, items]) => ({
        label,
        changes: items.length,
        bytes: bytesOf(items),
        meaningless: items.filter(({ significance }) => ['heartbeat', 'none'].includes(significance)).length,
      }))
      const top = (limit: number) => reader.topWriters(cluster, { by, fromMs, toMs, limit })
      expect((await top(10_000)).sort(byLabel)).toEqual(expected.sort(byLabel))
      const largest = expected.map((item) => item.bytes).sort((a, b) => b - a)
      expect((await top(3)).map((item) => item.bytes)).toEqual(largest.slice(0, 3))
      if (by === 'resource' || by === 'namespace') {
        const counts = await reader.countChanges(cluster, { fromMs, toMs: toMs - 1, origin: 'watch' }, { by: [by] })
        const labels = counts.flatMap((count) => Array(count.changes).fill(count[by] ?? ''))
        const keptLabels = [...groups(kept, by, fromMs, toMs)].flatMap(([label, items]) => items.map(() => label))
        expect(labels.sort()).toEqual(keptLabels.sort())
      }

      const stepMs = pick([0.5, 1, 5, 12, 24, 48]) * hourMs
      const metric = pick(['changes', 'bytes'] as const)
      const startOf = (ms: number) => Math.floor(ms / stepMs) * stepMs
      const amountOf = (items: typeof written) => (metric === 'bytes' ? bytesOf(items) : items.length)
      const pointsOf = (items: typeof written) =>
        [...groupBy(items, ({ atMs }) => startOf(atMs))]
          .map(([ms, some]) => [ms, amountOf(some)])
          .sort(([a], [b]) => a - b)
      const all = groups(by === 'key' ? kept : totals, by, fromMs, toMs)
      const { series, labels } = await reader.activity(cluster, { metric, by, fromMs, toMs, stepMs, top: 3 })
      const named = series.flatMap(({ label }) => label ?? [])
      const others = [...all].flatMap(([label, items]) => (named.includes(label) ? [] : items))
      expect(labels).toBe(all.size)
      expect(named.map((label) => amountOf(all.get(label)))).toEqual(
        [...all.values()]
          .map(amountOf)
          .sort((a, b) => b - a)
          .slice(0, 3),
      )
      expect(series.map(({ points }) => points)).toEqual(
        [...named.map((label) => all.get(label)), ...(others.length > 0 ? [others] : [])].map(pointsOf),
      )
    }
  }
}

it('counts exactly before, while and after periods are summed, whatever happens to them later', async () => {
  const history = await summed()
  const { writer, reader, cluster, ownership, databaseUrl, writeBetween, sum, periods, next, append } = history
  async function expectExactAroundSumming(countedFromMs?: number) {
    await expectExactCounts(history, countedFromMs)
    const head = await reader.chainHead(cluster)
    await sum()
    buildBlocks(history, 150n)
    expect(await reader.chainHead(cluster)).toEqual(head)
    await expectExactCounts(history, countedFromMs)
  }

  await writeBetween(day(0.3), day(3))
  await writeBetween(day(5.5), day(8.4))
  const stop = new AbortController()
  await sum(async () => stop.abort(), stop.signal)
  expect(periods(hourMs)).toBeGreaterThan(0)
  expect(periods(dayMs)).toBe(0)
  await expectExactAroundSumming()
  // Two days have no writes, and the last one is still open.
  expect(periods(dayMs)).toBe(6)

  // A backfill after an outage continues in the open hour.
  await writeBetween(history.written.at(-1).atMs, day(10.6))
  await expectExactAroundSumming()

  // A late change is not a write at its time, but it can move all changes of its key to another namespace.
  const moved = { resource: 'pods', namespace: 'moved' }
  const late = change({ revision: 41n, key: bytes('/keys/1'), atMs: day(0.5), ...moved })
  await writer.appendResync({ cluster, ownership, epoch: 1, changes: [late] })
  history.descriptions.set('/keys/1', moved)
  await expectExactAroundSumming()

  const purger = await openPurger({ databaseUrl, clock: systemClock })
  onTestFinished(purger.close)
  const replace = async (item) =>
    item.value === null || item.revision > 60n ? null : { value: null, fingerprint: null, summary: null }
  await purger.purge(cluster, { replace, apply: true, by: 'test', signal })
  await expectExactAroundSumming()

  const { removedChanges } = await prune(history, { heartbeats: day(7.3), events: day(6), status: day(1.7) })
  expect(removedChanges).toBeGreaterThan(40)
  await expectExactAroundSumming()

  // The first changes of a new epoch can be older than the last ones before it.
  await history.restore(day(10.6))
  await writeBetween(day(9.2), day(11.5))
  await expectExactAroundSumming()
  await history.restore(day(11.5))
  await writer.appendResync({ cluster, ownership, epoch: 3, changes: [next(day(10.1), { key: bytes('/read') })] })
  await writer.finishResync(cluster, 3, ownership, { through: 2n, gap: null })
  await append([next(day(10.2)), next(day(12))])
  await expectExactAroundSumming()

  await prune(history, { derived: day(1.5) })
  await expectExactAroundSumming(day(1.5))
  expect(Number(history.tables.cell('SELECT min(end_ms - width_ms) FROM period_sum'))).toBeGreaterThanOrEqual(day(1.5))
  expect((await reader.verify(cluster)).firstBad).toBeNull()
})

it('stores no sum that a new epoch has outdated while it was counted', async () => {
  const history = await summed(2)
  await history.writeBetween(day(0), day(8))
  let isRestored = false
  await history.sum(async () => {
    if (isRestored) return
    isRestored = true
    await history.restore(day(8))
    await history.writeBetween(day(5), day(5.5))
  })
  await history.writeBetween(day(5.5), day(9))
  await expectExactCounts(history)
})

it('reads sums and blocks instead of the changes, also after retention', async () => {
  const history = await summed(3)
  const { reader, cluster, tables, sum, periods } = history
  await history.writeBetween(day(0), day(6.5))
  await sum()
  await prune(history, { status: day(0.9) })
  expect(periods(dayMs)).toBe(6)
  buildBlocks(history)

  const range = { fromMs: day(0) + hourMs, toMs: day(6) + hourMs }
  const answers = () =>
    Promise.all([
      ...['key', 'manager'].map((by) =>
        reader.activity(cluster, { ...range, by, metric: 'bytes', stepMs: hourMs, top: 5 }),
      ),
      ...['key', 'op'].map((by) => reader.topWriters(cluster, { ...range, by, limit: 5 })),
    ])
  const before = await answers()
  tables.run('UPDATE change SET value_bytes = 0')
  tables.run('UPDATE activity SET bytes = 0')
  expect(await answers()).toEqual(before)
})

it('gives no sum to a viewer who is limited to namespaces', async () => {
  const { reader, cluster, writeBetween, sum } = await summed(4)
  await writeBetween(day(0), day(2))
  await sum()
  const limited = limitedReader(reader, { role: 'viewer', clusters: null, namespaces: ['shop'] })
  const query = { by: 'key', metric: 'changes', fromMs: day(0), toMs: day(1), stepMs: dayMs, top: 5, limit: 5 } as const
  for (const read of [limited.activity, limited.topWriters])
    await expect(read(cluster, query)).rejects.toMatchObject({ code: 'PERMISSION_DENIED' })
})

it('sums an hour in which the revision jumps, as after a restore, in a few steps', async () => {
  const history = await summed()
  const { next } = history
  await history.append([
    next(day(0)),
    next(day(0) + 1_000, { revision: 1_000_000_000n }),
    next(day(1), { revision: 1_000_000_002n }),
  ])
  const stop = new AbortController()
  let pauses = 0
  await history.sum(async () => void (++pauses > 20 && stop.abort()), stop.signal)
  expect(history.periods(dayMs)).toBe(1)
})

it('sums a long history in several runs, so that the first does not delay pruning', async () => {
  const history = await summed()
  await history.append(Array.from({ length: 121 }, (_, days) => history.next(day(days))))
  await history.sum()
  expect(history.periods(dayMs)).toBeLessThan(120)
  await history.sum()
  expect(history.periods(dayMs)).toBe(120)
})

it('keeps the sums if a key gets another resource', async () => {
  const history = await summed()
  const key = bytes('/reclassified')
  await history.append([history.next(day(0), { key, resource: 'pods', namespace: null })])
  await history.writeBetween(day(0) + 1, day(8))
  await history.append([history.next(day(8))])
  await history.sum()
  await history.append([history.next(day(8) + 1, { key, resource: 'events' })])
  expect(history.periods(dayMs)).toBe(8)
  await expectExactCounts(history)
})
