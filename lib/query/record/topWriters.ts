import type { InputOf, ResponseOf } from '../../contract'
import { parseRange } from '../../core/time/instant'
import { dayMs } from '../../core/time/lengths'
import { countedRange, countedRecordedMs } from '../changes/activity'
import { prunedSince } from '../common/pruned'
import { clusterOf, type Scope } from '../common/scope'

/** A daily rate cannot be extrapolated from a shorter interval. */
const minSpanMs = 60_000

/** Lists the top writers by bytes, with the number of their writes that were heartbeats or no-ops. */
export async function topWriters(scope: Scope, input: InputOf<'ledger'>): Promise<ResponseOf<'ledger'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const range = parseRange(input, scope.nowMs)
  const counted = countedRange(cluster, range)
  const { fromMs, toMs } = input.by === 'key' ? range : counted
  const [rows, byOperation] = await Promise.all([
    scope.reader.topWriters(cluster, { by: input.by, fromMs, toMs, limit: input.limit }),
    scope.reader.topWriters(cluster, { by: 'op', ...counted, limit: 3 }),
  ])
  // Keys are counted from their changes, so their range can be a part of the one that has totals.
  const part = (toMs - fromMs) / Math.max(1, counted.toMs - counted.fromMs)
  const totalBytes = Math.max(bytesOf(rows), part * bytesOf(byOperation))
  const spanMs = Math.max(minSpanMs, countedRecordedMs(scope, cluster, { fromMs, toMs }))
  const items = rows.map((row) => ({
    ...row,
    bytesPerDay: Math.round((row.bytes * dayMs) / spanMs),
    share: totalBytes > 0 ? row.bytes / totalBytes : 0,
  }))
  const thinned = input.by === 'key' ? await prunedSince(scope, cluster, range) : []
  return { items, nextCursor: null, ...(thinned.length > 0 && { thinned }) }
}

const bytesOf = (rows: readonly { bytes: number }[]) => rows.reduce((sum, { bytes }) => sum + bytes, 0)
