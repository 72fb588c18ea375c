import type { AlertRuleInput } from '../../contract'
import { dayMs } from '../../core/time/lengths'
import { severityRank } from '../../format/severity'
import { comparisonOperators } from '../../promql/operators'
import { type Labels, labelsKey, type Measured } from './measured'
import type { AlertState, AlertTransition, Hold, RuleState, RuleUpdate } from './ruleState'

/**
 * The alert state machine (inactive → pending → firing → resolved) is a pure function for live rules and backtests.
 *
 * Only observed time counts toward the pending period. If a restart, a pause or a clock jump puts two evaluations more
 * than `maxStepMs` apart, that time does not count. If the clock goes back, the evaluation is ignored. Neither case can
 * make an alert fire.
 */

export type RuleCondition = Pick<AlertRuleInput, 'comparison' | 'thresholds' | 'missingData'>

export interface TransitionOptions {
  /** The longest interval between two evaluations that still counts as observed time. */
  readonly maxStepMs: number
  readonly holdOf?: HoldOf | undefined
}

/** Returns a hold if the alert of a series must stay as it is, instead of becoming `next`. */
export type HoldOf = (series: SeriesInput, alert: AlertState | undefined, next: AlertState | null) => Hold | null

/** A pending alert starts over after an outage of this length. It matches Prometheus' default outage tolerance. */
export const outageToleranceMs = 3_600_000
/** A series that has been absent for this long is forgotten and no longer counts as missing. */
export const knownForMs = dayMs
const maxKnownSeries = 1_000

type Comparison = RuleCondition['comparison']
type Threshold = RuleCondition['thresholds'][number]

interface SeriesInput {
  readonly labels: Labels
  /** Null while the series has no data. */
  readonly measured: Measured | null
}

/** Returns `maxStepMs` for an evaluation interval. */
export function maxStepOf(intervalMs: number): number {
  return Math.max(30_000, 4 * intervalMs)
}

/** Advances a rule's state by one evaluation. `previous` is null for the first evaluation on a cluster. */
export function advanceRuleState(
  rule: RuleCondition,
  measured: readonly Measured[],
  previous: RuleState | null,
  nowMs: number,
  { maxStepMs, holdOf }: TransitionOptions,
): RuleUpdate {
  const sinceMs = previous === null ? 0 : nowMs - previous.evaluatedMs
  if (previous !== null && sinceMs <= 0) return { state: { ...previous, evaluatedMs: nowMs }, steps: [] }
  const observedMs = sinceMs <= maxStepMs ? sinceMs : 0
  const before = new Map((previous?.alerts ?? []).map((alert) => [alertKey(alert), alert]))
  const known = rule.missingData === 'fire' ? updateKnownSeries(measured, previous, nowMs) : []
  const transitions: AlertTransition[] = []
  const alerts: AlertState[] = []
  const thresholds = mostSevereFirst(rule)
  for (const series of seriesInputs(rule, measured, previous, known)) {
    let supersededBy: AlertState['supersededBy'] = null
    for (const threshold of thresholds) {
      const key = alertKey({ severity: threshold.severity, labels: series.labels })
      const previousAlert = unlessExpired(before.get(key), sinceMs)
      const evaluated =
        nextAlertState(rule, threshold, series, previousAlert, { nowMs, observedMs }) ??
        keptFiring(threshold, previousAlert, nowMs)
      const hold = (previousAlert ?? evaluated) && holdOf?.(series, previousAlert, evaluated)
      const next = hold ? previousAlert && { ...previousAlert, hold } : evaluated && released(evaluated)
      if (!next) continue
      if (previousAlert !== undefined) before.delete(key)
      if (previousAlert?.phase !== next.phase)
        transitions.push({ kind: next.phase, atMs: nowMs, alert: { ...next, supersededBy } })
      alerts.push({ ...next, supersededBy })
      if (next.phase === 'firing') supersededBy ??= threshold.severity
    }
  }
  // The remaining alerts have ended. Their condition is no longer true, or their severity was removed from the rule.
  const ended = [...before.values()].map((alert): AlertTransition => {
    return { kind: alert.phase === 'firing' ? 'resolved' : 'cancelled', atMs: nowMs, alert }
  })
  return { state: { evaluatedMs: nowMs, alerts, known }, steps: [...ended, ...transitions] }
}

const released = ({ hold: _, ...alert }: AlertState): AlertState => alert

/** When the first pending alert fires if its condition stays true. Alerts without data are left out, as they may be frozen. */
export function nextFiringMs({ thresholds }: RuleCondition, { alerts, evaluatedMs }: RuleState): number {
  return alerts.reduce((firstMs, { phase, value, severity, heldMs, hold }) => {
    const threshold =
      phase === 'pending' && value !== null && !hold && thresholds.find((one) => one.severity === severity)
    return threshold ? Math.min(firstMs, evaluatedMs + threshold.forMs - heldMs) : firstMs
  }, Number.POSITIVE_INFINITY)
}

const sortedThresholds = new WeakMap<RuleCondition['thresholds'], RuleCondition['thresholds']>()

/** Sorts the thresholds, most severe first. The result is cached, because every evaluation needs it. */
function mostSevereFirst({ thresholds }: RuleCondition): RuleCondition['thresholds'] {
  const known = sortedThresholds.get(thresholds)
  if (known !== undefined) return known
  const sorted = [...thresholds].sort((a, b) => severityRank[b.severity] - severityRank[a.severity])
  sortedThresholds.set(thresholds, sorted)
  return sorted
}

