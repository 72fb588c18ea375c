import { isLongRun } from '../../support/longRun'

/** A periodic job of the product. */
export interface Job {
  readonly intervalMs: number
  lastRunMs(): Promise<number>
}

const hangMs = 120_000

/**
 * Returns a function that tells whether `limitMs` has passed. The long run measures real time. The short run counts
 * one interval for each run of `job`, so a slow machine gives the product more time but no more attempts.
 */
export function startDeadline(limitMs: number, job: Job): () => Promise<boolean> {
  const startedMs = Date.now()
  let [runs, countedMs] = [0, startedMs]
  return async () => {
    if (isLongRun) return Date.now() - startedMs >= limitMs
    if (runs * job.intervalMs >= limitMs) return true
    const ranMs = await job.lastRunMs()
    // The additional polls around a leader change do not count. The tolerance allows for timer jitter.
    if (ranMs - countedMs >= 0.9 * job.intervalMs) [runs, countedMs] = [runs + 1, ranMs]
    return Date.now() - startedMs >= hangMs
  }
}
