import type { InputOf, OverviewItem, ResponseOf, SeriesResponse } from '../../contract'
import { ScopeError } from '../../core/errors'
import type { ClusterRow } from '../../store/store'
import { activity } from '../changes/activity'
import type { Scope } from '../common/scope'
import { openIncidents } from '../incidents/findIncidents'
import { leaderChangeItem } from '../members/leaderChangeItem'
import { workloadCounts } from '../workloads/list'
import { ifAllowed, selectClusters } from './selectClusters'

const dayMs = 86_400_000
const noise: ReadonlySet<string> = new Set(['heartbeat', 'status', 'none'])

/** Returns the open incidents, leader changes, workload counts and write rate of each cluster for the overview page. */
export async function overview(scope: Scope, input: InputOf<'overview'>): Promise<ResponseOf<'overview'>> {
  const items: OverviewItem[] = []
  for (const cluster of await selectClusters(scope, input)) {
    scope.signal?.throwIfAborted()
    const written = await ifKnown(ifAllowed(writeActivityOf(scope, cluster, input)))
    items.push({
      cluster: cluster.name,
      // `written` is null without access to all namespaces. Incidents need that access too, as they name key prefixes.
      incidents: written === null ? null : await openIncidents(scope, cluster),
      leaderChanges: await ifAllowed(leaderChangesOf(scope, cluster)),
      ...workloadFields(await ifKnown(ifAllowed(workloadCounts(scope, cluster)))),
      written,
    })
    // The reads above do not yield to the event loop, so let other requests run between clusters.
    await new Promise(setImmediate)
  }
  return { items, nextCursor: null }
}

/** Resolves to undefined if the range is not recorded, so that one cluster cannot fail the response for all. */
async function ifKnown<T>(result: Promise<T>): Promise<T | undefined> {
  try {
    return await result
  } catch (error) {
    if (error instanceof ScopeError && error.code === 'NOT_COVERED') return undefined
    throw error
  }
}

async function leaderChangesOf(scope: Scope, cluster: ClusterRow) {
  const rows = await scope.reader.leaderChanges(cluster, scope.nowMs - dayMs, scope.nowMs)
  return rows.map(leaderChangeItem).sort((a, b) => (a.at < b.at ? 1 : -1))
}

async function writeActivityOf(scope: Scope, { name }: ClusterRow, { from, to, step }: InputOf<'overview'>) {
  const result = await activity(scope, { cluster: name, metric: 'changes', by: 'significance', top: 8, from, to, step })
  return { stepMs: result.stepMs, points: ratesOf(result), noise: countNoise(result) }
}

/** Sums all series into one rate per second. A point is null if no series has a value there. */
export function ratesOf({ series, stepMs }: SeriesResponse): [number, number | null][] {
  const total = new Map<number, number | null>()
  for (const { points } of series) {
    for (const [t, value] of points) {
      const before = total.get(t) ?? null
      total.set(t, value === null ? before : (before ?? 0) + value)
    }
  }
  return [...total]
    .sort(([a], [b]) => a - b)
    .map(([t, value]) => [t, value === null ? null : value / (stepMs / 1000)] as const)
    .map(([t, value]) => [t, value])
}

export function countNoise({ series }: SeriesResponse): number {
  return series
    .filter(({ labels }) => Object.values(labels).some((label) => noise.has(label)))
    .reduce((sum, { points }) => sum + points.reduce((all, [, value]) => all + (value ?? 0), 0), 0)
}

const workloadFields = (counts: Awaited<ReturnType<typeof workloadCounts>> | undefined) => ({
  workloads: counts === null ? null : counts?.byStatus,
  workloadHealth: counts === null ? null : counts?.byHealth,
})
