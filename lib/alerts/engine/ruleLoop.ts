import type { StreamTopic } from '../../contract'
import { AppError, errorMessage } from '../../core/errors'
import type { FailureLog } from '../../core/failureLog'
import { maxStepOf } from '../evaluation/stateMachine'
import type { EffectiveRule } from '../rules/effectiveRules'
import type { LeasedCluster } from './clusterLeases'
import { ClusterRules, type CycleOptions } from './clusterRules'
import { readChangeCounters, watchCommits } from './commitWatcher'
import { endCheckOf } from './endCheck'
import { EventFeeds } from './eventFeeds'
import type { EngineOptions } from './options'
import type { RuleCache, RuleGroup } from './ruleCache'
import { sourceCheckOf } from './sourceCheck'

/**
 * Evaluates one group of rules on each cluster that this process holds the lease for. A cluster is evaluated after a
 * commit to one of `topics`, when a pending period ends, and after `idleIntervals` intervals without either.
 */

export interface LoopOptions extends EngineOptions {
  readonly leased: () => readonly LeasedCluster[]
  readonly ruleCache: RuleCache
  readonly topics: readonly StreamTopic[]
  /** The minimum time between two evaluations, however often data is committed. */
  readonly spacingMs: number
  readonly group: RuleGroup
  /** Called after each cycle over all clusters, with the time up to which they are evaluated, or an error. */
  readonly onCycle: (outcome: { evaluatedMs: number } | { error: string }) => void
  readonly failureLog: FailureLog
}

/** Unchanged open alerts are rewritten this often, so that the UI shows their current value. */
const refreshAfterMs = 5_000
const retryAfterMs = 2_000
/** If no data arrives, rules are still evaluated after this many intervals, just after the next scrape is due. */
const idleIntervals = 1.2
/** A timer can fire slightly early. A cluster that is due this soon is evaluated at once. */
const earlyMs = 5
/** The loop pauses after each cycle, so that it normally uses at most 1/`cpuShareDivisor` of a core. */
const cpuShareDivisor = 4
/** Caps the pause after a cycle. With many clusters, an uncapped pause would delay every alert by over a minute. */
const maxPauseMs = 10_000
/** Caps `ClusterEntry.tookMs`. A longer time suggests a paused process, which must not advance pending alerts. */
const maxEvaluationMs = 2_000

interface ClusterEntry {
  readonly rules: ClusterRules
  /** The rule list that was last passed to `setRules`. */
  appliedRules: readonly EffectiveRule[] | null
  /** The start of the last successful evaluation, the change counters that it covered, and when the next one is due. */
  evaluated: { readonly atMs: number; readonly counters: string; readonly dueMs: number } | null
  /** How long the last evaluation took, up to `maxEvaluationMs`. */
  tookMs: number
}

export async function runRuleLoop(options: LoopOptions): Promise<void> {
  const { clock, signal, failureLog, group } = options
  const failureMessage = `cannot evaluate ${group === 'events' ? 'key change' : 'metric and state'} rules`
  const nextChange = watchCommits(options)
  const entries = new WeakMap<LeasedCluster, ClusterEntry>()
  while (!signal.aborted) {
    const startedMs = clock.nowMs()
    const fromMs = performance.now()
    let dueMs: number
    try {
      dueMs = await evaluateDue(options, entries)
      options.onCycle({ evaluatedMs: startedMs })
      failureLog.succeeded(failureMessage)
    } catch (error) {
      if (signal.aborted) return
      failureLog.failed(failureMessage, error)
      options.onCycle({ error: errorMessage(error) })
      await clock.sleep(retryAfterMs, signal)
      continue
    }
    const tookMs = performance.now() - fromMs
    await clock.sleep(Math.max(options.spacingMs, Math.min(maxPauseMs, tookMs * (cpuShareDivisor - 1))), signal)
    await nextChange(dueMs)
  }
}

/**
 * Evaluates every cluster that is due, and returns the time at which the next one is due if no data arrives. If a
 * cluster fails, the others are still evaluated, and the function then rejects with the first failure.
 */
