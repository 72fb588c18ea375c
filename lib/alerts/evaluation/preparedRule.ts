import { type AlertRuleInput, quotaGuessedMetric } from '../../contract'
import { median } from '../../core/median'
import type { Expression } from '../../promql/expression'
import { reachableMeasure } from '../rules/burstRule'
import { expressionOf } from '../rules/expressionOf'
import { unitOf } from '../rules/unitOf'
import { type Dependencies, lookbackMs, ruleDependencies } from './dependencies'
import { isPolled } from './endedSamples'
import { evaluate } from './evaluate'
import { isQuotaGuessed, readsQuota, withoutCritical } from './guessedQuota'
import { holdsOf } from './holds'
import { withKeptLabels } from './keptLabels'
import { labelsKey, type Measured } from './measured'
import { type RuleInputs, ruleInputsOf } from './ruleInputs'
import type { RuleState, RuleUpdate } from './ruleState'
import { withShownNames } from './shownNames'
import { advanceRuleState, type TransitionOptions } from './stateMachine'
import { stateInputs } from './states/stateInputs'
import type { MetricView, SampleSeries } from './view'

/** A rule that is compiled once and evaluated many times. */
export interface PreparedRule {
  readonly rule: AlertRuleInput
  readonly expression: Expression
  readonly dependencies: Dependencies
  /** What can hold its alerts. Null for a rule that reports missing data. */
  readonly inputs: RuleInputs | null
  /** The unit of the value and the thresholds. */
  readonly unit: string
}

export function prepareRule(rule: AlertRuleInput): PreparedRule {
  const expression = expressionOf(reachableMeasure(rule))
  const dependencies = ruleDependencies([expression])
  if (readsQuota(dependencies)) dependencies.metrics.set(quotaGuessedMetric, lookbackMs)
  const reportsMissing =
    rule.missingData === 'fire' || (rule.measure.kind === 'promql' && /\babsent/i.test(rule.measure.expr))
  const inputs = reportsMissing ? null : ruleInputsOf(rule, dependencies)
  return { rule, expression, dependencies, inputs, unit: unitOf(expression) }
}

/** Returns the rule with the thresholds that apply to the cluster at the time of the view. */
export function conditionAt(rule: AlertRuleInput, dependencies: Dependencies, view: MetricView): AlertRuleInput {
  return readsQuota(dependencies) && isQuotaGuessed(view) ? withoutCritical(rule) : rule
}

export interface Evaluated extends RuleUpdate {
  readonly measured: readonly Measured[]
}

/** A scrape is overdue after this time, or after `unobservedAfterScrapes` scrape intervals if that is longer. */
const unobservedAfterMs = 15_000
const unobservedAfterScrapes = 2.5
const intervalSamples = 10

/**
 * Decides whether the time since the last evaluation counts toward the pending period. If a rule reads member metrics
 * and no member is being scraped, `maxStepMs` is 0, so that no time counts. Samples stay valid for minutes to tolerate
 * slow scrapes. Without this check, stale samples could make a pending alert fire.
 */
export function stepOptionsAt(
  { dependencies, inputs }: PreparedRule,
  view: MetricView,
  { maxStepMs }: TransitionOptions,
): TransitionOptions {
  const readsMembers =
    [...dependencies.metrics.keys()].some((name) => name === 'up' || name.startsWith('etcd_')) ||
    inputs?.metrics.some(isPolled)
  return { maxStepMs: readsMembers && !isObserved(view) ? 0 : maxStepMs }
}

/** Cached per view, because the result is the same for all rules. */
const observed = new WeakMap<MetricView, boolean>()

function isObserved(view: MetricView): boolean {
  const known = observed.get(view) ?? hasRecentScrape(view)
  observed.set(view, known)
  return known
}

