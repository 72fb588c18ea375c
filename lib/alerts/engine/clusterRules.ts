import { isDeepStrictEqual } from 'node:util'
import { hasAlertPerChange, isChangeEvent } from '../../contract'
import { errorMessage } from '../../core/errors'
import { groupBy } from '../../core/groupBy'
import type { AlertInput, AlertTransitionInput, ClusterRef, RuleError, RuleFeed } from '../../store'
import { eventSourceOf } from '../evaluation/changeSource'
import { countedSeries, eventSeries, withChangeTimes } from '../evaluation/eventSeries'
import { lostSamplesOf } from '../evaluation/lostSamples'
import { evaluateWithHolds, lacksSamples, type PreparedRule, prepareRule } from '../evaluation/preparedRule'
import type { AlertTransition, RuleState } from '../evaluation/ruleState'
import { advanceRuleState, nextFiringMs } from '../evaluation/stateMachine'
import type { ChangeCounters, ClusterView, MetricView } from '../evaluation/view'
import type { EffectiveRule } from '../rules/effectiveRules'
import type { EndReason } from '../rules/endReasons'
import { endedAlert, openAlert, restoreRuleState, transitionRow, wasRuleEdited } from './alertRows'
import type { EventFeeds } from './eventFeeds'
import type { SourceCheck } from './sourceCheck'

/**
 * The result of evaluating all rules of one cluster once. It lists the rows to write. The in-memory state advances only
 * in `commit`, so a cycle whose write fails can simply be repeated.
 */

export interface EvaluationCycle {
  readonly nowMs: number
  readonly alerts: readonly AlertInput[]
  readonly steps: readonly AlertTransitionInput[]
  readonly faults: readonly RuleError[]
  readonly feeds: readonly RuleFeed[] | undefined
  /** When the next pending period ends, or a waiting change is checked again. Infinite if there is neither. */
  readonly firingMs: number
  /** Applies the new rule states. Call it after the cycle's rows are stored. */
  commit(): void
}

export interface CycleOptions {
  readonly nowMs: number
  readonly maxStepMs: number
  readonly signal: AbortSignal
  readonly counters?: ChangeCounters
}

interface RuleEntry {
  readonly effective: EffectiveRule
  readonly prepared: PreparedRule
  /** True if one change fires the rule. Its changes then come from a feed instead of the view. */
  readonly isFed: boolean
  state: RuleState | null
  /** When this process first evaluated the rule's current measure. */
  firstCycleMs: number | null
}

/** All clusters share the compiled form of a rule. */
const preparedRules = new WeakMap<EffectiveRule, PreparedRule>()
const yieldEveryMs = 8
/** A new rule that detects missing series waits up to this long (Prometheus' default rule interval) for samples. */
const firstSamplesMs = 60_000

export class ClusterRules {
  readonly cluster: ClusterRef
  readonly #view: ClusterView
  readonly #feeds: Pick<EventFeeds, 'read'> | undefined
  readonly #lacksSource: SourceCheck | undefined
  #entries: readonly RuleEntry[] = []
  /** The stored open alerts by rule ID. Alerts of removed rules stay here until the next cycle ends them. */
  #open: Map<string, readonly AlertInput[]>
  #failingSinceMs = new Map<string, number>()
  /** When unchanged open alerts were last rewritten. */
  #refreshedMs = Number.NEGATIVE_INFINITY

  constructor(
    cluster: ClusterRef,
    view: ClusterView,
    open: readonly AlertInput[],
    feeds?: Pick<EventFeeds, 'read'>,
    lacksSource?: SourceCheck,
  ) {
    this.#lacksSource = lacksSource
    this.#feeds = feeds
    this.cluster = cluster
    this.#view = view
    this.#open = groupBy(open, ({ ruleId }) => ruleId)
  }

  /** Sets the rules for the following cycles. An existing rule keeps its state, even if it was edited. */
  setRules(rules: readonly EffectiveRule[]): void {
    const before = new Map(this.#entries.map((entry) => [entry.effective.id, entry]))
    this.#entries = rules.map((effective) => {
      const last = before.get(effective.id)
      const isSameMeasure = isDeepStrictEqual(last?.effective.rule.measure, effective.rule.measure)
      const prepared = preparedRules.get(effective) ?? prepareRule(effective.rule)
      preparedRules.set(effective, prepared)
      const isFed = eventSourceOf(effective.rule) !== null
      const state = last?.state ?? restoreRuleState(this.#open.get(effective.id) ?? [])
      return {
        effective,
        prepared,
        isFed,
        state: isFed ? withChangeTimes(state) : state,
        firstCycleMs: isSameMeasure ? (last?.firstCycleMs ?? null) : null,
      }
    })
    const measured = this.#entries.filter(({ isFed }) => !isFed)
    this.#view.setDependencies(measured.map((entry) => entry.prepared.dependencies))
  }

