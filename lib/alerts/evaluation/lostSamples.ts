import { groupBy } from '../../core/groupBy'
import type { EndReason } from '../rules/endReasons'
import { membershipOf } from './currentMembers'
import { lookbackMs, ruleDependencies } from './dependencies'
import { evaluate } from './evaluate'
import { isOfDownMember, isOfRemovedMember, newestMs } from './latestValue'
import { type Labels, labelsKey } from './measured'
import { absencePattern, type PreparedRule } from './preparedRule'
import { ruleInputsOf } from './ruleInputs'
import { stateInputs } from './states/stateInputs'
import { stateTable } from './states/stateTable'
import type { MetricView, SampleSeries } from './view'

/**
 * An alert also ends if its samples stop. The result of an expression cannot show that, because a comparison drops the
 * series that have recovered, and a rate or a sum merely falls. So this file looks at the samples themselves.
 */

/** A series has stopped once it has missed this many samples, or has left the rule's window. */
const missedSamples = 3
/** Quiet members are scraped slowly, and a Prometheus source lags. */
const minOverdueMs = 75_000

/** Returns why the alert of a series has ended, if it has lost samples, and otherwise null. */
export function lostSamplesOf(prepared: PreparedRule, labels: Labels, view: MetricView): EndReason | null {
  const { rule, expression, dependencies } = prepared
  const { states } = dependencies
  const substitutes = ruleDependencies(states.map(({ state }) => ({ op: 'state', state }))).metrics
  const direct = ruleInputsOf(rule, { ...dependencies, states: [] }).metrics.filter((name) => !substitutes.has(name))
  const ofStates = states.flatMap(({ state, windowMs }) => {
    const source = stateTable[state]
    const isSampled = source.kind !== 'changes' && stateInputs[state]?.kind === 'samples'
    return isSampled ? Object.keys(source.metrics(windowMs)) : []
  })
  const metrics = [...direct, ...ofStates]
  if (metrics.length === 0) return null

  const ownSeries = (metric: string) =>
    view
      .series(metric)
      .filter((series) => agrees(series.labels, labels) && agrees(view.target.labelsOf(metric, series.labels), labels))
  const hasStopped = (metric: string) => (series: SampleSeries) =>
    isOverdue(series, dependencies.metrics.get(metric) ?? lookbackMs, view) ||
    isOfRemovedMember(series, view) ||
    // A state can know about a member that is down, as it does that its alarm was disarmed.
    (direct.includes(metric) && isOfDownMember(series, view))
  const hasLostMember = (metric: string) =>
    [...groupBy(ownSeries(metric), (series) => series.labels.member_id).values()].some((ofMember) =>
      ofMember.every(hasStopped(metric)),
    )
  const reportsAbsence = rule.measure.kind === 'promql' && absencePattern.test(rule.measure.expr)
  const hasValue = evaluate(expression, view).some((measured) => labelsKey(measured.labels) === labelsKey(labels))
  const isLost =
    (!hasValue && metrics.every((metric) => ownSeries(metric).every(hasStopped(metric)))) ||
    (!reportsAbsence && direct.some(hasLostMember))
  if (!isLost) return null
  const isRemoved =
    membershipOf(view, labels.member_id) === 'removed' ||
    ((labels.member ?? labels.instance) !== undefined &&
      metrics.flatMap(ownSeries).some((series) => isOfRemovedMember(series, view)))
  return isRemoved ? 'subject-gone' : 'data-missing'
}

/** An aggregation leaves out labels, and PromQL adds some, so only the common ones are compared. */
const agrees = (ofSeries: Labels, labels: Labels) =>
  Object.entries(ofSeries).every(([name, value]) => (labels[name] ?? value) === value)

function isOverdue(series: SampleSeries, windowMs: number, view: MetricView): boolean {
  const lastMs = newestMs(series, view)
  const intervalMs = lastMs - (series.rows[series.firstAfter(view.nowMs) - 2]?.atMs ?? lastMs)
  // A rate needs a whole interval within its window.
  const lastUseMs = windowMs - (series.rows.at(-1)?.spanMs ?? 0)
  return view.nowMs - lastMs >= Math.min(lastUseMs, Math.max(minOverdueMs, missedSamples * intervalMs))
}
