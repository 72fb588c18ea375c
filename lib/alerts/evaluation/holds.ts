import type { Freshness } from '../../contract'
import { minuteMs } from '../../core/time/lengths'
import { lookbackMs } from './dependencies'
import type { Labels } from './measured'
import { inputKnownUntilMs, type RuleInputs } from './ruleInputs'
import type { AlertState, Hold } from './ruleState'
import type { HoldOf } from './stateMachine'
import { metricsInput, type RuleInput } from './states/stateInputs'
import type { MetricView } from './view'

/** Decides which alerts stay as they are, because what their rule reads is not known up to now (ADR 0074). */

/** After a pause, workloads and problems must be derived. */
const settleMs = 20_000
/** A shorter interruption leaves no backlog, and the samples from before it are still valid. */
const shortPauseMs = 30_000
/** An alert that began this long after the last poll or scrape has its data from another source. */
const otherSourceAfterMs = 2 * minuteMs
/** Slow growth needs about an hour of samples for a forecast. */
const maxRefillMs = 90 * minuteMs

export interface HoldContext {
  readonly view: MetricView
  readonly freshness: Freshness
  /** The time of the last evaluation, if the engine has not run since then. */
  readonly pausedMs: number | null
}

export function holdsOf({ inputs, metrics, windowMs }: RuleInputs, { view, freshness, pausedMs }: HoldContext): HoldOf {
  const { nowMs } = view
  const waitMs = settleMs + (inputs.some(({ isCached }) => isCached) ? minuteMs : 0)
  const ageInput = inputs.find(({ isAge }) => isAge)
  const hasSampleAfter = (ms: number) =>
    metrics.some((metric) => view.series(metric).some(({ rows }) => (rows.at(-1)?.atMs ?? 0) > ms))

  function outdatedSince(input: RuleInput, labels: Labels, alert: AlertState | undefined): number | null {
    const asOfMs = inputKnownUntilMs(freshness, input, labels)
    if (asOfMs === null || input.kind === 'objects' || input.kind === 'findings') return asOfMs
    const laterMs = asOfMs + otherSourceAfterMs
    const hasOtherSource = (alert?.activeMs ?? 0) > laterMs || hasSampleAfter(Math.max(laterMs, nowMs - minuteMs))
    return hasOtherSource ? null : asOfMs
  }

  function isSettling({ asOfMs, outdatedMs }: Hold, isTrue: boolean, hasValue: boolean): boolean {
    if (outdatedMs - asOfMs <= shortPauseMs) return false
    // A rate or a forecast has no value until enough of its window is filled again.
    const refillMs = Math.min(outdatedMs - asOfMs, Math.max(windowMs, lookbackMs), maxRefillMs)
    if (!hasValue && inputs.includes(metricsInput) && nowMs - outdatedMs < refillMs) return true
    const awaitsSample = !isTrue && inputs.some(({ kind }) => kind === 'samples') && !hasSampleAfter(outdatedMs)
    return nowMs - outdatedMs < (awaitsSample ? lookbackMs : waitMs)
  }

  return ({ labels, measured }, alert, next) => {
    const holding = inputs.filter((input) => canHold(input, alert, next))
    if (holding.length === 0) return null
    const times = holding.flatMap((input) => outdatedSince(input, labels, alert) ?? [])
    if (alert !== undefined && pausedMs !== null) times.push(pausedMs)
    if (times.length > 0) return { asOfMs: alert?.hold?.asOfMs ?? Math.min(...times), outdatedMs: nowMs }
    // A problem that was about to alert before a pause has no alert yet, but must settle too.
    const pause = ageInput && view.lastPause?.(ageInput, labels)
    const hasValue = measured !== null && !Number.isNaN(measured.value)
    const hold = alert === undefined ? pause && { asOfMs: pause.fromMs, outdatedMs: pause.toMs } : alert.hold
    return hold !== undefined && isSettling(hold, next !== null, hasValue) ? hold : null
  }
}

function canHold(input: RuleInput, alert: AlertState | undefined, next: AlertState | null): boolean {
  if (input.kind === 'objects') return true
  if (input.kind === 'incident') return alert?.phase === 'firing' && next === null
  // The last scrape stays valid for minutes, which must not complete a pending period.
  return alert?.phase === 'firing' || (input === metricsInput && alert !== undefined)
}
