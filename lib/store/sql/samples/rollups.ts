import { encodeHistogram } from '../../samples/histogram'
import { int } from '../engine/columns'
import type { Insert, Statements } from '../engine/statements'
import { addRow, type Bucket } from './buckets'
import { createSamplePages, pageSpanMs, unpackedRows } from './samplePages'

const dayMs = 24 * 60 * 60 * 1000

/** The resolutions of stored metrics: raw samples (level 0) and two rollups, named by bucket width in seconds. */
export const sampleLevels = [
  { level: 0, widthMs: 0, next: 60, keptMs: dayMs },
  { level: 60, widthMs: 60_000, next: 600, keptMs: 14 * dayMs },
  { level: 600, widthMs: 600_000, next: null, keptMs: 400 * dayMs },
] as const
export type SampleLevel = (typeof sampleLevels)[number]

/** A bucket is rolled up this long after its end, so that it includes the samples of slow scrapes. */
const settleMs = 15_000
/** Limits the buckets per transaction, so that ingestion does not wait long. */
const bucketsPerRun = 5
/** Limits the series per transaction, because these transactions block all clusters. */
const seriesPerBatch = { rolled: 300, packed: 8 } as const
/** Deletion is skipped if it ran this recently. It takes transactions for every cluster, and usually finds nothing. */
const dropEveryMs = 590_000

const aggregateColumns = ['min', 'max', 'sum', 'count', 'last', 'span_ms', 'histogram']
const rollupRows: Insert = {
  table: 'sample_rollup',
  columns: ['series_id', 'level', 't_ms', ...aggregateColumns],
  update: aggregateColumns.map((name) => `${name} = excluded.${name}`).join(),
}

export type SampleMaintenance = ReturnType<typeof createSampleMaintenance>

export const keptRawMark = (clusterId: number) => `kept-raw:${clusterId}`

