import type { StreamTopic } from '../../contract'
import { ScopeError, sentenceOf } from '../../core/errors'
import type { Troubles } from '../../core/troubles'
import { maxStepOf } from '../evaluation/step'
import type { EffectiveRule } from '../rules/effectiveRules'
import { ClusterRules } from './clusterRules'
import type { LeasedCluster } from './clusterShare'
import { Movements } from './movements'
import type { EngineOptions } from './options'
import type { RuleBook, RuleGroup } from './ruleBook'

/**
 * Evaluates one group of rules on each leased cluster. It runs after a change to the data that the rules read, and at
 * least once per interval.
 */

export interface LoopOptions extends EngineOptions {
  readonly leased: () => readonly LeasedCluster[]
  readonly book: RuleBook
  readonly topics: readonly StreamTopic[]
  /** The minimum time between two evaluations that commits trigger. */
  readonly spacingMs: number
  readonly group: RuleGroup
  /** Called after each cycle over all clusters, with its start time or its error. */
  readonly onRound: (outcome: { evaluatedMs: number } | { error: string }) => void
  readonly troubles: Troubles
}

/** Unchanged open alerts are rewritten this often, so that the UI shows their current value. */
const refreshAfterMs = 5_000
const retryAfterMs = 2_000
/** Without a commit, rules are evaluated after this many intervals, slightly later than the next scrape is due. */
const silenceIntervals = 1.2
/** The loop pauses after each cycle, so that it uses at most 1/`cpuShareDivisor` of a core. */
const busyShare = 4

interface HeldRules {
  readonly rules: ClusterRules
  /** The rule list that was last passed to `setRules`. */
  used: readonly EffectiveRule[] | null
}

export async function runRuleLoop(options: LoopOptions): Promise<void> {
  const { clock, signal, troubles, group } = options
  const part = `cannot evaluate ${group === 'events' ? 'key change' : 'metric and state'} rules`
  const movements = new Movements(options.reader, clock, options.topics, options.spacingMs)
  const held = new WeakMap<LeasedCluster, HeldRules>()
  while (!signal.aborted) {
    const startedMs = clock.nowMs()
    const fromMs = performance.now()
    try {
      await evaluateAll(options, held)
      options.onRound({ evaluatedMs: startedMs })
      troubles.over(part)
    } catch (error) {
      if (signal.aborted) return
      troubles.failed(part, error)
      options.onRound({ error: sentenceOf(error) })
      await clock.sleep(retryAfterMs, signal)
      continue
    }
    const tookMs = performance.now() - fromMs
    await clock.sleep(Math.max(options.spacingMs, tookMs * (busyShare - 1)), signal)
    // If the database cannot be read, the next evaluation reports it.
    await movements.next(startedMs + silenceIntervals * options.settings().intervalMs, signal).catch(() => undefined)
  }
}

/** Evaluates every cluster, even if one fails. Afterwards, rejects with the first failure. */
async function evaluateAll(options: LoopOptions, held: WeakMap<LeasedCluster, HeldRules>): Promise<void> {
  const failures: unknown[] = []
  for (const leased of options.leased()) {
    try {
      const entry = held.get(leased) ?? (await resume(options, leased))
      held.set(leased, entry)
      await evaluate(options, leased, entry)
    } catch (error) {
      // Another process has taken over the cluster.
      if (!(error instanceof ScopeError && error.code === 'NOT_OWNER')) failures.push(error)
    }
    if (options.signal.aborted) return
  }
  if (failures.length > 0) throw failures[0]
}

/** Restores the cluster's open alerts. Alerts of deleted rules go to the `measures` group, which ends them. */
async function resume({ store, book, group, openView }: LoopOptions, { cluster }: LeasedCluster): Promise<HeldRules> {
  const events = new Set((await book.rules('events', cluster)).map(({ id }) => id))
  const open = (await store.openAlerts(cluster.id)).filter(({ ruleId }) => events.has(ruleId) === (group === 'events'))
  return { rules: new ClusterRules(cluster, openView(cluster), open), used: null }
}

async function evaluate(
  options: LoopOptions,
  { cluster, lease, faults }: LeasedCluster,
  held: HeldRules,
): Promise<void> {
  const { clock, signal, store, group } = options
  const { intervalMs } = options.settings()
  const wanted = await options.book.rules(group, cluster)
  if (wanted !== held.used) held.rules.use(wanted)
  held.used = wanted
  const round = await held.rules.round(
    { nowMs: clock.nowMs(), maxStepMs: maxStepOf(intervalMs), signal },
    refreshAfterMs,
  )
  const { alerts, steps } = round
  const changed = faults.changed(group, round.faults)
  if (alerts.length > 0 || changed !== null) {
    await store.writeEvaluation(lease, { alerts, steps, faults: changed?.faults ?? null })
    changed?.stored()
  }
  round.commit()
  if (steps.length > 0) options.onSteps?.()
}
