import type { Cluster, Member } from '../../contract'
import { limits } from '../../core/cluster/limits'
import { timeOrNull } from '../../core/time/instant'
import { dayMs, hourMs } from '../../core/time/lengths'
import type { ClusterRow, StoreReader } from '../../store/store'
import { cacheFor } from '../common/readerCache'
import { growingPrefix } from './growingPrefix'
import { sizeMetric } from './spaceGrowth'

/** Forecasts when the database reaches its quota with a linear fit of recent sizes. Pages and rules both use it. */

export const inUseMetric = 'etcd_mvcc_db_total_size_in_use_in_bytes'
/** This spans several compactions of Kubernetes, so it has the peak of the space in use. */
export const freeWindowMs = 15 * 60_000
export const fitWindowMs = 4 * hourMs
export const fitStepMs = 60_000
/** A fit over less history is not meaningful. */
const fitMinimumMs = 8 * 60_000
const fitMinimumPoints = 5
/** With less history than this, a forecast looks ahead at most `reachFactor` times the length of the history. */
const enoughHistoryMs = 3 * hourMs
const reachFactor = 24
/** Forecasts beyond this horizon are discarded. */
const horizonMs = 365 * dayMs
/** Finding the growing prefix reads every key, so it runs only if the quota is half used or fills within this time. */
const prefixWithinMs = 14 * dayMs

type Forecast = Omit<Cluster['quota'], 'reclaimableBytes'>
type Points = readonly (readonly [number, number])[]

/** Every open tab requests the cluster list each second, but the forecast changes only over minutes. */
const cachedForecast = cacheFor<Forecast>(30_000)
const cachedPrefix = cacheFor<string | null>(5 * 60_000)

const cachedLiveBytes = cacheFor<number>(15_000)

/** Returns the size of the live values, which no compaction frees. It reads every key. */
export function liveBytesOf(reader: StoreReader, row: ClusterRow, nowMs: number): Promise<number> {
  const { epoch = 1, storedRevision: to = 0n } = row.epochs.at(-1) ?? {}
  return cachedLiveBytes(reader, row, String(epoch), nowMs, async () => {
    const sizes = await reader.growth(row, { by: 'resource', epoch, from: to, to })
    return sizes.reduce((sum, { bytes }) => sum + bytes, 0)
  })
}

type MemberQuota = Pick<Member, 'id' | 'quotaBytes' | 'noQuota'>

/** Each file is compared with the quota of its own member. `quotaBytes` applies where that is unknown. */
export function quotaForecast(
  reader: StoreReader,
  row: ClusterRow,
  quotaBytes: number | null,
  nowMs: number,
  members: readonly MemberQuota[] = [],
): Promise<Forecast> {
  const quotaOf = (id: string | undefined) => {
    const member = members.find((one) => one.id === id)
    return member?.noQuota ? null : (member?.quotaBytes ?? quotaBytes)
  }
  const key = String([quotaBytes, ...members.map(({ id }) => quotaOf(id))])
  return cachedForecast(reader, row, key, nowMs, async () => {
    const { points, quota, bytesPerMs, fullAtMs } = await firstToFill(reader, row, quotaOf, nowMs)
    const share = quota ? (points.at(-1)?.[1] ?? 0) / quota : 0
    const isNear = share >= 0.5 || (fullAtMs !== null && fullAtMs - nowMs < prefixWithinMs)
    // The cache key changes with every 5% of the quota used, because another prefix may have caused the new growth.
    const prefix = () =>
      cachedPrefix(reader, row, String(Math.floor(share * 20)), nowMs, () => mainPrefix(reader, row, nowMs))
    return {
      growthBytesPerDay: bytesPerMs === null ? null : bytesPerMs * dayMs,
      fullAt: timeOrNull(fullAtMs),
      mainPrefix: isNear ? await prefix() : null,
    }
  })
}

function recentSeries(reader: StoreReader, row: ClusterRow, metric: string, windowMs: number, nowMs: number) {
  const toMs = Math.ceil(nowMs / fitStepMs) * fitStepMs
  return reader.series(row, { metric, fromMs: toMs - windowMs, toMs, stepMs: fitStepMs, agg: 'last' })
}

/** Returns the sizes of each member that still reports them, largest first. A fit across files would see false growth. */
async function recentFiles(reader: StoreReader, row: ClusterRow, nowMs: number) {
  const series = await recentSeries(reader, row, sizeMetric, fitWindowMs, nowMs)
  const newestMs = Math.max(...series.map(({ points }) => points.at(-1)?.[0] ?? 0))
  return series
    .filter(({ points }) => (points.at(-1)?.[0] ?? 0) >= newestMs - 2 * fitStepMs)
    .map(({ labels, points }) => ({
      series: JSON.stringify(labels),
      member: labels.member_id,
      points: sinceLastShrink(points),
    }))
    .sort((a, b) => (b.points.at(-1)?.[1] ?? 0) - (a.points.at(-1)?.[1] ?? 0))
}