export function createSampleMaintenance(statements: Statements, write: <T>(work: () => T) => T) {
  const mark = (name: string) => statements.select(int('value')).from('upkeep WHERE name = ?').get(name) ?? null
  // Advances a progress marker in the `upkeep` table. It never moves back, because another collector may be ahead.
  const moveMark = statements.run(
    'INSERT INTO upkeep (name, value) VALUES (?, ?) ON CONFLICT (name) DO UPDATE SET value = max(upkeep.value, excluded.value)',
  )
  const { clusterId: only } = statements.db
  const clusters = () => (only === null ? statements.select(int('id')).from('cluster').all() : [only])
  const seriesOf = (clusterId: number) =>
    statements.select(int('id')).from('series WHERE cluster_id = ?').all(clusterId)
  const keptRaw = (clusterId: number) => mark(keptRawMark(clusterId)) ?? -1
  const insert = statements.inserter(rollupRows)
  const pages = createSamplePages(statements)

  /** Runs `work` on all series in batches and sums its results. Stops and returns null if `work` returns null. */
  async function inBatches(size: number, work: (ids: readonly number[], clusterId: number) => number | null) {
    let sum = 0
    for (const clusterId of clusters()) {
      const ids = seriesOf(clusterId)
      for (let from = 0; from < ids.length; from += size) {
        const done = write(() => work(ids.slice(from, from + size), clusterId))
        if (done === null) return null
        sum += done
        await new Promise(setImmediate)
      }
    }
    return sum
  }

  async function rollUp(level: 60 | 600, readyMs: number): Promise<number> {
    const [name, widthMs] = [`rolled:${level}`, level * 1000]
    const ready = Math.floor(readyMs / widthMs) * widthMs
    // Skips imported samples. They are already rolled up, and small batches would take hours to cover them.
    const firstFrom = (fromMs: number) =>
      firstRow(level === 60 ? 0 : 60, widthMs, (clusterId) => Math.max(fromMs, keptRaw(clusterId) + 1))
    for (let sum = 0; ; ) {
      const marked = mark(name)
      const start = marked ?? firstFrom(0)
      if (start === null || start >= ready) return sum
      const end = Math.min(ready, start + bucketsPerRun * widthMs)
      const written = await inBatches(seriesPerBatch.rolled, (ids) =>
        mark(name) === marked ? rollUpSeries(ids, level, start, end) : null,
      )
      if (written === null) return sum
      sum += written
      // Skips periods without samples. Otherwise, catching up after a month's pause would take hours.
      const next = written > 0 ? end : Math.min(ready, firstFrom(end) ?? ready)
      write(() => moveMark.run(name, next))
    }
  }

  /** Rolls up complete buckets, and returns their number. */
  function rollUpSeries(ids: readonly number[], level: 60 | 600, fromMs: number, toMs: number): number {
    let written = 0
    const found = pages.samplesOfEach(ids.map((id) => [id, level === 60 ? 0 : 60, fromMs, toMs]))
    for (const [at, id] of ids.entries()) {
      const buckets = new Map<number, Bucket>()
      for (const row of found[at] ?? []) addRow(buckets, row, level * 1000)
      for (const [tMs, { min, max, sum, count, last, spanMs, histogram }] of buckets) {
        insert([id, level, tMs, min, max, sum, count, last, spanMs, histogram && encodeHistogram(histogram)])
        written++
      }
    }
    return written
  }

  /** The time of the level's first unpacked row, rounded down to a multiple of `widthMs`. */
  function firstRow(level: number, widthMs: number, fromMsOf: (clusterId: number) => number): number | null {
    const first = `min((SELECT t_ms FROM ${unpackedRows(level)} series_id = s.id AND t_ms >= ? ORDER BY t_ms LIMIT 1))`
    const select = statements.select(int.orNull(first)).from('series AS s WHERE s.cluster_id = ?')
    const firsts = clusters().flatMap((id) => select.get(fromMsOf(id), id) ?? [])
    return firsts.length === 0 ? null : Math.floor(Math.min(...firsts) / widthMs) * widthMs
  }

  async function drop({ level, keptMs, next }: SampleLevel, nowMs: number): Promise<number> {
    // Samples are deleted only after they have been rolled up to the next level.
    const rolledMs = next === null ? nowMs : mark(`rolled:${next}`)
    if (rolledMs === null) return 0
    const [name, before] = [`dropped:${level}`, Math.min(nowMs - keptMs, rolledMs)]
    if (Math.abs(before - (mark(name) ?? Number.NEGATIVE_INFINITY)) < dropEveryMs) return 0
    // Set the progress marker before deleting, so that readers switch to the next level first.
    // This does not use `moveMark`, because a clock correction must be able to lower the marker.
    write(() => statements.upsert('upkeep', 'name', 'value').run(name, before))
    const dropped = await inBatches(seriesPerBatch.rolled, (ids, clusterId) =>
      pages.drop(ids, level, before, level === 0 ? keptRaw(clusterId) : -1),
    )
    return dropped ?? 0
  }

  /** Packs rows into one page per series and interval, once the interval is complete and rolled up. */
  async function pack({ level }: SampleLevel): Promise<void> {
    const [name, spanMs] = [`packed:${level}`, pageSpanMs(level)]
    const rolledMs = mark(`rolled:${level === 0 ? 60 : 600}`)
    if (rolledMs === null) return
    for (;;) {
      const marked = mark(name)
      if (marked !== null && marked + spanMs > rolledMs) return
      const fromMs = firstRow(level, spanMs, () => marked ?? 0)
      if (fromMs === null || fromMs + spanMs > rolledMs) return
      const packed = await inBatches(seriesPerBatch.packed, (ids) =>
        mark(name) === marked ? ids.filter((id) => pages.pack(id, level, fromMs, fromMs + spanMs)).length : null,
      )
      if (packed === null) return
      write(() => moveMark.run(name, fromMs + spanMs))
    }
  }

  return {
    /** Rolls up, deletes and packs what is due, in its own short transactions. */
    async maintain(nowMs: number): Promise<{ rolledUp: number; dropped: number }> {
      // The coarse level is computed from the fine one, so it cannot be ahead of it.
      const rolledUp = (await rollUp(60, nowMs - settleMs)) + (await rollUp(600, mark('rolled:60') ?? 0))
      let dropped = 0
      for (const level of sampleLevels) dropped += await drop(level, nowMs)
      for (const level of sampleLevels) await pack(level)
      return { rolledUp, dropped }
    },
    /** Marks the cluster's raw samples up to `throughMs` as imported, so they never expire. Needs a transaction. */
    keepRaw: (clusterId: number, throughMs: number) => void moveMark.run(keptRawMark(clusterId), throughMs),
    /** Recomputes one cluster's rollups for an imported range, which `maintain` has already passed. */
    async rollUpCluster(clusterId: number, fromMs: number, toMs: number): Promise<void> {
      const all = seriesOf(clusterId)
      for (let from = 0; from < all.length; from += seriesPerBatch.packed) {
        const ids = all.slice(from, from + seriesPerBatch.packed)
        write(() => {
          for (const level of [60, 600] as const) {
            const widthMs = level * 1000
            const [start, end] = [Math.floor(fromMs / widthMs) * widthMs, Math.ceil(toMs / widthMs) * widthMs]
            if (rollUpSeries(ids, level, start, end) > 0) for (const id of ids) pages.pack(id, level, start, end)
          }
        })
        await new Promise(setImmediate)
      }
    },
  }
}
