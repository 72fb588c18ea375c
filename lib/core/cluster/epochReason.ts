/** Whether an epoch began because etcd's history changed. The first epoch, a new scope and a new demo do not count. */
export const isRestoreReason = (reason: string | null): boolean =>
  reason !== null && !/^the (scope changed|demo started over)/.test(reason)

/** Whether an epoch began because the majority did not have the history that was recorded from one member. */
export const isDivergenceReason = (reason: string | null): boolean =>
  reason?.startsWith('recorded from a member') === true

/** A revision that rises by more than this across an outage was probably bumped by a restore. */
export const minRevisionBump = 100_000_000n
