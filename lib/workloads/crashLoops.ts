import { crashLoopMs } from '../kubernetes/kinds/podState'
import type { StoredInsight, WorkloadStepRow } from '../store'
import type { Entry } from './model'

/**
 * A crash loop normally ends soon after a container outlives its previous run. If run times are uneven, it then starts
 * again. Such a relapse continues the earlier period, and ends only when the kubelet resets its back-off.
 */

const minRecoveryMs = 120_000

export interface CrashLoop {
  readonly sinceMs: number
  /** When the workload became healthy again. Null if it has not. */
  readonly recoveredMs: number | null
}

/** Returns the workload's last crash loop after one more transition. */
export function nextCrashLoop(known: CrashLoop | null, step: WorkloadStepRow): CrashLoop | null {
  if (step.healthReason === 'PodsCrashing') return { sinceMs: step.healthSinceMs, recoveredMs: null }
  return known?.recoveredMs === null && step.health === 'Healthy'
    ? { ...known, recoveredMs: step.healthSinceMs }
    : known
}

/** Returns the start of the period that a relapse continues, or null if the workload's Pods have not relapsed. */
export function relapseSinceMs(
  { podProblems }: Entry,
  loop: CrashLoop | null,
  previous: StoredInsight | null,
  atMs: number,
): number | null {
  if (previous !== null && (previous.untilMs ?? Infinity) > atMs) return previous.fromMs
  const recoveredMs = loop?.recoveredMs ?? previous?.untilMs ?? null
  if (loop === null || recoveredMs === null) return null
  // A container that was healthy for longer than it had been crashing has recovered.
  if (atMs - recoveredMs > Math.min(crashLoopMs, Math.max(minRecoveryMs, recoveredMs - loop.sinceMs))) return null
  const hasRelapsed = [...(podProblems ?? [])].some(
    ([{ facts }, { kind, untilMs = Infinity }]) =>
      kind === 'PodsCrashing' &&
      untilMs > atMs &&
      (facts.pod?.state.restarts ?? 0) >= 2 &&
      (facts.createdMs ?? Infinity) < recoveredMs,
  )
  return hasRelapsed ? loop.sinceMs : null
}
