export interface WatchLimits {
  /** The limits of the consumer's queue. The stream pauses at either limit, and resumes at half of both. */
  readonly queueBytes: number
  readonly queueEvents: number
  /** The size limit of the reorder buffer, which holds catch-up segments that wait for an earlier segment. */
  readonly reorderBytes: number
  /** Revisions per catch-up watcher. It equals etcd's batch size, so that one batch completes a segment. */
  readonly segmentRevisions: bigint
  /** The maximum number of concurrent catch-up watchers. */
  readonly maxWatchers: number
  /** The number of watchers to start with, until the size of a revision is known. */
  readonly firstWatchers: number
  /** A catch-up uses concurrent watchers if it is more than this many revisions behind. */
  readonly staggerAboveRevisions: bigint
  /** A live watcher that falls this many revisions behind is replaced by concurrent catch-up watchers. */
  readonly relapseRevisions: bigint
  /** How long a watch may be silent before it is checked, if another member is ahead. */
  readonly stallMs: number
  /** How long a watch may be silent before it is checked, if no member is known to be ahead. */
  readonly idleMs: number
  /** How many times, one second apart, all endpoints are checked before a restore is accepted. */
  readonly restoreChecks: number
}

export const defaultWatchLimits: WatchLimits = {
  queueBytes: 16 * 1024 * 1024,
  queueEvents: 50_000,
  reorderBytes: 64 * 1024 * 1024,
  segmentRevisions: 1_000n,
  maxWatchers: 32,
  firstWatchers: 8,
  staggerAboveRevisions: 2_000n,
  relapseRevisions: 10_000n,
  stallMs: 5_000,
  idleMs: 30_000,
  restoreChecks: 3,
}
