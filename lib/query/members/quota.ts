import type { Cluster } from '../../contract'
import type { ClusterRow, StoreReader } from '../../store/store'
import { timeOf } from '../common/instant'
import { prefixOfKey } from '../common/prefixOfKey'

/** Forecasts when the database reaches its quota with a linear fit of recent sizes, and finds the busiest prefix. */

const hourMs = 3_600_000
const fitWindowMs = 4 * hourMs
const fitStepMs = 5 * 60_000
/** A fit over less history is not meaningful. */
const fitMinimumMs = 20 * 60_000
const fitMinimumPoints = 5
/** Forecasts beyond this horizon are discarded. */
const horizonMs = 365 * 24 * hourMs
/** The number of recent changes that are sampled to find the busiest prefix. */
const sampledChanges = 500
const cacheTtlMs = 30_000

type Forecast = Omit<Cluster['quota'], 'reclaimableBytes'>

interface CacheEntry {
  readonly atMs: number
  readonly forecast: Promise<Forecast>
}
/** Every open tab requests the cluster list each second, but the forecast changes only over minutes. */
const cache = new WeakMap<StoreReader, Map<string, CacheEntry>>()

export function quotaForecast(
  reader: StoreReader,
  row: ClusterRow,
  quotaBytes: number | null,
  nowMs: number,
): Promise<Forecast> {
  const readerCache = cache.get(reader) ?? new Map<string, CacheEntry>()
  cache.set(reader, readerCache)
  const id = `${row.id} ${quotaBytes}`
  const entry = readerCache.get(id)
  if (entry && Math.abs(nowMs - entry.atMs) < cacheTtlMs) return entry.forecast
  const forecast = computeForecast(reader, row, quotaBytes, nowMs)
  readerCache.set(id, { atMs: nowMs, forecast })
  forecast.catch(() => readerCache.delete(id))
  return forecast
}

async function computeForecast(
  reader: StoreReader,
  row: ClusterRow,
  quotaBytes: number | null,
  nowMs: number,
): Promise<Forecast> {
  const toMs = Math.ceil(nowMs / fitStepMs) * fitStepMs
  const series = await reader.series(row, {
    metric: 'etcd_mvcc_db_total_size_in_bytes',
    fromMs: toMs - fitWindowMs,
    toMs,
    stepMs: fitStepMs,
    agg: 'last',
  })
  const growth = growthOf(sinceLastShrink(largestPerBucket(series.map((s) => s.points))))
  return {
    growthBytesPerDay: growth && growth.bytesPerMs * 24 * hourMs,
    fullAt: growth && quotaBytes ? fullAt(growth, quotaBytes, nowMs) : null,
    mainPrefix: await mainPrefix(reader, row),
  }
}

type Points = readonly (readonly [number, number])[]

/** The member with the largest file reaches the quota first. */
function largestPerBucket(series: readonly Points[]): [number, number][] {
  const largest = new Map<number, number>()
  for (const [t, value] of series.flat()) largest.set(t, Math.max(largest.get(t) ?? 0, value))
  return [...largest].sort((a, b) => a[0] - b[0])
}

/** Drops the points before the file last shrank, as it does after a defragmentation or a cluster replacement. */
export function sinceLastShrink(points: Points): Points {
  const shrinkIndex = points.findLastIndex(([, value], i) => value < (points[i - 1]?.[1] ?? 0) * shrinkRatio)
  return shrinkIndex === -1 ? points : points.slice(shrinkIndex)
}
const shrinkRatio = 0.95

export interface Growth {
  readonly bytesPerMs: number
  /** The fitted size at `lastMs`. */
  readonly lastBytes: number
  readonly lastMs: number
}

/** The file grows in steps, so growth has stopped only if there was no step for much longer than usual. */
function hasStopped(points: Points, bytesPerMs: number): boolean {
  const lastMs = points.at(-1)?.[0] ?? 0
  const rise = points.findLastIndex(([, value], i) => i > 0 && value > (points[i - 1]?.[1] ?? 0))
  const [riseMs = lastMs, after = 0] = points[rise] ?? []
  const stepMs = (after - (points[rise - 1]?.[1] ?? after)) / bytesPerMs
  return lastMs - riseMs > Math.max(stoppedAfterMs, stoppedAfterSteps * stepMs)
}
const stoppedAfterMs = 15 * 60_000
const stoppedAfterSteps = 3

/** Fits a line by least squares. Returns null if the points cover too little time. */
export function growthOf(points: Points): Growth | null {
  const first = points[0]
  const last = points.at(-1)
  if (!first || !last || points.length < fitMinimumPoints || last[0] - first[0] < fitMinimumMs) return null
  const meanT = points.reduce((sum, p) => sum + (p[0] - first[0]), 0) / points.length
  const meanV = points.reduce((sum, p) => sum + p[1], 0) / points.length
  let covariance = 0
  let variance = 0
  for (const [t, value] of points) {
    const offset = t - first[0] - meanT
    covariance += offset * (value - meanV)
    variance += offset * offset
  }
  const bytesPerMs = covariance / variance
  if (bytesPerMs > 0 && hasStopped(points, bytesPerMs)) return { bytesPerMs: 0, lastBytes: last[1], lastMs: last[0] }
  return { bytesPerMs, lastBytes: meanV + bytesPerMs * (last[0] - first[0] - meanT), lastMs: last[0] }
}

export function fullAt(growth: Growth, quotaBytes: number, nowMs: number): string | null {
  if (growth.lastBytes >= quotaBytes) return timeOf(nowMs)
  if (growth.bytesPerMs <= 0) return null
  const atMs = growth.lastMs + (quotaBytes - growth.lastBytes) / growth.bytesPerMs
  return atMs - nowMs > horizonMs ? null : timeOf(Math.max(atMs, nowMs))
}

/** Returns the prefix with the most bytes among the newest changes. The cost does not depend on the history's size. */
export async function mainPrefix(reader: StoreReader, row: ClusterRow): Promise<string | null> {
  const newest = await reader.changes(row, {}, { order: 'desc', limit: sampledChanges, after: null })
  const bytes = new Map<string, number>()
  for (const change of newest) {
    const prefix = prefixOfKey(change.key)
    bytes.set(prefix, (bytes.get(prefix) ?? 0) + change.valueBytes + change.key.length)
  }
  return [...bytes].sort((a, b) => b[1] - a[1])[0]?.[0] ?? null
}
