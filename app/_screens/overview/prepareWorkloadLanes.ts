import type { LaneState } from '@/app/_charts/prepareLanes'
import { formatCount, plural } from '@/app/_client/format'
import type { WorkloadLanesResponse } from '@/lib/contract'
import { screenHref, workloadHref } from '@/lib/contract/plain'
import { namespacedName } from '../workloads/workloadLabels'

function nameOfOthers({ count, past = 0 }: NonNullable<WorkloadLanesResponse['others']>): string {
  if (count === 0) return plural(past, 'past workload')
  return `${plural(count, 'other workload')}${past > 0 ? `, ${formatCount(past)} past` : ''}`
}

/** Converts the unconverged workloads to the props of `Lanes`. A span that has not ended runs up to `endMs`. */
export function prepareWorkloadLanes(
  cluster: string,
  { at, items, others }: WorkloadLanesResponse,
  { endMs, isConfirmed, shared }: { endMs: number; isConfirmed: boolean; shared: string },
) {
  const lanes = items.map((item) => ({
    ...item,
    name: namespacedName({ ...item, name: item.series ?? item.name }),
    href: workloadHref(cluster, { ...item, group: '' }, shared),
  }))
  const rest = others && {
    ...others,
    name: nameOfOthers(others),
    href: screenHref(cluster, 'workloads', {}, shared),
  }
  const all = [...lanes, ...(rest ? [rest] : [])].map((lane, index) => ({ ...lane, id: String(index) }))
  const end = new Date(endMs).toISOString()
  return {
    order: all.map(({ id }) => id),
    links: new Map(
      all.map(({ id, href, health }) => [id, { href, end: isConfirmed ? (health ?? 'deleted') : 'Unknown' }]),
    ),
    states: all.flatMap(({ id, name, spans }, index) =>
      spans.map(
        ({ from, to, health, totalMs }): LaneState => ({
          memberId: id,
          name,
          state: health,
          term: null,
          totalMs,
          // Runs can overlap. A series has failed for as long as any run has, but no run was slow for that long.
          ...((index === lanes.length || (lanes[index]?.series !== undefined && health === 'Progressing')) && {
            isShared: true,
          }),
          from,
          to: to === at ? end : to,
        }),
      ),
    ),
  }
}
