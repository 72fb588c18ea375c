import { lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import type { ClusterRow, StoreReader } from '../../store/store'
import { snapshotOf } from '../common/recordedSnapshot'

/** Says what has filled the database in a period. The growth table and the quota forecast both rank by this answer. */

export const sizeMetric = 'etcd_mvcc_db_total_size_in_bytes'
/** With its key, its metadata and the slack of its page, a live value takes up to this many times its own size. */
const liveOverhead = 2
const maxSizePoints = 240

interface Period extends TimeSpan {
  readonly by: 'resource' | 'namespace'
  readonly epoch: number
  /** The revision at which the period starts. */
  readonly from: bigint
  readonly nowMs: number
}

interface LiveGrowth {
  readonly label: string
  readonly grownBytes: number
}

/**
 * Returns by label the space that overwritten and deleted values have taken, beyond the growth of the live values.
 * Until a write of the period is compacted, that is all of them. Afterwards their space is used again, so they only
 * share the growth of the file that the live values leave unexplained.
 */
export async function overwrittenSpace(
  reader: StoreReader,
  row: ClusterRow,
  period: Period,
  live: readonly LiveGrowth[],
): Promise<Map<string, number>> {
  const { by, epoch, from, toMs, nowMs } = period
  const fromMs = Math.max(period.fromMs, ((await reader.timeOf(row, epoch, from)) ?? 0) + 1)
  const written = await reader.topWriters(row, { by, fromMs, toMs: toMs + 1, limit: Number.MAX_SAFE_INTEGER })
  const grown = new Map(live.map(({ label, grownBytes }) => [label, grownBytes]))
  const writtenOf = new Map(written.map(({ label, bytes }) => [label, bytes]))
  const overwritten = [...new Set([...grown.keys(), ...writtenOf.keys()])]
    .map((label) => ({ label, bytes: (writtenOf.get(label) ?? 0) - (grown.get(label) ?? 0) }))
    .filter(({ bytes }) => bytes > 0)
  const total = overwritten.reduce((sum, { bytes }) => sum + bytes, 0)
  if (total === 0) return new Map()

  const compacted = epoch === row.epochs.at(-1)?.epoch ? snapshotOf(row, nowMs)?.document.compactRevision : null
  const isAllKept = typeof compacted === 'string' && BigInt(compacted) <= from
  const liveBytes = live.reduce((sum, { grownBytes }) => sum + Math.max(0, grownBytes), 0)
  const keptBytes = isAllKept ? total : (await fileGrowth(reader, row, period)) - liveOverhead * liveBytes
  const share = Math.min(1, Math.max(0, keptBytes / total))
  return new Map(overwritten.map(({ label, bytes }) => [label, Math.round(bytes * share)]))
}

/** Returns the most that a member's file has grown since it was smallest, or 0 without samples. */
async function fileGrowth(reader: StoreReader, row: ClusterRow, span: TimeSpan): Promise<number> {
  const stepMs = Math.max(1, Math.ceil(lengthOf(span) / maxSizePoints / 5_000)) * 5_000
  const fromMs = Math.floor(span.fromMs / stepMs) * stepMs
  const toMs = Math.ceil(span.toMs / stepMs) * stepMs
  const files = await reader.series(row, { metric: sizeMetric, fromMs, toMs, stepMs, agg: 'last' })
  return Math.max(
    0,
    ...files.map(({ points }) => (points.at(-1)?.[1] ?? 0) - Math.min(...points.map(([, size]) => size))),
  )
}
