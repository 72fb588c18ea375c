import type { InputOf, ResponseOf } from '../../contract'
import { parseRange } from '../../core/time/instant'
import { dayMs } from '../../core/time/lengths'
import type { ClusterRow } from '../../store/store'
import { activityGrainMs, activityGrid, countedRange } from '../changes/activity'
import { writesRecordedFromMs } from '../common/coverage'
import { derivedFromMs } from '../common/pruned'
import { clusterOf, type Scope } from '../common/scope'

/** A daily rate cannot be extrapolated from a shorter interval. */
const minSpanMs = 60_000

/** Lists the top writers by bytes, with the number of their writes that were heartbeats or no-ops. */
export async function topWriters(scope: Scope, input: InputOf<'ledger'>): Promise<ResponseOf<'ledger'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const range = parseRange(input, scope.nowMs)
  const { fromMs, toMs } = input.by === 'key' ? range : countedRange(cluster, range)
  const [rows, totalBytes] = await Promise.all([
    scope.reader.topWriters(cluster, { by: input.by, fromMs, toMs, limit: input.limit }),
    bytesWritten(scope, cluster, fromMs, toMs),
  ])
  const firstMs = writesRecordedFromMs(cluster) ?? fromMs
  const spanMs = Math.max(minSpanMs, Math.min(toMs, scope.nowMs) - Math.max(fromMs, firstMs, derivedFromMs(cluster)))
  const items = rows.map((row) => ({
    ...row,
    bytesPerDay: Math.round((row.bytes * dayMs) / spanMs),
    share: totalBytes > 0 ? Math.min(1, row.bytes / totalBytes) : 0,
  }))
  return { items, nextCursor: null }
}

/** Returns the total bytes written. Writes are grouped by create, update and delete, so `top: 3` includes them all. */
async function bytesWritten(scope: Scope, cluster: ClusterRow, fromMs: number, toMs: number): Promise<number> {
  const grid = activityGrid(cluster, { fromMs, toMs }, { points: 10, grainMs: activityGrainMs })
  const { series } = await scope.reader.activity(cluster, { metric: 'bytes', by: 'op', top: 3, ...grid })
  return series.flatMap((one) => one.points).reduce((sum, [, bytes]) => sum + bytes, 0)
}