export function alertKey({ severity, labels }: Pick<AlertState, 'severity' | 'labels'>): string {
  return `${severity} ${labelsKey(labels)}`
}

function unlessExpired(alert: AlertState | undefined, sinceMs: number): AlertState | undefined {
  return alert?.phase === 'pending' && sinceMs > outageToleranceMs ? undefined : alert
}

/** Returns the state of an alert whose condition is false, or null if the alert ends. */
function keptFiring(
  { keepFiringForMs = 0 }: Threshold,
  alert: AlertState | undefined,
  nowMs: number,
): AlertState | null {
  if (alert?.phase !== 'firing' || keepFiringForMs === 0) return null
  const { clearedMs = nowMs } = alert
  return nowMs - clearedMs < keepFiringForMs ? { ...alert, clearedMs } : null
}

function nextAlertState(
  { comparison, missingData }: RuleCondition,
  threshold: Threshold,
  { labels, measured }: SeriesInput,
  previousAlert: AlertState | undefined,
  { nowMs, observedMs }: { nowMs: number; observedMs: number },
): AlertState | null {
  if (measured === null && missingData === 'resolve') return null
  // With `missingData: 'keep'`, an alert without data is frozen. It neither ends nor gets closer to firing.
  if (measured === null && missingData === 'keep')
    return previousAlert === undefined ? null : { ...previousAlert, value: null }
  if (measured !== null && !comparisonHolds(comparison, measured.value, threshold.value)) return null
  // If the previous evaluation had no data, the time since then does not count as observed.
  const countedMs = previousAlert?.hold || (previousAlert?.value === null && missingData === 'keep') ? 0 : observedMs
  const heldMs = previousAlert === undefined ? 0 : previousAlert.heldMs + countedMs
  const firing = previousAlert?.phase === 'firing' || heldMs >= threshold.forMs
  const value = measured === null || Number.isNaN(measured.value) ? null : measured.value
  const { details = {}, changes } = (measured?.details ? measured : previousAlert) ?? {}
  const lastAnnounced = previousAlert?.changes?.recent.at(-1) ?? previousAlert?.lastAnnounced
  return {
    severity: threshold.severity,
    labels,
    details,
    ...(changes ? { changes } : lastAnnounced && { lastAnnounced }),
    phase: firing ? 'firing' : 'pending',
    threshold: threshold.value,
    value,
    peak: moreExtreme(comparison, previousAlert?.peak ?? null, value),
    heldMs,
    activeMs: previousAlert?.activeMs ?? nowMs,
    firedMs: firing ? (previousAlert?.firedMs ?? nowMs) : null,
    supersededBy: null,
  }
}

/** Lists the series that have data, and the missing ones that have an alert or were seen before. */
function seriesInputs(
  rule: RuleCondition,
  measured: readonly Measured[],
  previous: RuleState | null,
  known: RuleState['known'],
): SeriesInput[] {
  const inputs = new Map<string, SeriesInput>()
  for (const one of measured) inputs.set(labelsKey(one.labels), { labels: one.labels, measured: one })
  const missing = [...(previous?.alerts ?? []), ...known].map(({ labels }) => labels)
  // Like Prometheus' absent(), a rule that has never seen a series gets one missing series without labels.
  if (rule.missingData === 'fire' && measured.length === 0 && known.length === 0) missing.push({})
  for (const labels of missing) {
    const key = labelsKey(labels)
    if (!inputs.has(key) && stillMissing(rule, labels, measured, known)) inputs.set(key, { labels, measured: null })
  }
  return [...inputs.values()]
}

/** Whether a series without data is still evaluated. With `missingData: 'fire'`, the series must be in `known`. */
function stillMissing(
  rule: RuleCondition,
  labels: Labels,
  measured: readonly Measured[],
  known: RuleState['known'],
): boolean {
  if (rule.missingData !== 'fire') return true
  const key = labelsKey(labels)
  if (known.some((one) => labelsKey(one.labels) === key)) return true
  return key === labelsKey({}) && measured.length === 0 && known.length === 0
}

function updateKnownSeries(
  measured: readonly Measured[],
  previous: RuleState | null,
  nowMs: number,
): RuleState['known'] {
  const seen = new Set(measured.map(({ labels }) => labelsKey(labels)))
  const gone = (previous?.known ?? []).filter(
    ({ labels, seenMs }) => !seen.has(labelsKey(labels)) && Math.abs(nowMs - seenMs) < knownForMs,
  )
  // `known` is lost in a restart, so it is rebuilt from the open alerts.
  const restored = previous !== null && previous.known.length === 0 ? previous.alerts : []
  const firing = new Map(restored.map(({ labels }) => [labelsKey(labels), { labels, seenMs: nowMs }]))
  const absent = [...firing].flatMap(([key, one]) => (seen.has(key) || key === labelsKey({}) ? [] : [one]))
  return [...measured.map(({ labels }) => ({ labels, seenMs: nowMs })), ...gone, ...absent].slice(0, maxKnownSeries)
}

/** NaN means that there was no observation, so it reaches no threshold. */
function comparisonHolds(comparison: Comparison, value: number, threshold: number): boolean {
  return comparison === 'any' || (!Number.isNaN(value) && comparisonOperators[comparison](value, threshold))
}

export function moreExtreme(comparison: Comparison, a: number | null, b: number | null): number | null {
  if (a === null || b === null) return a ?? b
  return comparison === '<' || comparison === '<=' ? Math.min(a, b) : Math.max(a, b)
}
