import { type AlertRuleInput, type ChangeRecord, hasAlertPerChange } from '../../contract'
import { countedSeries } from '../evaluation/countedSeries'
import { evaluate, seriesLimit } from '../evaluation/evaluate'
import { eventSeries } from '../evaluation/eventSeries'
import { labelsKey } from '../evaluation/measured'
import { evaluateWithHolds, type PreparedRule, prepareRule } from '../evaluation/preparedRule'
import type { AlertState, RuleState, RuleUpdate } from '../evaluation/ruleState'
import { advanceRuleState, type TransitionOptions } from '../evaluation/stateMachine'
import type { MetricView } from '../evaluation/view'
import { splitAtBurst } from '../rules/burstRule'
import type { FedRule } from './eventFeeds'

export interface AnnouncedUpdate extends RuleUpdate {
  /** The new changes of each alert that can have more than one. */
  readonly records: readonly { readonly alert: AlertState; readonly changes: readonly ChangeRecord[] }[]
  /** Why the burst could not be measured. The changes are announced anyway. */
  readonly error?: unknown
}

/**
 * A rule that one change fires. Its higher thresholds, which need several changes, are evaluated like a rule of their
 * own that measures a rate. Their alerts (bursts) are therefore conditions, and inhibit no announcement.
 */
export class AnnouncingRule {
  readonly #rule: AlertRuleInput
  readonly #isPerChange: boolean
  readonly burst: PreparedRule | null

  constructor(rule: AlertRuleInput) {
    const { announcing, burst } = splitAtBurst(rule)
    this.#rule = announcing
    this.#isPerChange = hasAlertPerChange(rule)
    this.burst = burst && prepareRule(burst)
  }

  /** Whether the stored alert needs no update. That of a single change stays as it was first written. */
  isFinal({ value, activeMs }: Pick<AlertState, 'value' | 'activeMs'>, nowMs: number): boolean {
    return this.#isPerChange && value === 1 && activeMs !== nowMs
  }

  async advance(
    fed: FedRule | undefined,
    view: MetricView,
    previous: RuleState | null,
    options: TransitionOptions,
  ): Promise<AnnouncedUpdate> {
    const { nowMs } = view
    const isBurst = (alert: AlertState) => this.burst !== null && hasThresholdOf(this.burst.rule, alert)
    const isOwn = (alert: AlertState) => hasThresholdOf(this.#rule, alert)
    const own = previous?.alerts.filter(isOwn).map(asEvent) ?? []
    // An alert whose threshold was removed ends as what it was.
    const removed = previous?.alerts.filter((alert) => !isOwn(alert) && !isBurst(alert)) ?? []
    const before = previous && { ...previous, alerts: [...own, ...removed] }
    const seriesOf = this.#isPerChange ? eventSeries : countedSeries
    const found = fed && seriesOf(fed.source, previous && { ...previous, alerts: own }, fed.changes, nowMs)
    const { state, steps } = advanceRuleState(this.#rule, found?.series ?? [], before, nowMs, options)
    const records = state.alerts.flatMap((alert) => {
      const changes = found?.records.get(labelsKey(alert.labels))
      return changes === undefined || alert.phase !== 'firing' ? [] : { alert, changes }
    })
    if (this.burst === null) return { state, steps, records }
    const bursts = previous && { ...previous, alerts: previous.alerts.filter(isBurst) }
    const withBursts = (alerts: readonly AlertState[] = []) => ({ ...state, alerts: [...state.alerts, ...alerts] })
    try {
      const burstView = withoutRareSeries(view, this.burst.rule)
      const update = await evaluateWithHolds(this.burst, burstView, bursts, options)
      const alerts = withCountedChanges(update.state.alerts, this.burst, burstView)
      return { state: withBursts(alerts), steps: [...steps, ...update.steps], records }
    } catch (error) {
      return { state: withBursts(bursts?.alerts), steps, records, error }
    }
  }
}

const hasThresholdOf = ({ thresholds }: AlertRuleInput, alert: AlertState) =>
  thresholds.some(({ severity }) => severity === alert.severity)

/** An alert that was opened while its rule only measured a rate announces its newest change, and the following ones. */
function asEvent(alert: AlertState): AlertState {
  const { changeId: id, author = '' } = alert.details
  if (alert.changes !== undefined || id === undefined) return alert
  const { lastAnnounced } = alert
  const number = (lastAnnounced?.number ?? 0) + 1
  const recent = [
    lastAnnounced?.id === id ? lastAnnounced : { id, number, atMs: alert.activeMs, atSource: 'bound', author },
  ]
  return { ...alert, changes: { recent, talliedThrough: id } }
}

/** A burst keeps enough changes to show whether those after a silence reach its threshold, within these bounds. */
const minBurstChanges = 100
const maxBurstChanges = 1_000

function withCountedChanges(
  bursts: readonly AlertState[],
  { expression }: PreparedRule,
  view: MetricView,
): readonly AlertState[] {
  if (bursts.length === 0) return bursts
  const series = new Map(evaluate(expression, view).map((one) => [labelsKey(one.labels), one]))
  return bursts.map((alert) => {
    const { value, counted } = series.get(labelsKey(alert.labels)) ?? {}
    // An alert that is held or kept firing has an earlier value, and keeps the changes of that.
    if (counted === undefined || value !== alert.value) return alert
    return { ...alert, burst: counted(Math.min(Math.max(alert.threshold + 1, minBurstChanges), maxBurstChanges)) }
  })
}

/** In a flood, the series that reach no threshold would exceed the limit, and hide a burst among them. */
function withoutRareSeries(view: MetricView, { thresholds }: AlertRuleInput): MetricView {
  const lowest = Math.min(...thresholds.map(({ value }) => value))
  const changes: MetricView['changes'] = (...selector) => {
    const all = view.changes(...selector)
    return all.length > seriesLimit ? all.filter(({ value }) => value >= lowest) : all
  }
  return { ...view, changes, memo: new Map() }
}
