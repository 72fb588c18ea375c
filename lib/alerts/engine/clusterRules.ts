import { isDeepStrictEqual } from 'node:util'
import { errorMessage } from '../../core/errors'
import { groupBy } from '../../core/groupBy'
import type { AlertInput, AlertTransitionInput, ClusterRef, QueuedChanges, RuleError, RuleFeed } from '../../store'
import { eventSourceOf } from '../evaluation/changeSource'
import { lostSamplesOf } from '../evaluation/lostSamples'
import { evaluateWithHolds, lacksSamples, type PreparedRule, prepareRule } from '../evaluation/preparedRule'
import type { AlertState, RuleState } from '../evaluation/ruleState'
import { nextFiringMs } from '../evaluation/stateMachine'
import { NotReady } from '../evaluation/states/state'
import type { ChangeCounters, ClusterView, MetricView } from '../evaluation/view'
import type { EffectiveRule } from '../rules/effectiveRules'
import type { EndReason, EndVerdict } from '../rules/endReasons'
import {
  alertIdOf,
  endedAlert,
  openAlert,
  queuedChanges,
  restoreRuleState,
  transitionRow,
  wasRuleEdited,
} from './alertRows'
import { type AnnouncedUpdate, AnnouncingRule } from './announcingRule'
import { type CheckedUpdate, withCheckedEnds } from './checkedEnds'
import type { EndCheck } from './endCheck'
import type { EventFeeds } from './eventFeeds'
import type { SourceCheck } from './sourceCheck'

type Step = AlertTransitionInput | QueuedChanges

/**
 * The result of evaluating all rules of one cluster once. It lists the rows to write. The in-memory state advances only
 * in `commit`, so a cycle whose write fails can simply be repeated.
 */

export interface EvaluationCycle {
  readonly nowMs: number
  readonly alerts: readonly AlertInput[]
  readonly steps: readonly Step[]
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
  /** Set if one change fires the rule. Its changes then come from a feed instead of the view. */
  readonly announcing: AnnouncingRule | null
  state: RuleState | null
  /** When this process first evaluated the rule's current measure. */
  firstCycleMs: number | null
  /** Since when the rule's data has not been ready. */
  waitingMs?: number | undefined
}

/** All clusters share the compiled form of a rule. */
const preparedRules = new WeakMap<EffectiveRule, PreparedRule>()
const yieldEveryMs = 8
/** A new rule that detects missing series waits up to this long (Prometheus' default rule interval) for samples. */
const firstSamplesMs = 60_000
/** A rule that waits for its data for no longer than this has no error. */
const maxWaitMs = 60_000

