import type { Backfill, CollectorState } from '../contract'
import { AppError, errorMessage } from '../core/errors'
import type { WatchItem } from '../etcd'
import type { DurableProgress } from './recording/recorder'
import type { RenewalTracker } from './recording/renewalTracker'
import type { LastSeen } from './recording/revisionBump'

/** The collector's own status: its state, last error, stored revision and lag. It uses no timers, only `nowMs`. */

export interface CollectorView {
  readonly state: CollectorState
  readonly sinceMs: number
  readonly error: string | null
  readonly endpoint: string | null
  readonly storedRevision: bigint | null
  /** The cluster's revision, without the renewals that wait for their commit. */
  readonly headRevision: bigint | null
  /** The age of the oldest revision that is not yet stored. It is 0 if there is none, and null if unknown. */
  readonly lagMs: number | null
  /** Null while disconnected. */
  readonly eventsPerSecond: number | null
  /** How long the source's storage has been failing. Absent if it is not. */
  readonly storageFailureMs?: number
  /** Set only during a backfill. */
  readonly backfill?: Backfill
}

/** What a source knows about its own reads, if an open watch does not prove that it works. */
export interface SourceEvidence {
  /** The time of the last successful read. */
  readonly readMs: number | null
  /** The error to show while reads keep failing. */
  readonly doubt: string | null
  /** Set from when the source reports that its storage fails until a read succeeds. */
  readonly storageFailsSinceMs: number | null
}

export interface CollectorStatus {
  failed(error: unknown): void
  /** Called after each successful contact with the source. */
  reached(storedRevision: bigint, headRevision: bigint, epoch?: number): void
  /** Reports the progress of a full keyspace read. */
  resyncing(keys: Backfill['keys']): void
  throttled(latency: Backfill['heldBack']): void
  connection(item: Extract<WatchItem, { kind: 'connection' }>): void
  durable(progress: DurableProgress): void
  stopped(): void
  view(headRevision: bigint | null): CollectorView
  /** By epoch, oldest first. It advances with each `view`. */
  lastSeen(): ReadonlyMap<number, LastSeen>
}

/** The event rate is averaged over this window. The lag of the last write is also reported for this long. */
const rateWindowMs = 5_000
/** The state changes from `backfilling` to `live` once the stored revision is this close to the head. */
const liveWithinRevisions = 2n
const maxUnstored = 1_000
const initialBackfill: Backfill = { keys: null, heldBack: null }

