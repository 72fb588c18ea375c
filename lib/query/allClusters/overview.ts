import type { AnswerOf, InputOf, OverviewItem, SeriesResponse } from '../../contract'
import { AppError } from '../../core/errors'
import { dayMs } from '../../core/time/lengths'
import { ratesOfCounts } from '../../format/countRates'
import { ofCluster } from '../../history/common/caveats'
import { ifAllowed } from '../../history/common/ifAllowed'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { Scope } from '../../history/common/scope'
import { outlineOf } from '../../history/problems/read/problemOutline'
import { openProblems } from '../../history/problems/read/storedProblems'
import { leaderChangeItem } from '../../incidents/elections/leaderChangeItem'
import { openIncidents } from '../../incidents/findIncidents'
import type { ClusterRow } from '../../store/store'
import { readsInputs } from '../caveats/readsMembers'
import { activityOf } from '../changes/activity'
import { isExpected, selectClusters } from '../common/selectClusters'
import { workloadCounts } from '../workloads/list'

/** Clusters are read in batches, because concurrent reads of one kind reach the database thread in one message. */
const clustersPerBatch = 25
const noise: ReadonlySet<string> = new Set(['heartbeat', 'status', 'none'])

/** Returns the open incidents, leader changes, workload counts and write rate of each cluster for the overview page. */
export async function overview(given: Scope, input: InputOf<'overview'>): Promise<AnswerOf<'overview'>> {
  // A cluster's row shows its own gaps.
  const scope = { ...given, caveats: undefined }
  // The counters are read first, so that counts are never cached under a counter that is newer than their revision.
  const counters = (await scope.reader.changeCounters()).filter(({ topic }) => topic === 'workloads')
  const derived = new Map(counters.map(({ cluster, seq }) => [cluster, seq]))
  const selected = await selectClusters(scope, input)
  const clusters = selected.filter(({ storageError }) => storageError === undefined)
  const items: OverviewItem[] = selected.flatMap(({ name, storageError }) =>
    storageError === undefined ? [] : [{ cluster: name, leaderChanges: null, workloads: null, workloadHealth: null }],
  )
  for (let from = 0; from < clusters.length; from += clustersPerBatch) {
    scope.signal?.throwIfAborted()
    const batch = clusters.slice(from, from + clustersPerBatch)
    // One kind is read at a time. Otherwise the database pool would start threads, which costs more than these reads.
    const ofEach = <T>(read: (cluster: ClusterRow) => Promise<T>) => Promise.all(batch.map(read))
    const incidents = await ofEach((cluster) => ifAllowed(openIncidents(scope, cluster)))
    const written = await ofEach((cluster) => ifKnown(ifAllowed(writeActivityOf(scope, cluster, input))))
    const leaderChanges = await ofEach((cluster) => ifAllowed(leaderChangesOf(scope, cluster)))
    const problems = await ofEach((cluster) => problemsOf(scope, cluster))
    const workloads = await ofEach((cluster) =>
      ifKnown(ifAllowed(workloadCounts(scope, cluster, derived.get(cluster.name)))),
    )
    for (const [at, cluster] of batch.entries()) {
      if (isExpected(cluster, input))
        await ofCluster(given, cluster.name, (own) => readsInputs(own, cluster, ['workloads', 'members']))
      items.push({
        cluster: cluster.name,
        incidents: incidents[at],
        problems: problems[at],
        ...(leaderChanges[at] ?? { leaderChanges: null }),
        ...workloadFields(workloads[at]),
        written: written[at],
      })
    }
    // The reads above may not yield to the event loop, so let other requests run between batches.
    await new Promise(setImmediate)
  }
  return { items: items.sort((a, b) => (a.cluster < b.cluster ? -1 : 1)), nextCursor: null }
}

/** Resolves to undefined if the range is not recorded, so that one cluster cannot fail the response for all. */
async function ifKnown<T>(result: Promise<T>): Promise<T | undefined> {
  try {
    return await result
  } catch (error) {
    if (error instanceof AppError && error.code === 'NOT_COVERED') return undefined
    throw error
  }
}

async function leaderChangesOf(scope: Scope, cluster: ClusterRow) {
  const rows = await scope.reader.leaderChanges(cluster, scope.nowMs - dayMs, scope.nowMs)
  // The collector knows only the elections since its own start.
  const isNeeded = rows.length === 0 && snapshotOf(cluster, scope.nowMs)?.document.leader?.since === null
  const older = isNeeded ? await scope.reader.leaderChanges(cluster, 0, scope.nowMs) : []
  const [last] = [...rows, ...older].sort((a, b) => b.atMs - a.atMs)
  return {
    leaderChanges: rows.map(leaderChangeItem).sort((a, b) => (a.at < b.at ? 1 : -1)),
    lastLeaderChange: last && leaderChangeItem(last),
  }
}

async function problemsOf(scope: Scope, cluster: ClusterRow): Promise<OverviewItem['problems']> {
  const { records, isUnfinished } = await openProblems(scope, cluster)
  if (isUnfinished && records.length === 0) return undefined
  return records.map(outlineOf).map(({ id, severity, title }) => ({ id, severity, title }))
}

async function writeActivityOf(scope: Scope, cluster: ClusterRow, { from, to, step }: InputOf<'overview'>) {
  const result = await activityOf(scope, cluster, { metric: 'changes', by: 'significance', top: 8, from, to, step })
  return { stepMs: result.stepMs, points: ratesOf(result), noise: countNoise(result) }
}

/** Sums all series into one rate per second. A point is null if no series has a value there. */
export function ratesOf(response: SeriesResponse): [number, number | null][] {
  const total = new Map<number, number | null>()
  for (const { points } of response.series) {
    for (const [t, value] of points) {
      const before = total.get(t) ?? null
      total.set(t, value === null ? before : (before ?? 0) + value)
    }
  }
  return ratesOfCounts(
    response,
    [...total].sort(([a], [b]) => a - b),
  )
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
