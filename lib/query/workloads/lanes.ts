import type { AnswerOf, InputOf, WorkloadLane } from '../../contract'
import { type Run, runKinds, seriesId, troubleFromMs } from '../../core/cluster/runs'
import { worstHealthFirst } from '../../core/cluster/workloadOrder'
import { groupBy } from '../../core/groupBy'
import { timeOf } from '../../core/time/instant'
import type { TimeSpan } from '../../core/time/timeSpan'
import { clusterOf, type Scope } from '../../history/common/scope'
import { lanesWithDeadlines, overdueWorkloads, withOverdue } from '../../history/workloads/deadlines'
import { failedRunsUntil, laneOfPeriod, rememberedPeriods } from '../../history/workloads/seriesFailures'
import { derivedSpanOf } from '../../history/workloads/span'
import type { StatusLane } from '../../store/interfaces/workloads'
import { readsWorkloads } from '../caveats/readsWorkloads'
import { laneReplicas } from './laneReplicas'

/** Says which workloads differed from their desired state, and when. A sum of replicas hides a stuck rollout. */

type Health = WorkloadLane['spans'][number]['health']
type Span = TimeSpan & { readonly health: Health }

interface Lane extends Pick<StatusLane, 'keyId' | 'kind' | 'namespace' | 'name'> {
  readonly run?: Run | null | undefined
  readonly spans: readonly Span[]
  readonly health: WorkloadLane['health']
  /** Set if the workload has not converged at the end of the range. */
  readonly last: { readonly health: Health; readonly sinceMs: number } | null
}

/** Kubernetes' default progress deadline. A StatefulSet and a DaemonSet have none, so they stay Progressing. */
const overdueMs = 600_000
/** A lane has this many intervals, each of which joins its short spans. */
const resolution = 100

export async function workloadLanes(scope: Scope, input: InputOf<'workloadLanes'>): Promise<AnswerOf<'workloadLanes'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const range = await derivedSpanOf(scope, cluster, input)
  const derivedThrough = String((await scope.reader.derivedThrough(cluster, range.epoch)) ?? 0n)
  await readsWorkloads(scope, cluster, { span: range, derivedThrough, from: input.from, to: input.to })
  const query = { from: range.from, to: range.to, withoutBriefRuns: true }
  const stored = await scope.reader.troubledLanes(cluster, range.epoch, 'workload', query)
  const late = await lanesWithDeadlines(scope.reader, cluster, range)
  const dated = new Map([...stored, ...late].map((lane) => [lane.keyId, lane]))
  const end = { epoch: range.epoch, revision: range.to, atMs: range.toMs }
  const overdue = await overdueWorkloads(scope.reader, cluster, end)
  const remembered = rememberedPeriods(await failedRunsUntil(scope.reader, cluster, end), range).map(laneOfPeriod)
  const lanes = [...withOverdue([...dated.values()], overdue), ...remembered]
    .map((lane) => laneOf(lane, range))
    .filter(({ spans }) => spans.length > 0)
  const ranked = [
    ...groupBy(lanes, (lane) => (lane.run ? seriesId(lane.kind, lane.namespace, lane.run) : lane)).values(),
  ]
    .flatMap(laneOfSeries)
    .map((lane) => ({ lane, rank: rankOf(lane, range) }))
    .sort((a, b) => a.rank.tier - b.rank.tier || a.rank.order - b.rank.order)
    .map(({ lane }) => lane)
  const rest = ranked.slice(input.limit)
  const past = rest.filter(isPast).length
  const itemOf = async (lane: Lane) => {
    const { keyId, kind, namespace, name, run } = lane
    // The counts of a run are its completions, and not replicas.
    const replicas = isRun(lane) ? {} : await laneReplicas(scope.reader, cluster, keyId, range)
    const series = run && { ...run.partOf, series: run.series }
    return { kind, namespace, name, ...series, ...merged([lane], range), ...replicas }
  }
  return {
    at: timeOf(range.toMs),
    derivedThrough,
    items: await Promise.all(ranked.slice(0, input.limit).map(itemOf)),
    others: rest.length === 0 ? null : { count: rest.length - past, ...(past > 0 && { past }), ...merged(rest, range) },
  }
}

const isRun = ({ kind, run }: Lane) => run != null || kind === 'CronJob' || runKinds.includes(kind)
const isPast = ({ health, run, last }: Lane) => health === null || (run != null && last === null)

