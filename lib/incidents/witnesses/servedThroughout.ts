import { groupBy } from '../../core/groupBy'
import { byteText } from '../../core/text/byteText'
import { lengthOf, overlaps, type TimeSpan } from '../../core/time/timeSpan'
import { presentValue } from '../../kubernetes'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import { objectAt } from '../../kubernetes/decode/fields'
import { timeAt } from '../../kubernetes/decode/identity'
import type { ChangeRow, ClusterRef, StoreReader } from '../../store/store'
import { isLive } from './testimony'

/**
 * Decides whether the renewals of a Lease rule out a stall in all of a period. No count can do that, and neither can
 * the times of arrival, because a slow link delivers a backlog evenly (ADR 0210).
 */

/** Leases are renewed every two seconds, and a shorter pause times out no request to etcd. */
const maxPauseMs = 5_000

export const intervalsOf = (points: readonly { readonly atMs: number }[]): TimeSpan[] =>
  points.slice(1).map(({ atMs }, at) => ({ fromMs: points[at]?.atMs ?? atMs, toMs: atMs }))

function cover(points: readonly { readonly atMs: number }[], span: TimeSpan): boolean {
  const end = points.findIndex(({ atMs }) => atMs >= span.toMs)
  return (
    end > 0 &&
    points.some(({ atMs }) => atMs <= span.fromMs) &&
    intervalsOf(points.slice(0, end + 1)).every((one) => !overlaps(one, span) || lengthOf(one) <= maxPauseMs)
  )
}

/** `writes` is in the order of revisions, and begins before the period. */
export async function servedThroughout(
  reader: StoreReader,
  cluster: ClusterRef,
  writes: readonly ChangeRow[],
  span: TimeSpan,
): Promise<boolean> {
  // A holder needs the result of each renewal for the next one, so it cannot queue them.
  const leases = groupBy(
    writes.filter(({ resource }) => resource === 'leases'),
    ({ key }) => byteText(key),
  )
  const [busiest = []] = [...leases.values()].sort((a, b) => b.length - a.length)
  const start = busiest.findLastIndex((one) => isLive(one) && one.atMs <= span.fromMs)
  const first = busiest[start]
  if (first === undefined) return false
  const renewed = await Promise.all(busiest.slice(start).map((one) => renewedMsOf(reader, cluster, one)))
  // The holder has its own clock, which the last renewal that arrived in time relates to ours.
  const offsetMs = first.atMs - (renewed[0] ?? Number.NaN)
  return cover(
    renewed.flatMap((ms) => (ms === null ? [] : { atMs: ms + offsetMs })),
    span,
  )
}

async function renewedMsOf(reader: StoreReader, cluster: ClusterRef, { epoch, key, revision }: ChangeRow) {
  const row = await reader.valueAt(cluster, epoch, key, revision, { withoutSummary: true })
  const object = row?.value && presentValue(key, row.value, revision).object
  return isJsonObject(object) ? timeAt(objectAt(object, 'spec'), 'renewTime') : null
}
