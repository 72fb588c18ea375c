import type { AnswerOf, InputOf, WorkloadGroup } from '../../contract'
import { needsAttention } from '../../core/cluster/healthRule'
import { groupBy } from '../../core/groupBy'
import { timeOf } from '../../core/time/instant'
import { clusterOf, type Scope } from '../../history/common/scope'
import { lanesWithDeadlines, overdueWorkloads } from '../../history/workloads/deadlines'
import { failedRunsUntil, rememberedPeriods } from '../../history/workloads/seriesFailures'
import { derivedSpanOf, type EpochSpan } from '../../history/workloads/span'
import type { RolloutRow, StateDelta, StatusStepRow } from '../../store/interfaces/workloads'
import type { ClusterRow, StoreReader } from '../../store/store'
import { readsWorkloads } from '../caveats/readsWorkloads'
import { briefIntervals, briefLimits } from './brief'
import { shownStatus } from './items'
import { convergedBy, percentilesOf, rolloutsAsOf } from './rolloutSpans'
import { meanPoints, steppedPoints } from './steppedPoints'

/** Aggregates workload status, health and rollouts over time, for the cluster and by namespace or kind. */

export async function workloadSummary(
  scope: Scope,
  input: InputOf<'workloadSummary'>,
): Promise<AnswerOf<'workloadSummary'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const requested = await derivedSpanOf(scope, cluster, input)
  // Start no earlier than the epoch's first read of all keys. Before that read, the counts are unknown, not zero.
  const listing = cluster.gaps.find((gap) => gap.epoch === requested.epoch && gap.beforeMs === null && !gap.keyPrefixes)
  const span = { ...requested, fromMs: Math.max(requested.fromMs, Math.min(listing?.atMs ?? 0, requested.toMs)) }
  const { reader } = scope
  const { epoch, from, to, fromMs } = span
  // This is read first, because the derivation can commit between the following reads.
  const derivedThrough = String((await reader.derivedThrough(cluster, epoch)) ?? 0n)
  await readsWorkloads(scope, cluster, { span: requested, derivedThrough, from: input.from, to: input.to })
  const stored = await reader.workloadDeltas(cluster, epoch, { from, to, fromMs, by: input.by })
  const { replicas } = stored
  const states = [...stored.states, ...(await unstoredDeltas(reader, cluster, span, input.by))]
  const rollouts = await reader.rolloutsWithin(cluster, epoch, { from, to })
  const rolloutsByLabel = groupBy(rollouts, (row) => row[input.by])
  const isBrief = input.detail === 'brief'
  const chartPoints = isBrief ? 6 * briefIntervals.chart : undefined
  const rowPoints = isBrief ? 3 * briefIntervals.row : undefined
  const replicaPoints = (field: 'desired' | 'available', extreme: typeof Math.max) =>
    replicas.length === 0
      ? []
      : steppedPoints(
          replicas.map((one) => [one.atMs, one[field]]),
          span,
          extreme,
          chartPoints,
        )
  const totals = totalsOf(states, rollouts, span, { maxPoints: chartPoints })
  // A group that shows each step would look worse than a busier one that shows its mean.
  const isDense = totals.dense !== undefined
  const groups = [...groupBy(states, ({ label }) => label)]
    .map(([label, own]) => ({
      label,
      ...totalsOf(own, rolloutsByLabel.get(label) ?? [], span, {
        isDense,
        maxPoints: rowPoints,
        meanIntervals: rowPoints,
      }),
    }))
    .sort((a, b) => unhealthy(b) - unhealthy(a) || order(a.label ?? '', b.label ?? ''))
  const listed = isBrief ? briefLimits.groups : groups.length
  return {
    revision: String(to),
    at: timeOf(span.toMs),
    derivedThrough,
    cluster: totals,
    replicas: { desired: replicaPoints('desired', Math.max), available: replicaPoints('available', Math.min) },
    groups: groups.slice(0, listed),
    truncated: groups.length > listed,
  }
}