function laneOf({ keyId, kind, namespace, name, steps }: StatusLane, range: TimeSpan): Lane {
  let last: Lane['last'] = null
  const spans: Span[] = []
  for (const [index, step] of steps.entries()) {
    const { atMs, status, health, healthSinceMs } = step
    last = null
    if (status === 'gone' || status === 'unrecorded' || (health !== 'Progressing' && health !== 'Degraded')) continue
    const fromMs = Math.max(atMs, range.fromMs, troubleFromMs(step) ?? Infinity)
    const span = { fromMs, toMs: steps[index + 1]?.atMs ?? range.toMs, health }
    if (span.toMs >= span.fromMs) spans.push(span)
    if (!step.run || span.toMs >= span.fromMs) last = { health, sinceMs: healthSinceMs }
  }
  const { status, health: own = null, run } = steps.at(-1) ?? {}
  // If the run that replaced it failed too, the series has that run's health.
  const health = run?.state === 'past' ? 'Healthy' : own
  return {
    keyId,
    kind,
    namespace,
    name,
    run: steps.findLast((step) => step.run)?.run,
    spans,
    last,
    health: status === 'gone' ? null : status === 'unrecorded' ? 'Unknown' : health,
  }
}

/** Joins the runs of one series under the one that is a problem, or else under the last one that was. */
function laneOfSeries(runs: readonly Lane[]): Lane | [] {
  const endOf = ({ spans, last }: Lane) => (last === null ? (spans.at(-1)?.toMs ?? 0) : Number.MAX_SAFE_INTEGER)
  const newest = runs.toSorted((a, b) => endOf(a) - endOf(b)).at(-1)
  return newest === undefined ? [] : { ...newest, spans: runs.flatMap(({ spans }) => spans) }
}

/**
 * Stuck workloads come first, and the newest of them first, so that old failures cannot hide a new one. A failed run
 * follows them, because it stays failed. Of the rollouts that are still running, the oldest is most likely stuck.
 */
function rankOf({ kind, run, spans, last, health }: Lane, { toMs }: TimeSpan): { tier: number; order: number } {
  if (last !== null && !run && kind !== 'Job' && kind !== 'CronJob') {
    const isStuck = last.health === 'Degraded' || toMs - last.sinceMs > overdueMs
    return isStuck ? { tier: 0, order: -last.sinceMs } : { tier: 2, order: last.sinceMs }
  }
  if (last?.health === 'Degraded') return { tier: 1, order: -last.sinceMs }
  const lengthMs = spans.reduce((sum, span) => sum + span.toMs - span.fromMs, 0)
  if (run || runKinds.includes(kind)) return { tier: 5, order: -lengthMs }
  if (spans.some((span) => span.health === 'Degraded')) return { tier: 3, order: -lengthMs }
  return { tier: health === null ? 5 : 4, order: -lengthMs }
}

/** Degraded spans come last, so that they are drawn over the others. */
function merged(lanes: readonly Lane[], range: TimeSpan): WorkloadLane {
  const healths = ['Progressing', 'Degraded'] as const
  const all = lanes.flatMap(({ spans }) => spans).sort((a, b) => a.fromMs - b.fromMs)
  const spans = healths.flatMap((health) =>
    withShortOnesJoined(unionOf(all.filter((span) => span.health === health)), range).map((span) => ({
      ...span,
      health,
    })),
  )
  return { health: worstHealthFirst.find((worst) => lanes.some(({ health }) => health === worst)) ?? null, spans }
}

function unionOf(sorted: readonly TimeSpan[]): TimeSpan[] {
  const union: { fromMs: number; toMs: number }[] = []
  for (const { fromMs, toMs } of sorted) {
    const previous = union.at(-1)
    if (previous && fromMs <= previous.toMs) previous.toMs = Math.max(previous.toMs, toMs)
    else union.push({ fromMs, toMs })
  }
  return union
}

/** A long span stays exact, and so does one that has not ended. */
function withShortOnesJoined(spans: readonly TimeSpan[], range: TimeSpan) {
  const stepMs = (range.toMs - range.fromMs) / resolution
  const isShort = ({ fromMs, toMs }: TimeSpan) => toMs - fromMs < stepMs && toMs < range.toMs
  const groups = groupBy(spans, (span) => (isShort(span) ? Math.floor(span.fromMs / stepMs) : span))
  return [...groups.values()].map((group) => ({
    from: timeOf(group[0]?.fromMs ?? 0),
    to: timeOf(group.at(-1)?.toMs ?? 0),
    ...(group.length > 1 && { totalMs: group.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0) }),
  }))
}