function hasRecentScrape(view: MetricView): boolean {
  const overdueMs = view.series('up').flatMap((series) => {
    const end = series.firstAfter(view.nowMs)
    const times = series.rows.slice(Math.max(0, end - intervalSamples), end).map(({ atMs }) => atMs)
    const scrapeIntervalMs = median(times.slice(1).map((atMs, index) => atMs - (times[index] ?? atMs))) ?? 0
    const graceMs = Math.max(unobservedAfterMs, unobservedAfterScrapes * scrapeIntervalMs)
    return times.slice(-1).map((atMs) => view.nowMs - atMs - graceMs)
  })
  return overdueMs.length === 0 || overdueMs.some((beyondMs) => beyondMs <= 0)
}

/** The PromQL functions and operators that return a result because other series are missing. */
export const absencePattern = /\b(absent|absent_over_time|unless|vector)\b/i

/** Whether the rule could fire only because one of its metrics has no recent samples. */
export function lacksSamples({ rule: { measure }, dependencies }: PreparedRule, view: MetricView): boolean {
  if (measure.kind !== 'promql' || !absencePattern.test(measure.expr)) return false
  const isRecent = ({ rows }: SampleSeries) => (rows.at(-1)?.atMs ?? 0) > view.nowMs - lookbackMs
  return [...dependencies.metrics.keys()].some(
    (metric) => metric !== quotaGuessedMetric && !view.series(metric).some(isRecent),
  )
}

/**
 * Evaluates one rule on one cluster at `view.nowMs` and advances its state machine. Throws BAD_REQUEST if the measure
 * cannot be evaluated. The previous state then remains valid.
 */
export function evaluateRule(
  prepared: PreparedRule,
  view: MetricView,
  previous: RuleState | null,
  options: TransitionOptions,
): Evaluated {
  const kept = withKeptLabels(prepared.rule, evaluate(prepared.expression, view), previous, view)
  const values = kept.map((one) => withShownNames(one, view))
  const measured = withContinuedAges(prepared, values, previous, view, options)
  const stepOptions = { ...options, ...stepOptionsAt(prepared, view, options) }
  return {
    measured,
    ...advanceRuleState(
      conditionAt(prepared.rule, prepared.dependencies, view),
      measured,
      previous,
      view.nowMs,
      stepOptions,
    ),
  }
}

/** Like `evaluateRule`, but holds the alerts whose inputs are outdated. Without alerts, it reads nothing more. */
export async function evaluateWithHolds(
  prepared: PreparedRule,
  view: MetricView,
  previous: RuleState | null,
  { maxStepMs }: TransitionOptions,
): Promise<RuleUpdate> {
  const unheld = previous?.alerts.length ? null : evaluateRule(prepared, view, previous, { maxStepMs })
  if (unheld?.state.alerts.length === 0) return unheld
  const { inputs } = prepared
  const freshness = inputs?.inputs.length ? await view.freshness?.() : null
  const pausedMs = previous !== null && view.nowMs - previous.evaluatedMs > maxStepMs ? previous.evaluatedMs : null
  const holdOf = inputs && freshness ? holdsOf(inputs, { view, freshness, pausedMs }) : undefined
  return evaluateRule(prepared, view, previous, { maxStepMs, holdOf })
}

/** A gap in the history restarts the age of a problem. Its alert must not resolve while the problem is still there. */
function withContinuedAges(
  { expression }: PreparedRule,
  measured: readonly Measured[],
  previous: RuleState | null,
  { nowMs }: MetricView,
  { maxStepMs }: TransitionOptions,
): readonly Measured[] {
  if (!previous?.alerts.length || expression.op !== 'state' || !stateInputs[expression.state]?.isAge) return measured
  const stepMs = nowMs - previous.evaluatedMs
  const ages = new Map(previous.alerts.map(({ labels, value }) => [labelsKey(labels), value]))
  return measured.map((one) => {
    const before = ages.get(labelsKey(one.labels)) ?? 0
    // A state without labels has the value 0 when there is no problem.
    const hasEnded = one.value === 0 && Object.keys(one.labels).length === 0
    return hasEnded || one.value >= before ? one : { ...one, value: before + (stepMs <= maxStepMs ? stepMs / 1000 : 0) }
  })
}