/** No transition is stored when time changes a health, or while a series remembers a failure. */
async function unstoredDeltas(reader: StoreReader, cluster: ClusterRow, span: EpochSpan, by: 'namespace' | 'kind') {
  const end = { epoch: span.epoch, revision: span.to, atMs: span.toMs }
  const deltas: StateDelta[] = []
  const overdue = (await overdueWorkloads(reader, cluster, end)).map((row) => ({
    ...row,
    stored: row.steps.slice(0, 1),
  }))
  for (const lane of [...(await lanesWithDeadlines(reader, cluster, span)), ...overdue]) {
    for (const delta of deltasOfLane(lane.steps, lane[by], span.fromMs)) deltas.push(delta)
    for (const delta of deltasOfLane(lane.stored, lane[by], span.fromMs)) deltas.push({ ...delta, count: -delta.count })
  }
  for (const period of rememberedPeriods(await failedRunsUntil(reader, cluster, end), span)) {
    const state = { label: period[by], status: 'Failed', health: 'Degraded' } as const
    deltas.push({ ...state, atMs: period.fromMs, count: 1 })
    if (period.toMs <= span.toMs) deltas.push({ ...state, atMs: period.toMs, count: -1 })
  }
  return deltas
}

/** What one workload adds to the totals. A run counts only while it fails. */
function deltasOfLane(steps: readonly StatusStepRow[], label: string | null, fromMs: number): StateDelta[] {
  return steps.flatMap(({ status, health, run, atMs }, index) => {
    if (run !== null && health !== 'Degraded') return []
    const start = { label, status, health, atMs: Math.max(fromMs, atMs), count: 1 }
    const next = steps[index + 1]
    return next === undefined ? [start] : [start, { ...start, atMs: Math.max(fromMs, next.atMs), count: -1 }]
  })
}

const order = (a: string, b: string) => (a < b ? -1 : a > b ? 1 : 0)
const unhealthy = ({ healthCounts }: WorkloadGroup) => healthCounts.Degraded + healthCounts.Progressing

interface Resolution {
  readonly isDense?: boolean
  readonly maxPoints: number | undefined
  readonly meanIntervals?: number | undefined
}

function totalsOf(
  states: readonly StateDelta[],
  stored: readonly RolloutRow[],
  span: EpochSpan,
  { isDense, maxPoints, meanIntervals }: Resolution,
): Omit<WorkloadGroup, 'label'> {
  const existing = states.filter(({ status }) => status !== 'gone' && status !== 'unrecorded')
  const counts = { total: 0, Current: 0, InProgress: 0, Failed: 0, Terminating: 0, Unknown: 0 }
  const healthCounts = { total: 0, Healthy: 0, Progressing: 0, Degraded: 0, Suspended: 0, Unknown: 0 }
  for (const { status, health, count } of existing) {
    counts.total += count
    counts[shownStatus(status)] += count
    healthCounts.total += count
    healthCounts[health] += count
  }
  const deltasOf = (matches: (state: StateDelta) => boolean) => {
    const byTime = new Map<number, number>()
    for (const { atMs, count } of existing.filter(matches)) byTime.set(atMs, (byTime.get(atMs) ?? 0) + count)
    return [...byTime]
  }
  const overTime = (matches: (state: StateDelta) => boolean) =>
    steppedPoints(deltasOf(matches), span, Math.max, maxPoints)
  const unhealthy = deltasOf(({ health }) => needsAttention(health))
  const mean = unhealthy.length === 0 ? undefined : meanPoints(unhealthy, span, isDense, meanIntervals)
  const rollouts = rolloutsAsOf(stored, span.to)
  const outcomes = { 'in-progress': 0, converged: 0, superseded: 0, failed: 0, 'rolled-back': 0, deleted: 0 }
  for (const { outcome } of rollouts) outcomes[outcome]++
  return {
    counts,
    healthCounts,
    unhealthy: steppedPoints(unhealthy, span, Math.max, maxPoints),
    ...(mean && { dense: { mean, degraded: overTime(({ health }) => health === 'Degraded') } }),
    notCurrent: overTime(({ status }) => status !== 'Current'),
    converge: percentilesOf(convergedBy(rollouts, span.to)),
    outcomes,
  }
}
