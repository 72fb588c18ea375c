import type { AlertRuleInput, BacktestResponse, Severity } from '../../contract'
import { backtestPointsLimit, firesAtFirstChange, hasAlertPerChange } from '../../contract'
import { badRequest } from '../../core/errors'
import { firstIndex } from '../../core/firstIndex'
import { dayMs } from '../../core/time/lengths'
import type { ClusterRef, StoreReader } from '../../store'
import { renderQuotes } from '../quotes/renderQuotes'
import { groupsByRevision, splitAtBurst } from '../rules/burstRule'
import { eventSourceOf } from './changeSource'
import { openClusterView } from './clusterView'
import { evaluate } from './evaluate'
import { eventSeries } from './eventSeries'
import { FiringLog } from './firingLog'
import { withKeptLabels } from './keptLabels'
import type { Measured } from './measured'
import { MeasuredPoints } from './measuredPoints'
import { conditionAt, prepareRule, stepOptionsAt } from './preparedRule'
import { replayChanges } from './replayChanges'
import type { RuleState } from './ruleState'
import { advanceRuleState, maxStepOf, type RuleCondition, type TransitionOptions } from './stateMachine'

/**
 * A backtest replays a rule over stored data with the same evaluator and state machine as live alerting. It evaluates
 * at multiples of the interval. To find conditions that were already true, it starts early by the rule's longest
 * pending period (the warm-up). An alert that fired before the range is reported from the start of the range.
 */

export interface BacktestOptions {
  readonly reader: StoreReader
  readonly cluster: ClusterRef
  readonly rule: AlertRuleInput
  readonly fromMs: number
  readonly toMs: number
  readonly intervalMs: number
  /** The present time. The changes that still wait for their author are left out. */
  readonly nowMs?: number
  /** Whether the response includes the measured values. */
  readonly series: boolean
  /** Additional thresholds to count firings for. They use the pending period of the rule's lowest severity. */
  readonly thresholds: readonly number[]
  /** True if the engine skips the cluster for this rule. The rule then has no values, and never fires. */
  readonly isSkipped?: boolean
  readonly elapsedMs: () => number
  readonly signal?: AbortSignal | undefined
}

/** One read prefetches the samples for this many evaluations, covering at most `maxPrefetchMs`. */
const prefetchEvaluations = 360
const maxPrefetchMs = 12 * 3_600_000
/** Caps the warm-up, because a pending period of a month would double the work of a one-month backtest. */
const maxWarmUpMs = dayMs
const yieldEveryMs = 15

