import { sentenceOf } from '../../core/errors'
import type { AlertInput, AlertStepInput, ClusterRef, RuleFault } from '../../store'
import { evaluateRule, type PreparedRule, prepareRule } from '../evaluation/preparedRule'
import type { AlertStep, RuleState } from '../evaluation/ruleState'
import type { ClusterView } from '../evaluation/view'
import type { EffectiveRule } from '../rules/effectiveRules'
import { endedAlert, openAlert, rememberedState, stepOf } from './outcome'

/**
 * The result of evaluating all rules of one cluster once. It lists the rows to write. The in-memory state advances only
 * in `commit`, so a cycle whose write fails can simply be repeated.
 */

export interface Round {
  readonly nowMs: number
  readonly alerts: readonly AlertInput[]
  readonly steps: readonly AlertStepInput[]
  readonly faults: readonly RuleFault[]
  /** Applies the new rule states. Call it after the cycle's rows are stored. */
  commit(): void
}

export interface RoundOptions {
  readonly nowMs: number
  readonly maxStepMs: number
  readonly signal: AbortSignal
}

interface Held {
  readonly effective: EffectiveRule
  readonly prepared: PreparedRule
  state: RuleState | null
}

/** A long evaluation cycle yields to the event loop this often. */
const stepBudgetMs = 8

export class ClusterRules {
  readonly cluster: ClusterRef
  readonly #view: ClusterView
  #held: readonly Held[] = []
  /** The stored open alerts by rule ID. Alerts of removed rules stay here until the next cycle ends them. */
  #open: Map<string, readonly AlertInput[]>
  #faultsSinceMs = new Map<string, number>()
  /** When unchanged open alerts were last rewritten. */
  #refreshedMs = Number.NEGATIVE_INFINITY

  constructor(cluster: ClusterRef, view: ClusterView, open: readonly AlertInput[]) {
    this.cluster = cluster
    this.#view = view
    const byRule = new Map<string, AlertInput[]>()
    for (const alert of open) byRule.set(alert.ruleId, [...(byRule.get(alert.ruleId) ?? []), alert])
    this.#open = byRule
  }

  /** Sets the rules for the following cycles. An existing rule keeps its state, even if it was edited. */
  use(rules: readonly EffectiveRule[]): void {
    const before = new Map(this.#held.map((held) => [held.effective.id, held]))
    this.#held = rules.map((effective) => ({
      effective,
      prepared: prepareRule(effective.rule),
      state: before.get(effective.id)?.state ?? rememberedState(this.#open.get(effective.id) ?? []),
    }))
    this.#view.cover(this.#held.map((held) => held.prepared.needs))
  }

  /** Evaluates every rule. Unchanged open alerts are rewritten with their current value every `refreshAfterMs`. */
  async round({ nowMs, maxStepMs, signal }: RoundOptions, refreshAfterMs: number): Promise<Round> {
    const view = await this.#view.at(nowMs, signal)
    const refresh = nowMs - this.#refreshedMs >= refreshAfterMs || nowMs < this.#refreshedMs
    const open = new Map<string, readonly AlertInput[]>()
    const states: RuleState[] = []
    const alerts: AlertInput[] = []
    const steps: AlertStepInput[] = []
    const faults: RuleFault[] = []
    let yieldAtMs = performance.now() + stepBudgetMs
    for (const [at, held] of this.#held.entries()) {
      const { effective, prepared } = held
      try {
        const stepped = evaluateRule(prepared, view, held.state, { maxStepMs })
        states[at] = stepped.state
        const found = this.#rowsOf(held, stepped.state, stepped.steps, nowMs)
        if (found.open.length > 0) open.set(effective.id, found.open)
        if (found.steps.length > 0 || refresh) alerts.push(...found.open)
        alerts.push(...found.ended)
        steps.push(...found.steps)
      } catch (error) {
        // A rule that cannot be evaluated keeps its open alerts.
        const last = this.#open.get(effective.id)
        if (last !== undefined) open.set(effective.id, last)
        const sinceMs = this.#faultsSinceMs.get(effective.id) ?? nowMs
        faults.push({ ruleId: effective.id, clusterId: this.cluster.id, error: sentenceOf(error), sinceMs })
      }
      if (performance.now() < yieldAtMs) continue
      await new Promise(setImmediate)
      signal.throwIfAborted()
      yieldAtMs = performance.now() + stepBudgetMs
    }
    for (const [ruleId, left] of this.#open) {
      if (this.#held.some((held) => held.effective.id === ruleId)) continue
      const ended = left.map((alert) => endedAlert(alert, nowMs))
      alerts.push(...ended)
      steps.push(...ended.map((alert) => stepOf(alert, alert.phase, nowMs)))
    }
    const held = this.#held
    return {
      nowMs,
      alerts,
      steps,
      faults,
      commit: () => {
        for (const [at, one] of held.entries()) one.state = states[at] ?? one.state
        this.#open = open
        this.#faultsSinceMs = new Map(faults.map((fault) => [fault.ruleId, fault.sinceMs]))
        if (refresh) this.#refreshedMs = nowMs
      },
    }
  }

  #rowsOf(
    { effective, prepared }: Held,
    state: RuleState,
    taken: readonly AlertStep[],
    nowMs: number,
  ): { open: AlertInput[]; ended: AlertInput[]; steps: AlertStepInput[] } {
    const subject = { cluster: this.cluster, effective, unit: prepared.unit }
    const open = state.alerts.map((alert) => openAlert(subject, alert, state.alerts, nowMs))
    const ended: AlertInput[] = []
    const steps = taken.map(({ kind, alert }) => {
      if (kind !== 'resolved' && kind !== 'cancelled') {
        return stepOf(openAlert(subject, alert, state.alerts, nowMs), kind, nowMs)
      }
      const last = endedAlert(openAlert(subject, alert, [], nowMs), nowMs)
      ended.push(last)
      return stepOf(last, kind, nowMs)
    })
    return { open, ended, steps }
  }
}