export function createCollectorStatus(
  nowMs: () => number,
  onStateChange: () => void,
  renewals?: Pick<RenewalTracker, 'dueRevision'>,
  seenBefore: Iterable<readonly [number, LastSeen]> = [],
  evidence?: SourceEvidence,
  isUnconfirmed = () => false,
): CollectorStatus {
  const lastSeen = new Map(seenBefore)
  let epoch = 1
  let state: CollectorState = 'reconnecting'
  let sinceMs = nowMs()
  let error: string | null = null
  let endpoint: string | null = null
  let stored: bigint | null = null
  /** The head revision at the last contact with the source. */
  let headAtContact: bigint | null = null
  let lastLagMs = 0
  /** The head revisions that are not yet stored, oldest first, and when each was first seen. */
  let unstored: { readonly head: bigint; readonly seenMs: number }[] = []
  let connected = false
  /** The database rejected a write. An open watch does not show that it accepts them again. */
  let isUnwritable = false
  let backfill = initialBackfill
  let recent: { atMs: number; changes: number }[] = []

  const enter = (next: CollectorState) => {
    if (next === state || ((isUnwritable || evidence?.doubt) && (next === 'live' || next === 'backfilling'))) return
    state = next
    backfill = initialBackfill
    sinceMs = nowMs()
    onStateChange()
  }
  const isNear = (head: bigint | null) => head !== null && stored !== null && head - stored <= liveWithinRevisions

  function oldestUnstoredMs(head: bigint | null): number | null {
    const through = stored
    if (head === null || through === null || head <= through) unstored = []
    else {
      unstored = unstored.filter((seen) => seen.head > through && seen.head <= head)
      // Halve the list to bound memory. The oldest entry is kept, so only later lag values lose precision.
      if (unstored.length >= maxUnstored) unstored = unstored.filter((_, index) => index % 2 === 0)
      if (unstored.at(-1)?.head !== head) unstored.push({ head, seenMs: nowMs() })
    }
    return unstored[0]?.seenMs ?? null
  }

  return {
    failed(cause) {
      error = errorMessage(cause)
      isUnwritable = cause instanceof AppError && cause.code === 'STORE_UNWRITABLE'
      connected = false
      enter('reconnecting')
    },
    reached(storedRevision, headRevision, reachedEpoch = epoch) {
      // Until its watch opens, nothing shows that a new epoch is complete.
      if (reachedEpoch !== epoch) connected = false
      epoch = reachedEpoch
      stored = storedRevision
      headAtContact = headRevision
      if (storedRevision >= headRevision) isUnwritable = false
      backfill = initialBackfill
    },
    resyncing(keys) {
      isUnwritable = false
      error = null
      enter('backfilling')
      backfill = { ...backfill, keys }
    },
    throttled(heldBack) {
      backfill = { ...backfill, heldBack }
    },
    connection(item) {
      endpoint = item.endpoint
      connected = item.state === 'open'
      if (item.state === 'open') {
        if (!isUnwritable) error = null
        if (state === 'reconnecting') enter(isNear(headAtContact) ? 'live' : 'backfilling')
      } else if (item.state === 'lost') {
        error = item.error === null ? 'The watch was closed' : errorMessage(item.error)
        enter('reconnecting')
      }
    },
    durable(progress) {
      if (isUnwritable) error = null
      isUnwritable = false
      stored = progress.through
      lastLagMs = Math.max(0, progress.lagMs)
      const now = nowMs()
      recent.push({ atMs: now, changes: progress.changes })
      if (recent.length > 512 || (recent[0]?.atMs ?? now) < now - rateWindowMs) {
        recent = recent.filter((r) => r.atMs >= now - rateWindowMs)
      }
      if (connected) enter(progress.catchingUp ? 'backfilling' : 'live')
    },
    stopped() {
      connected = false
      enter('stopped')
    },
    lastSeen: () => lastSeen,
    view(polled) {
      const head = renewals ? renewals.dueRevision(polled, stored) : polled
      const now = nowMs()
      const behindSinceMs = oldestUnstoredMs(head)
      const { readMs = now, doubt = null, storageFailsSinceMs = null } = evidence ?? {}
      if (doubt !== null && state !== 'stopped') enter('reconnecting')
      else if (connected && state === 'reconnecting') enter('backfilling')
      const isReading = connected && doubt === null
      if (state === 'backfilling' && connected && isNear(head ?? headAtContact)) enter('live')
      if (state === 'live' && connected && stored !== null && readMs !== null && !isUnconfirmed())
        lastSeen.set(epoch, { atMs: Math.min(readMs, behindSinceMs ?? now), revision: stored })
      const windowed = recent.filter((r) => r.atMs >= now - rateWindowMs)
      // When every revision is stored, the lag is 0 if nothing was written recently, or if the last write ended a
      // backlog. That write has a large lag, and reporting it would suggest that the backlog continues.
      const isCaughtUp = windowed.length === 0 || (head !== null && lastLagMs >= rateWindowMs)
      // Without a connection, a lack of events does not prove that the lag is 0.
      const lagAtHeadMs = !isReading || stored === null ? null : isCaughtUp ? 0 : lastLagMs
      return {
        state,
        sinceMs,
        // The error of a failed connection is more specific than a failed read, but it does not explain an outage of etcd.
        error: storageFailsSinceMs === null ? (error ?? doubt) : doubt,
        ...(storageFailsSinceMs !== null && { storageFailureMs: now - storageFailsSinceMs }),
        endpoint,
        storedRevision: stored,
        headRevision: head,
        ...(state === 'backfilling' && { backfill }),
        lagMs: behindSinceMs === null ? lagAtHeadMs : now - behindSinceMs,
        eventsPerSecond: isReading ? windowed.reduce((n, r) => n + r.changes, 0) / (rateWindowMs / 1000) : null,
      }
    },
  }
}