  /** Evaluates every rule. Unchanged open alerts are rewritten with their current value every `refreshAfterMs`. */
  async evaluateCycle(options: CycleOptions, refreshAfterMs: number): Promise<EvaluationCycle> {
    const { nowMs, maxStepMs, signal, counters } = options
    const view = await this.#view.at(nowMs, signal, counters)
    // The state machine ignores an evaluation unless the time has advanced, and that would lose its changes.
    const hasAdvanced = this.#entries.every(({ state }) => state === null || nowMs > state.evaluatedMs)
    const rules = this.#entries.map(({ effective }) => effective)
    const events = await this.#feeds?.read(rules, options, hasAdvanced)
    const refresh = nowMs - this.#refreshedMs >= refreshAfterMs || nowMs < this.#refreshedMs
    const open = new Map<string, readonly AlertInput[]>()
    const states: RuleState[] = []
    const alerts: AlertInput[] = []
    const steps: AlertTransitionInput[] = []
    const faults: RuleError[] = []
    const end = (left: readonly AlertInput[], reason: EndReason) => {
      const ended = left.map((alert) => endedAlert(alert, nowMs, reason))
      alerts.push(...ended)
      steps.push(...ended.map((alert) => transitionRow(alert, alert.phase, nowMs)))
    }
    let firingMs = events?.dueMs ?? Number.POSITIVE_INFINITY
    let yieldAtMs = performance.now() + yieldEveryMs
    for (const [index, current] of this.#entries.entries()) {
      const { effective, prepared } = current
      const last = this.#open.get(effective.id)
      current.firstCycleMs = Math.min(nowMs, current.firstCycleMs ?? nowMs)
      if (await this.#lacksSource?.(effective.rule, nowMs)) {
        states[index] = { evaluatedMs: nowMs, alerts: [], known: [] }
        end(last ?? [], 'no-source')
        continue
      }
      if (nowMs - current.firstCycleMs < firstSamplesMs && lacksSamples(prepared, view)) {
        if (last !== undefined) open.set(effective.id, last)
        continue
      }
      try {
        if (events?.errors.has(effective.id)) throw events.errors.get(effective.id)
        const { source, changes = [] } = events?.rules.get(effective.id) ?? {}
        const seriesOf = hasAlertPerChange(effective.rule) ? eventSeries : countedSeries
        const series = current.isFed && (source ? seriesOf(source, current.state, changes, nowMs) : [])
        const result = series
          ? advanceRuleState(effective.rule, series, current.state, nowMs, { maxStepMs })
          : await evaluateWithHolds(prepared, view, current.state, { maxStepMs })
        states[index] = result.state
        firingMs = Math.min(firingMs, nextFiringMs(effective.rule, result.state))
        const found = this.#rowsOf(current, result.state, result.steps, view)
        if (found.open.length > 0) open.set(effective.id, found.open)
        // The alert of a single change stays as it was first written.
        const isWritten = (alert: AlertInput) =>
          isChangeEvent(alert) && seriesOf === eventSeries && alert.value === 1 && alert.activeMs !== nowMs
        if (found.steps.length + changes.length > 0 || refresh)
          alerts.push(...found.open.filter((alert) => !isWritten(alert)))
        alerts.push(...found.ended)
        steps.push(...found.steps)
      } catch (error) {
        // A rule that cannot be evaluated keeps its open alerts.
        if (last !== undefined) open.set(effective.id, last)
        const sinceMs = this.#failingSinceMs.get(effective.id) ?? nowMs
        faults.push({ ruleId: effective.id, clusterId: this.cluster.id, error: errorMessage(error), sinceMs })
      }
      if (performance.now() < yieldAtMs) continue
      await new Promise(setImmediate)
      signal.throwIfAborted()
      yieldAtMs = performance.now() + yieldEveryMs
    }
    for (const [ruleId, left] of this.#open) {
      if (!this.#entries.some((current) => current.effective.id === ruleId)) end(left, 'rule-removed')
    }
    const current = this.#entries
    return {
      nowMs,
      alerts,
      steps,
      faults,
      feeds: events?.feeds,
      firingMs,
      commit: () => {
        events?.commit()
        for (const [index, one] of current.entries()) one.state = states[index] ?? one.state
        this.#open = open
        this.#failingSinceMs = new Map(faults.map((fault) => [fault.ruleId, fault.sinceMs]))
        if (refresh) this.#refreshedMs = nowMs
      },
    }
  }

  #rowsOf(
    { effective, prepared }: RuleEntry,
    state: RuleState,
    transitions: readonly AlertTransition[],
    view: MetricView,
  ): { open: AlertInput[]; ended: AlertInput[]; steps: AlertTransitionInput[] } {
    const { nowMs } = view
    const subject = { cluster: this.cluster, effective, unit: prepared.unit }
    const open = state.alerts.map((alert) => openAlert(subject, alert, state.alerts, nowMs))
    const ended: AlertInput[] = []
    const before = new Map(transitions.length === 0 ? [] : this.#open.get(effective.id)?.map((row) => [row.id, row]))
    const steps = transitions.map(({ kind, alert }) => {
      if (kind !== 'resolved' && kind !== 'cancelled') {
        return transitionRow(openAlert(subject, alert, state.alerts, nowMs), kind, nowMs)
      }
      const row = openAlert(subject, alert, [], nowMs)
      const stored = before.get(row.id)
      const lost = kind === 'resolved' ? lostSamplesOf(prepared, alert.labels, view) : null
      const last = endedAlert(row, nowMs, stored && wasRuleEdited(effective.rule, stored) ? 'rule-changed' : lost)
      ended.push(last)
      return transitionRow(last, kind, nowMs)
    })
    return { open, ended, steps }
  }
}
