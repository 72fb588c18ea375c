import type { StoredInsight, WorkloadStepRow } from '../store'
import { type HealthChange, insightsAt, isDeadline, stepAt } from '../store/interfaces/workloads'
import { type InsightContext, insightsOf } from './insights'
import type { Entry } from './model'
import { sameInsights, stepOf } from './steps'

/**
 * Computes what time alone does to a workload (ADR 0006). Invariant: a workload is evaluated at each time at which
 * something is due, so the result does not depend on when the derivation runs.
 */

export interface TimedState {
  readonly insights: readonly StoredInsight[]
  /** The changes since the workload was last evaluated for a write, oldest first. */
  readonly healthChanges: readonly HealthChange[]
  /** When the workload must be evaluated again. Null if nothing depends on time. */
  readonly nextMs: number | null
}

export interface IdleWorkload {
  readonly entry: Entry
  readonly last: WorkloadStepRow
  readonly context: Omit<InsightContext, 'departures' | 'previous' | 'atMs'>
}

export const timeless: TimedState = { insights: [], healthChanges: [], nextMs: null }

/** Returns the state at `toMs`, if nothing that affects the workload was written until then. */
export function stateAt(workload: IdleWorkload, known: TimedState, toMs: number): TimedState {
  let state = known
  while (state.nextMs !== null && state.nextMs <= toMs) state = nextState(workload, state, state.nextMs)
  return state
}

/** Returns the insight row of a state, with everything that will happen unless something is written. */
export function rowWithForecast(workload: IdleWorkload, known: TimedState): readonly StoredInsight[] {
  // A stored deadline can be later than the real one, until a write shows that the cluster works.
  const deadlines = known.insights.filter(isDeadline)
  const forecast: StoredInsight[] = []
  let state = known
  while (state.nextMs !== null) {
    const { nextMs: atMs, insights: before } = state
    state = nextState(workload, state, atMs, deadlines)
    for (const one of insightsAt(state.insights, atMs)) {
      if (before.some((other) => sameInsights([other], [one]))) continue
      // Each Pod can become due at another time. The first and the last version of a kind bound the row's size.
      const [, second] = forecast.filter(({ kind }) => kind === one.kind)
      if (second !== undefined) forecast.splice(forecast.indexOf(second), 1)
      forecast.push({ ...one, fromMs: atMs, isForecast: true })
    }
  }
  return rowOf({ insights: [...known.insights, ...forecast], healthChanges: state.healthChanges })
}

/** Returns the insight row of a state, with only what has happened. */
export function rowOf({ insights, healthChanges }: Omit<TimedState, 'nextMs'>): readonly StoredInsight[] {
  const [first, ...others] = insights
  return first === undefined || healthChanges.length === 0 ? insights : [{ ...first, healthChanges }, ...others]
}

/** Returns the state that a stored row had at `atMs`. The row can be from a later time if revisions are derived again. */
export function stateOfRow(row: readonly StoredInsight[], atMs: number): TimedState {
  return {
    insights: row.filter(({ isForecast }) => !isForecast).map(({ healthChanges: _, ...insight }) => insight),
    healthChanges: row.flatMap(({ healthChanges = [] }) => healthChanges).filter((change) => change.atMs <= atMs),
    nextMs: atMs,
  }
}

function nextState(
  { entry, last, context }: IdleWorkload,
  { insights: previous, healthChanges }: TimedState,
  atMs: number,
  deadlines?: readonly StoredInsight[],
): TimedState {
  const { insights: found, nextMs } = insightsOf(entry, { ...context, departures: null, previous, atMs })
  const insights = deadlines === undefined ? found : [...found.filter((one) => !isDeadline(one)), ...deadlines]
  const stored = { ...last, insights: rowOf({ insights, healthChanges }) }
  const at = { revision: last.revision, atMs }
  const step = stepOf(entry, 'workload', context.model, insights, stored, at, context.succeededMs)
  const { health, healthReason, healthSinceMs } = step
  const shown = stepAt(stored, atMs)
  const isShown = health === shown.health && healthReason === shown.healthReason
  const change = { atMs, health, healthReason, healthSinceMs }
  return { insights, healthChanges: isShown ? healthChanges : [...healthChanges, change], nextMs }
}