export class ClusterRules {
  readonly cluster: ClusterRef
  readonly #view: ClusterView
  readonly #feeds: Pick<EventFeeds, 'read'> | undefined
  readonly #lacksSource: SourceCheck | undefined
  readonly #checkEnd: EndCheck | undefined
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
    checkEnd?: EndCheck,
  ) {
    this.#checkEnd = checkEnd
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
      return {
        effective,
        prepared,
        announcing: eventSourceOf(effective.rule) === null ? null : new AnnouncingRule(effective.rule),
        state: last?.state ?? restoreRuleState(this.#open.get(effective.id) ?? []),
        firstCycleMs: isSameMeasure ? (last?.firstCycleMs ?? null) : null,
      }
    })
    const measured = this.#entries.map(({ announcing, prepared }) => (announcing ? announcing.burst : prepared))
    this.#view.setDependencies(measured.flatMap((prepared) => prepared?.dependencies ?? []))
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
    const steps: Step[] = []
    const faults: RuleError[] = []
    const end = (left: readonly AlertInput[], reason: EndReason) => {
      const ended = left.map((alert) => endedAlert(alert, nowMs, reason))
      alerts.push(...ended)
      steps.push(...ended.map((alert) => transitionRow(alert, alert.phase, nowMs)))
    }
    const fail = (ruleId: string, error: unknown) => {
      const sinceMs = this.#failingSinceMs.get(ruleId) ?? nowMs
      faults.push({ ruleId, clusterId: this.cluster.id, error: errorMessage(error), sinceMs })
    }
    let firingMs = events?.dueMs ?? Number.POSITIVE_INFINITY
    let yieldAtMs = performance.now() + yieldEveryMs
    for (const [index, current] of this.#entries.entries()) {
      const { effective, prepared, announcing } = current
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
        const fed = events?.rules.get(effective.id)
        const update: AnnouncedUpdate = announcing
          ? await announcing.advance(fed, view, current.state, { maxStepMs })
          : { ...(await evaluateWithHolds(prepared, view, current.state, { maxStepMs })), records: [] }
        const result = await withCheckedEnds(update, nowMs, this.#verdictsOf(current, view))
        states[index] = result.state
        current.waitingMs = undefined
        firingMs = Math.min(firingMs, nextFiringMs(effective.rule, result.state))
        const found = this.#rowsOf(current, result, nowMs)
        if (found.open.length > 0) open.set(effective.id, found.open)
        if (found.steps.length > 0 || fed?.changes.length || refresh)
          alerts.push(...found.open.filter((alert) => !announcing?.isFinal(alert, nowMs)))
        alerts.push(...found.ended)
        steps.push(...found.steps)
        if (result.error !== undefined) fail(effective.id, result.error)
      } catch (error) {
        // A rule that cannot be evaluated keeps its open alerts.
        if (last !== undefined) open.set(effective.id, last)
        current.waitingMs = error instanceof NotReady ? (current.waitingMs ?? nowMs) : undefined
        if (current.waitingMs === undefined || nowMs - current.waitingMs > maxWaitMs) fail(effective.id, error)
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

  #verdictsOf({ effective, prepared }: RuleEntry, view: MetricView) {
    const { rule } = effective
    const subject = { cluster: this.cluster, effective, unit: prepared.unit }
    let before: Map<string, AlertInput> | undefined
    return async (alert: AlertState, endsMs: number): Promise<EndVerdict> => {
      before ??= new Map(this.#open.get(effective.id)?.map((row) => [row.id, row]))
      const stored = before.get(alertIdOf(subject, alert))
      if (stored && wasRuleEdited(rule, stored)) return 'rule-changed'
      if (alert.phase === 'pending') return null
      const lost = lostSamplesOf(prepared, alert, endsMs, view)
      // The end of an announcement is not sent as a recovery.
      if (alert.changes !== undefined || this.#checkEnd === undefined) return lost
      const { severity, activeMs, firedMs } = alert
      const labels = stored?.labels ?? alert.labels
      const run = stored?.annotations.run ?? alert.details.run
      const { member_id: memberId } = alert.details
      const ending = { labels, severity, run, memberId, activeMs, startsMs: firedMs ?? activeMs, endsMs }
      return this.#checkEnd(rule, ending, view.nowMs, lost)
    }
  }

  #rowsOf(
    { effective, prepared }: RuleEntry,
    { state, steps: transitions, records, reasons }: CheckedUpdate,
    nowMs: number,
  ): { open: AlertInput[]; ended: AlertInput[]; steps: Step[] } {
    const subject = { cluster: this.cluster, effective, unit: prepared.unit }
    const open = state.alerts.map((alert) => openAlert(subject, alert, state.alerts, nowMs))
    const ended: AlertInput[] = []
    const steps = transitions.map(({ kind, alert }) => {
      if (kind !== 'resolved' && kind !== 'cancelled') {
        return transitionRow(openAlert(subject, alert, state.alerts, nowMs), kind, nowMs)
      }
      const last = endedAlert(openAlert(subject, alert, [], nowMs), nowMs, reasons.get(alert))
      ended.push(last)
      return transitionRow(last, kind, nowMs)
    })
    const queued = records.flatMap(({ alert, changes }) => queuedChanges(subject, alert, changes, nowMs))
    return { open, ended, steps: [...steps, ...queued] }
  }
}
