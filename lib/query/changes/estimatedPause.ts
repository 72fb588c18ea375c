import type { SeriesResponse } from '../../contract'
import { chained, hullOf, lengthOf } from '../../core/time/timeSpan'
import type { ClusterRow, StoreReader } from '../../store/store'

/** Each pause costs a read, and a quiet cluster has many. */
const maxPauses = 3
const minPauseMs = 30_000

/**
 * Whether one of the longest pauses in the writes ends with a change whose time is an estimate. etcd stores no times, so
 * what was written while nothing was watching can be dated after the pause in which it happened.
 */
export async function hasEstimatedPause(
  reader: StoreReader,
  cluster: ClusterRow,
  { series, stepMs }: SeriesResponse,
  fromMs: number,
): Promise<boolean> {
  const idle = (series[0]?.points ?? [])
    .filter((_, at) => series.every(({ points }) => points[at]?.[1] === 0))
    .map(([startMs]) => ({ fromMs: startMs, toMs: startMs + stepMs }))
  const pauses = chained(idle, 0)
    .map(hullOf)
    .filter((pause) => lengthOf(pause) >= minPauseMs)
    .sort((a, b) => lengthOf(b) - lengthOf(a))
  const lastMs = cluster.epochs.at(-1)?.lastMs ?? 0
  const following = await Promise.all(
    (series.length === 0 ? [{ fromMs }] : pauses)
      .filter((pause) => pause.fromMs < lastMs)
      .slice(0, maxPauses)
      .map((pause) => reader.changes(cluster, { fromMs: pause.fromMs }, { order: 'asc', limit: 1, after: null })),
  )
  return following.some(([change]) => change?.atSource === 'bound')
}