/** Rejects with BAD_REQUEST when there are too many evaluations, or the rule cannot be evaluated. */
export async function backtest(options: BacktestOptions): Promise<BacktestResponse & { metricsWithoutData: string[] }> {
  const { reader, cluster, rule, intervalMs, signal, elapsedMs } = options
  const startedMs = elapsedMs()
  const firstMs = Math.ceil(options.fromMs / intervalMs) * intervalMs
  const lastMs = Math.floor(options.toMs / intervalMs) * intervalMs
  const evaluations = Math.max(0, (lastMs - firstMs) / intervalMs + 1)
  if (evaluations > backtestPointsLimit) {
    const message = `The range needs ${evaluations} evaluations, but the limit is ${backtestPointsLimit}. Use a shorter range or a longer interval.`
    throw badRequest('intervalMs', message)
  }
  const prepared = prepareRule(rule)
  const aheadMs = Math.min(maxPrefetchMs, intervalMs * prefetchEvaluations)
  const view = openClusterView(reader, cluster, { aheadMs, stepMs: intervalMs })
  const events = (hasAlertPerChange(rule) && eventSourceOf(rule)?.(reader, cluster)) || null
  const changes = events === null ? [] : await replayChanges(options, events)
  /** The last evaluation also takes the changes between it and the end of the range. */
  const takeChanges = (nowMs: number) =>
    changes.splice(
      0,
      firstIndex(0, changes.length, (at) => nowMs < lastMs && (changes[at]?.atMs ?? 0) > nowMs),
    )
  const parts = groupsByRevision(rule) && firesAtFirstChange(rule) ? splitAtBurst(rule) : null
  const ownRun = new RuleReplay(parts?.announcing ?? rule, options)
  const burst = parts?.burst && { ...prepareRule(parts.burst), run: new RuleReplay(parts.burst, options, ownRun.log) }
  view.setDependencies(events === null ? [prepared.dependencies, ...(burst ? [burst.dependencies] : [])] : [])
  const runs = [ownRun, ...options.thresholds.map((value) => new RuleReplay(atThreshold(rule, value), options))]
  const points = options.series ? new MeasuredPoints(rule.comparison, evaluations) : null
  const { expression } = prepared
  const withoutData = new Set(expression.op === 'promql' ? expression.selectors.map(({ metric }) => metric) : [])
  const startMs = options.series ? ((await reader.cluster(cluster.name))?.epochs[0]?.startedMs ?? 0) : 0
  const sampled = [...prepared.dependencies.metrics.keys(), 'etcd_server_is_leader']
  let yieldAtMs = elapsedMs() + yieldEveryMs
  for (let nowMs = firstMs - warmUpMs(rule, intervalMs); nowMs <= lastMs && !options.isSkipped; nowMs += intervalMs) {
    const now = await view.at(nowMs, signal)
    const measured =
      events === null
        ? evaluate(expression, now)
        : eventSeries(events, runs[0]?.state ?? null, takeChanges(nowMs), nowMs, Infinity).series
    for (const metric of withoutData) if (now.series(metric).length > 0) withoutData.delete(metric)
    const stepOptions = stepOptionsAt(prepared, now, { maxStepMs: maxStepOf(intervalMs) })
    for (const run of runs) {
      const kept = withKeptLabels(run.rule, measured, run.state, now)
      run.advance(conditionAt(run.rule, prepared.dependencies, now), kept, nowMs, stepOptions)
    }
    burst?.run.advance(burst.rule, evaluate(burst.expression, now), nowMs, stepOptions)
    // Before recording began, a 0 only means that there is no data, so the chart omits it. If imported samples exist by
    // that time, the 0 is a real value and is kept.
    const isObserved =
      nowMs >= startMs || sampled.some((metric) => now.series(metric).some((one) => one.firstAfter(nowMs) > 0))
    if (nowMs >= firstMs) points?.record(isObserved ? measured : measured.filter(({ value }) => value !== 0), nowMs)
    if (elapsedMs() < yieldAtMs) continue
    await new Promise(setImmediate)
    signal?.throwIfAborted()
    yieldAtMs = elapsedMs() + yieldEveryMs
  }
  const [own, ...others] = runs.map((run) => run.log)
  const quoting = { reader, nowMs: options.nowMs ?? options.toMs, withValues: true, onError: rethrow }
  return {
    firings: (await own?.firings((texts) => renderQuotes(quoting, cluster, texts))) ?? [],
    totalFirings: own?.count() ?? 0,
    from: new Date(options.fromMs).toISOString(),
    to: new Date(options.toMs).toISOString(),
    intervalMs,
    evaluations,
    openMs: own?.openMs() ?? 0,
    longestMs: own?.longestMs() ?? 0,
    unit: prepared.unit,
    ...(points === null ? {} : { series: points.series().map(withShortGaps) }),
    atThresholds: options.thresholds.map((value, index) => ({
      value,
      firings: others[index]?.count() ?? 0,
      openMs: others[index]?.openMs() ?? 0,
    })),
    metricsWithoutData: [...withoutData],
    tookMs: Math.round(elapsedMs() - startedMs),
  }
}

function rethrow(error: unknown): never {
  throw error
}

type Series = NonNullable<BacktestResponse['series']>[number]

/** Keeps only the first and last point of each gap. A rule about changes has a nearly empty series for each change. */
const withShortGaps = ({ labels, points }: Series): Series => ({
  labels,
  points: points.filter((_, at) => [at - 1, at, at + 1].some((near) => points[near]?.[1] !== null)),
})

/** The warm-up is a multiple of the interval, so that it does not shift the evaluation times. */
function warmUpMs(rule: AlertRuleInput, intervalMs: number): number {
  const pendingMs = Math.min(maxWarmUpMs, Math.max(...rule.thresholds.map(({ forMs }) => forMs)))
  return Math.ceil(pendingMs / intervalMs) * intervalMs
}

const severitiesAscending: readonly Severity[] = ['info', 'warning', 'critical']

function atThreshold(rule: AlertRuleInput, value: number): AlertRuleInput {
  const lowest = [...rule.thresholds].sort(
    (a, b) => severitiesAscending.indexOf(a.severity) - severitiesAscending.indexOf(b.severity),
  )[0]
  return { ...rule, thresholds: [{ severity: lowest?.severity ?? 'warning', forMs: lowest?.forMs ?? 0, value }] }
}

/** Runs the state machine of one rule over the range. */
class RuleReplay {
  readonly log: FiringLog
  readonly rule: AlertRuleInput
  state: RuleState | null = null

  constructor(rule: AlertRuleInput, { fromMs, toMs }: Pick<BacktestOptions, 'fromMs' | 'toMs'>, log?: FiringLog) {
    this.rule = rule
    this.log = log ?? new FiringLog(rule, { fromMs, toMs })
  }

  advance(condition: RuleCondition, measured: readonly Measured[], nowMs: number, options: TransitionOptions): void {
    const { state, steps } = advanceRuleState(condition, measured, this.state, nowMs, options)
    this.state = state
    this.log.record(state, steps)
  }
}