async function evaluateDue(options: LoopOptions, entries: WeakMap<LeasedCluster, ClusterEntry>): Promise<number> {
  const { clock, ruleCache, group, topics } = options
  const idleMs = idleIntervals * options.settings().intervalMs
  const startedMs = clock.nowMs()
  const allCounters = await readChangeCounters(options.reader)
  await ruleCache.refresh()
  // The time between two evaluations counts toward an alert's pending period only if it is at most `maxStepMs`. Raise
  // that limit by the time spent on all clusters. Otherwise, the pending alerts of a large fleet would never fire.
  const cycleMs = options.leased().reduce((sum, leased) => sum + (entries.get(leased)?.tookMs ?? 0), 0)
  const maxStepMs = maxStepOf(options.settings().intervalMs) + 2 * cycleMs
  const failures: unknown[] = []
  let dueMs = startedMs + idleMs
  let count = 0
  for (const leased of options.leased()) {
    try {
      const entry = entries.get(leased) ?? (await resume(options, leased))
      entries.set(leased, entry)
      const counters = allCounters.get(leased.cluster.name) ?? {}
      const current = { atMs: startedMs, counters: topics.map((topic) => counters[topic]).join() }
      const last = entry.evaluated
      const isUnchanged =
        last?.counters === current.counters && entry.appliedRules === ruleCache.rules(group, leased.cluster)
      if (isUnchanged && startedMs < last.dueMs - earlyMs && last.atMs - startedMs < idleMs) {
        dueMs = Math.min(dueMs, last.dueMs)
        continue
      }
      // Database calls block this thread. Yield between clusters, so that lease renewals and notifications can run.
      if (count++ > 0) await new Promise(setImmediate)
      entry.evaluated = null
      const fromMs = clock.nowMs()
      const firingMs = await evaluate(options, leased, entry, { counters, maxStepMs })
      entry.tookMs = Math.max(0, Math.min(maxEvaluationMs, clock.nowMs() - fromMs))
      entry.evaluated = { ...current, dueMs: Math.min(startedMs + idleMs, firingMs + earlyMs) }
      dueMs = Math.min(dueMs, entry.evaluated.dueMs)
    } catch (error) {
      // NOT_OWNER is not a failure. It means that another process has taken over the cluster.
      if (!(error instanceof AppError && error.code === 'NOT_OWNER')) failures.push(error)
    }
    if (options.signal.aborted) return dueMs
  }
  if (failures.length > 0) throw failures[0]
  return dueMs
}

/** Restores the cluster's open alerts. Alerts of deleted rules go to the `measures` group, which ends them. */
async function resume(options: LoopOptions, { cluster }: LeasedCluster): Promise<ClusterEntry> {
  const { store, ruleCache, group, openView } = options
  const events = new Set(ruleCache.rules('events', cluster).map(({ id }) => id))
  const open = (await store.openAlerts(cluster.id)).filter(({ ruleId }) => events.has(ruleId) === (group === 'events'))
  const feeds =
    group === 'events' ? new EventFeeds(options.reader, cluster, await store.ruleFeeds(cluster.id)) : undefined
  return {
    rules: new ClusterRules(
      cluster,
      openView(cluster),
      open,
      feeds,
      sourceCheckOf(options.reader, cluster),
      endCheckOf(options.reader, cluster),
    ),
    appliedRules: null,
    evaluated: null,
    tookMs: 0,
  }
}

/** Returns the time at which the cluster's next pending period ends. */
async function evaluate(
  options: LoopOptions,
  leased: LeasedCluster,
  entry: ClusterEntry,
  cycleOptions: Pick<CycleOptions, 'counters' | 'maxStepMs'>,
): Promise<number> {
  const { cluster, lease, faults } = leased
  const { clock, signal, store, group } = options
  const rules = options.ruleCache.rules(group, cluster)
  if (rules !== entry.appliedRules) entry.rules.setRules(rules)
  entry.appliedRules = rules
  const cycle = await entry.rules.evaluateCycle({ nowMs: clock.nowMs(), signal, ...cycleOptions }, refreshAfterMs)
  const { alerts, steps, feeds } = cycle
  for (const { id, rule } of rules) {
    const operation = `cannot evaluate the rule ${rule.name} on ${cluster.name}`
    const fault = cycle.faults.find(({ ruleId }) => ruleId === id)
    if (fault === undefined) options.failureLog.succeeded(operation)
    else options.failureLog.failed(operation, fault.error)
  }
  const changed = faults.changed(group, cycle.faults)
  if (alerts.length > 0 || changed !== null || feeds !== undefined) {
    await store.writeEvaluation(lease, { alerts, steps, feeds, faults: changed?.faults ?? null })
    changed?.stored()
  }
  cycle.commit()
  return cycle.firingMs
}
