import { z } from 'zod'
import type { RetentionPolicy } from '../contract'
import { dayMs } from '../core/time/lengths'
import { type Cutoffs, cutoffsOf } from '../store/interfaces/retention'

/** The cleanup frees unused values and thins derived data. It reads whole tables, so most runs skip it (ADR 0005). */

/** These equal the lifetimes of the one-minute and ten-minute rollups of metrics. */
const [minDetailsMs, minDerivedMs] = [14 * dayMs, 400 * dayMs]
const bytesPerChange = 300
/** A run that removes this share of the used space frees it at once. */
const largeShare = 0.02
export const nearLimitShare = 0.9

const storedState = z.object({ cleanup: z.object({ atMs: z.number(), policy: z.string() }) })
type Cleanup = z.infer<typeof storedState>['cleanup']

export const lastCleanupIn = (state: unknown) => storedState.safeParse(state).data?.cleanup
export const cleanupAt = (atMs: number, policy: RetentionPolicy): Cleanup => ({ atMs, policy: JSON.stringify(policy) })

export function isCleanupDue(
  last: Cleanup | undefined,
  run: { policy: RetentionPolicy; nowMs: number; removedChanges: number; usedBytes: number },
): boolean {
  return (
    last?.policy !== JSON.stringify(run.policy) ||
    Math.abs(run.nowMs - last.atMs) >= dayMs ||
    run.removedChanges * bytesPerChange >= run.usedBytes * largeShare ||
    run.usedBytes >= (run.policy.maxDatabaseBytes ?? Number.POSITIVE_INFINITY) * nearLimitShare
  )
}

/** Derived data stays complete for as long as the policy keeps any routine change. */
export function cleanupCutoffs(policy: RetentionPolicy, nowMs: number): Cutoffs {
  const cutoffs = cutoffsOf(policy, nowMs)
  const routineMs = Math.min(cutoffs.heartbeats ?? 0, cutoffs.events ?? 0, cutoffs.status ?? 0)
  return {
    ...cutoffs,
    details: Math.min(routineMs, nowMs - minDetailsMs),
    derived: Math.min(routineMs, nowMs - minDerivedMs),
  }
}