/** Returns the forecast of the member that reaches the quota first, or else that of the largest one. */
async function firstToFill(
  reader: StoreReader,
  row: ClusterRow,
  quotaOf: (member: string | undefined) => number | null,
  nowMs: number,
) {
  const files = await recentFiles(reader, row, nowMs)
  const grows = files.some(({ member, points }) => forecastOf(points, quotaOf(member), nowMs).bytesPerMs)
  const used = grows ? await recentSeries(reader, row, inUseMetric, freeWindowMs, nowMs) : []
  const forecasts = files.map(({ series, member, points }) => {
    const inUse = used.find(({ labels }) => JSON.stringify(labels) === series)?.points
    return { points, quota: quotaOf(member), ...forecastOf(points, quotaOf(member), nowMs, inUse) }
  })
  const [first] = forecasts.toSorted((a, b) => (a.fullAtMs ?? Number.MAX_VALUE) - (b.fullAtMs ?? Number.MAX_VALUE))
  return first ?? { points: [], quota: null, bytesPerMs: null, fullAtMs: null }
}

/** Returns the prefix that grew the most in the period of the forecast. It must explain a tenth of the file's growth. */
export async function mainPrefix(reader: StoreReader, row: ClusterRow, nowMs: number): Promise<string | null> {
  const [{ points = [] } = {}] = await recentFiles(reader, row, nowMs)
  const [fromMs, before] = points[0] ?? [nowMs - fitWindowMs, 0]
  const after = points.at(-1)?.[1] ?? 0
  return growingPrefix(reader, row, { fromMs, nowMs, minBytes: Math.max(1, (after - before) / 10, after / 1000) })
}

/** Drops the points before the file last shrank, as it does after a defragmentation or a cluster replacement. */
export function sinceLastShrink(points: Points): Points {
  const shrinkIndex = points.findLastIndex(([, value], i) => value < (points[i - 1]?.[1] ?? 0) * limits.shrinkRatio)
  return shrinkIndex === -1 ? points : points.slice(shrinkIndex)
}

interface Growth {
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

/** etcd fills free pages before it grows the file. A single rise, as when a member catches up, is then no trend. */
function hasRoomToSpare(points: Points, inUse: Points): boolean {
  const [lastMs = 0, size = 0] = points.at(-1) ?? []
  const isRecent = ([atMs]: Points[number]) => atMs > lastMs - freeWindowMs
  const used = inUse.filter(isRecent)
  const rises = points.filter((point, i) => isRecent(point) && point[1] > (points[i - 1]?.[1] ?? point[1]))
  return used.length > 0 && used.every(([, bytes]) => bytes < size / 2) && rises.length < 2
}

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

/** Both values are null if there is too little history. `fullAtMs` is also null if it is beyond `horizonMs`. */
export function forecastOf(
  points: Points,
  quotaBytes: number | null,
  nowMs: number,
  inUse: Points = [],
): { bytesPerMs: number | null; fullAtMs: number | null } {
  const unknown = { bytesPerMs: null, fullAtMs: null }
  const overall = growthOf(points)
  if (overall === null) return unknown
  const isFull = quotaBytes !== null && (points.at(-1)?.[1] ?? 0) >= quotaBytes
  if (!isFull && hasRoomToSpare(points, inUse)) return { bytesPerMs: 0, fullAtMs: null }
  // A burst at the start, such as a cluster being set up, is not a trend. The later samples must confirm the rate.
  const later = growthOf(points.slice(Math.floor(points.length / 3)))
  const { bytesPerMs, lastBytes, lastMs } = later !== null && later.bytesPerMs < overall.bytesPerMs ? later : overall
  if (quotaBytes && lastBytes >= quotaBytes) return { bytesPerMs, fullAtMs: nowMs }
  const atMs = quotaBytes && bytesPerMs > 0 ? lastMs + (quotaBytes - lastBytes) / bytesPerMs : Number.POSITIVE_INFINITY
  const historyMs = lastMs - (points[0]?.[0] ?? lastMs)
  if (historyMs < enoughHistoryMs && atMs - nowMs > historyMs * reachFactor) return unknown
  return { bytesPerMs, fullAtMs: atMs - nowMs > horizonMs ? null : Math.round(Math.max(atMs, nowMs)) }
}
