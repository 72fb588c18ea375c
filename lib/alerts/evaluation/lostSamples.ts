import { groupBy } from '../../core/groupBy'
import type { EndVerdict } from '../rules/endReasons'
import { membershipOf } from './currentMembers'
import { type Dependencies, lookbackMs, ruleDependencies } from './dependencies'
import { endedMs, endsWithTrouble } from './endedSamples'
import { evaluate } from './evaluate'
import { presentLabels } from './keptLabels'
import { isOfDownMember, isOfRemovedMember, newestMs } from './latestValue'
import { type Labels, labelsKey } from './measured'
import { absencePattern, type PreparedRule } from './preparedRule'
import { ruleInputsOf } from './ruleInputs'
import type { AlertState } from './ruleState'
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
/** A rate is extrapolated over this many intervals, and then falls. */
const lateAfterIntervals = 1.1

/** Returns why an alert has ended, if it has lost samples. `endsMs` is when its condition became false. */
export function lostSamplesOf(prepared: PreparedRule, alert: AlertState, endsMs: number, view: MetricView): EndVerdict {
  const { rule, expression, dependencies } = prepared
  const { activeMs } = alert
  const labels = presentLabels(alert, view)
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
  const windowOf = (metric: string) => dependencies.metrics.get(metric) ?? lookbackMs
  const hasStopped = (metric: string) => (series: SampleSeries) =>
    isOverdue(series, windowOf(metric), view) ||
    isOfRemovedMember(series, view) ||
    // A state can know about a member that is down, as it does that its alarm was disarmed.
    (direct.includes(metric) && isOfDownMember(series, view))
  const hasMemberWith = (metric: string, isGone: (series: SampleSeries) => boolean) =>
    [...groupBy(ownSeries(metric), (series) => series.labels.member_id).values()].some(
      (ofMember) =>
        ofMember.every(isGone) &&
        !ofMember.every((series) => hadLeftBy(activeMs, metric, series, windowOf(metric), dependencies, view)),
    )
  const hasLostMember = (metric: string) => hasMemberWith(metric, hasStopped(metric))
  const hasLateMember = (metric: string) =>
    hasMemberWith(
      metric,
      (series) =>
        hasStopped(metric)(series) || endsMs - newestMs(series, view) > lateAfterIntervals * intervalOf(series, view),
    )
  const reportsAbsence = rule.measure.kind === 'promql' && absencePattern.test(rule.measure.expr)
  // A series that has ended can continue, so its alert waits for as long as a sample is valid at most.
  const isInterrupted = (metric: string) => (series: SampleSeries) =>
    endedMs(metric, series, view) !== null &&
    view.nowMs - newestMs(series, view) < lookbackMs &&
    !isOfRemovedMember(series, view) &&
    !isOfDownMember(series, view)
  const isUnknown = (metric: string) => !endsWithTrouble(metric) && hasMemberWith(metric, isInterrupted(metric))
  if (!reportsAbsence && !dependencies.readsPast && metrics.some(isUnknown)) return 'undecided'
  const hasValue = evaluate(expression, view).some((measured) => labelsKey(measured.labels) === labelsKey(labels))
  const isLost =
    (!hasValue && metrics.every((metric) => ownSeries(metric).every(hasStopped(metric)))) ||
    (!reportsAbsence && direct.some(hasLostMember))
  // A late series either continues or becomes overdue, so the wait is short.
  if (!isLost) return !reportsAbsence && dependencies.readsPast && direct.some(hasLateMember) ? 'undecided' : null
  const isRemoved =
    membershipOf(view, labels.member_id) === 'removed' ||
    ((labels.member ?? labels.instance) !== undefined &&
      metrics.flatMap(ownSeries).some((series) => isOfRemovedMember(series, view)))
  return isRemoved ? 'subject-gone' : 'data-missing'
}

/** An aggregation leaves out labels, and PromQL adds some, so only the common ones are compared. */
const agrees = (ofSeries: Labels, labels: Labels) =>
  Object.entries(ofSeries).every(([name, value]) => (labels[name] ?? value) === value)

function intervalOf(series: SampleSeries, view: MetricView): number {
  const lastMs = newestMs(series, view)
  return lastMs - (series.rows[series.firstAfter(view.nowMs) - 2]?.atMs ?? lastMs)
}

/** Whether a series had stopped and no longer counted when the alert began. Its loss then cannot end the alert. */
function hadLeftBy(
  activeMs: number,
  metric: string,
  series: SampleSeries,
  windowMs: number,
  { readsPast }: Dependencies,
  view: MetricView,
): boolean {
  const silentMs = activeMs - newestMs(series, view)
  if (silentMs >= windowMs || (!readsPast && (endedMs(metric, series, view) ?? Infinity) <= activeMs)) return true
  // A scrape that fails takes longer, so one missed sample does not show that the member was known to be down.
  if (silentMs <= 2 * intervalOf(series, view)) return false
  if (!readsPast) return isOfDownMember(series, view) || isOfRemovedMember(series, view)
  return (
    series.kind !== 'gauge' && series.sum(series.firstAfter(activeMs - windowMs), series.firstAfter(activeMs)) === 0
  )
}

function isOverdue(series: SampleSeries, windowMs: number, view: MetricView): boolean {
  const lastMs = newestMs(series, view)
  // A rate needs a whole interval within its window.
  const lastUseMs = windowMs - (series.rows.at(-1)?.spanMs ?? 0)
  return view.nowMs - lastMs >= Math.min(lastUseMs, Math.max(minOverdueMs, missedSamples * intervalOf(series, view)))
}
