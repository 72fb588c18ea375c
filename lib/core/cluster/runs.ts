import { type HealthStatus, needsAttention } from './healthRule'

/** Says when a run, such as a Job or a build, is a problem (ADR 0095). */

/**
 * The positions are part of the file format, so only append.
 * - `running`: this includes a failed part, until the run that owns it has finished.
 * - `latest`: it has the latest result of its series.
 * - `repeated`: the same, and it failed like the run before it. Its health counts from the first of those failures.
 * - `past`: a later run has the result, or the run that owns it.
 * - `timed`: a running Job. Its own limit makes it Degraded, so it is no problem while it is Progressing.
 */
export const runStates = ['pending', 'running', 'latest', 'repeated', 'past', 'timed'] as const
export type RunState = (typeof runStates)[number]

export interface Run {
  /** The name that the runs of one schedule or pipeline share. */
  readonly series: string
  readonly state: RunState
  /** The run that owns it, as a pipeline's run owns those of its tasks. */
  readonly partOf: { readonly kind: string; readonly name: string } | null
  /** Set once it has finished, unless it is a part. */
  readonly result?: RunResult | undefined
}

export interface RunResult {
  /** A keyed hash that is equal for equal work. It is empty if all runs of the series do the same. */
  readonly work: string
  readonly createdMs: number
  readonly endedMs: number
}

/** The work of a Pod that someone is attached to. A series does not remember its exit code. */
export const interactiveWork = 'interactive'

/** A series remembers a failure for this long, unless equal work succeeds. A late or slow nightly run ends within it. */
export const failureMemoryMs = 36 * 3_600_000

export const isLatestRun = (run: Run | null | undefined): boolean =>
  run?.state === 'latest' || run?.state === 'repeated'

export interface RunHealth {
  readonly health: HealthStatus
  readonly healthSinceMs: number
  readonly run: Run | null
}

/** A run without a deadline may work for at least this long. */
export const overdueRunMs = 6 * 3_600_000

/** Progressing is the normal state of a run until it has waited or worked for this long. */
const overdueMs: Partial<Record<RunState, number>> = { pending: 600_000, running: overdueRunMs, latest: 600_000 }

export const earliestOverdueMs = Math.min(...Object.values(overdueMs))

/** These kinds are always runs. Their transitions have no `run` if retention kept an upgrade from deriving them again. */
export const runKinds: readonly string[] = ['Job', 'PipelineRun', 'TaskRun']

/** The time from which a workload in this state needs attention, or null if it does not. */
export function troubleFromMs({ health, healthSinceMs, run }: RunHealth): number | null {
  if (!needsAttention(health) || run?.state === 'past') return null
  if (!run || health === 'Degraded') return Number.NEGATIVE_INFINITY
  const afterMs = overdueMs[run.state]
  return afterMs === undefined ? null : healthSinceMs + afterMs
}

export const isTroubled = (step: RunHealth, atMs: number): boolean => (troubleFromMs(step) ?? Infinity) <= atMs

export const isRunningInTime = ({ health, run }: RunHealth): boolean =>
  health === 'Progressing' && run?.state === 'timed'

/** Equal for the runs of one schedule or pipeline. */
export const seriesId = (kind: string, namespace: string | null, { series, partOf }: Omit<Run, 'state'>): string =>
  `${partOf?.kind ?? kind} ${namespace ?? ''} ${series}`
