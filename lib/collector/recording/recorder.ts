import type { WatchReport } from '../../apiserver/watchProgress'
import type { Clock } from '../../core/clock'
import { linkedAbort } from '../../core/time/linkedAbort'
import { nextTick } from '../../core/time/scheduler'
import { isUnsettled, untilSettled } from '../../core/time/settledClock'
import type { TimeSpan } from '../../core/time/timeSpan'
import { traced } from '../../core/tracing'
import type { KeyEvent, WatchHold, WatchItem } from '../../etcd'
import { decodedEventBytes } from '../../etcd/limits'
import type { ClusterRef, Cursor, GapInput, Ownership } from '../../store'
import type { ChangeWriter, TimestampState, WriteTarget } from '../ingest/changeWriter'
import type { EventTiming } from './describeEvents'
import { batchLimits, catchUpGatherMs, mergeDeliveries, transactionsOf, type WatchDelivery } from './eventBatch'
import { exactWithinMs, type HeadTimeline, type WriteTime } from './headTimeline'
import { createInbox } from './inbox'
import { type RenewalTracker, renewalCommitMs } from './renewalTracker'
import { type LookaheadItem, withLookahead } from './withLookahead'
import type { HeadAt } from './writeTimes'

/**
 * Stores one watch session. Each batch of events from the watch (a delivery) is stored in order. A transaction commits
 * the changes together with the cursor, which is the last recorded revision. `onDurable` reports only what is on disk.
 * See lib/collector/README.md.
 */

export interface DurableProgress {
  readonly through: bigint
  readonly changes: number
  /** The time from the arrival of the changes to their commit. The planned wait of renewals does not count. */
  readonly lagMs: number
  readonly catchingUp: boolean
  /** True if the last change can have been written long before it arrived. */
  readonly isLate?: boolean
  /** Set if the transaction began with renewals that waited, and says whether it stored anything else. */
  readonly renewals?: 'only' | 'first' | undefined
}

export interface RecorderContext {
  readonly changeWriter: ChangeWriter
  readonly cluster: ClusterRef
  readonly ownership: () => Ownership
  readonly onDurable: (progress: DurableProgress) => void
  readonly onConnection: (item: Extract<WatchItem, { kind: 'connection' }>) => void
  /** Awaited after each transaction, so that the caller can throttle a backfill. */
  readonly pace?: (stored: Pick<WatchDelivery, 'through' | 'catchingUp'>) => Promise<void>
  readonly nowMs: () => number
  /** The shortest time from one live transaction to the next. */
  readonly commitIntervalMs?: number | undefined
  /** If set, the source keeps the events of a busy cluster until the next transaction is due. */
  readonly hold?: WatchHold | undefined
  /** If set, `tracker` sees every item. With `canWait`, renewals wait for a tick of the clock. */
  readonly renewals?: { readonly tracker: RenewalTracker; readonly clock: Clock; readonly canWait: boolean } | undefined
  /** If set, its jumps delay a transaction and correct its times. */
  readonly clock?: Clock
  /** For an archive, the latest time at which its contents can have been written. */
  readonly notAfterMs?: number | undefined
  /** The head revision and time before the last full keyspace read. Later revisions are dated at or after that time. */
  readonly earlierHead?: HeadAt | undefined
  /** Until when every write is known to be stored. */
  readonly knownUntilMs?: (() => number | undefined) | undefined
  /** Without it, a live event is dated by its arrival. */
  readonly heads?: Pick<HeadTimeline, 'timeOf' | 'knownUntilMs'> | undefined
  readonly lastPause?: (() => TimeSpan | null) | undefined
}

/** Items that only the API server source produces: late changes, gaps and callbacks. */
export type OutOfBandItem =
  | Extract<WatchItem, { kind: 'late' }>
  | ({ readonly kind: 'gap'; readonly gapKind: GapInput['kind'] } & Omit<GapInput, 'kind' | 'atMs'>)
  /** `run` is called once all earlier items are stored. */
  | { readonly kind: 'after'; readonly run: () => Promise<void>; readonly report?: WatchReport }

export type SessionItem = WatchItem | OutOfBandItem

/** Why a session ended. Null if the signal ended it. */
export type SessionEnd = Extract<WatchItem, { kind: 'missing' | 'compacted' | 'restored' }> | null

/** The capacity for events that arrive during one transaction. The stream is paused when it is full. */
const inboxLimitBytes = 16 * 1024 * 1024

/** What has waited in the socket during a pause of the process is read within this time. */
const drainMs = 2_000

/** After a smaller transaction, too few events are expected for a hold to save time. */
const minChangesToHold = 10

/** A renewal that was held across the time of its commit would wait for the next one. The margin covers late timers. */
const includesRenewalCommit = (nowMs: number, forMs: number) =>
  (nowMs % renewalCommitMs) + forMs + 50 >= renewalCommitMs

/** Records until the session ends. Rejects if the session or the store fails permanently. */
export async function recordSession(
  openSession: (signal: AbortSignal) => AsyncIterable<SessionItem>,
  signal: AbortSignal,
  cursor: Cursor,
  context: RecorderContext,
): Promise<SessionEnd> {
  const { renewals } = context
  const inbox = createInbox<LookaheadItem | OutOfBandItem>(inboxLimitBytes, renewals?.clock)
  const sessionAbort = linkedAbort(signal)
  const session = withLookahead(openSession(sessionAbort.signal))
  /** The items that were allowed to wait. Those of one wait share the time at which it ended. */
  const waits = new WeakMap<object, { endedMs: number | null }>()
  let wait: { endedMs: number | null } | null = null
  const endWait = (atMs = context.nowMs()) => {
    if (wait !== null) wait.endedMs = atMs
    wait = null
    renewals?.tracker.release()
  }
  let tick: Promise<void> | null = null
  const pump = (async () => {
    try {
      for await (const item of session) {
        const canWait = renewals?.tracker.note(item) === true && renewals.canWait
        if (canWait) {
          wait ??= { endedMs: null }
          waits.set(item, wait)
          tick ??= nextTick(renewals.clock, renewalCommitMs, sessionAbort.signal).then(() => {
            tick = null
            endWait()
            inbox.release()
          })
        } else {
          // Events can be passed on long after they arrived, and that time is part of the lag.
          endWait(item.kind === 'events' ? item.receivedAtMs : undefined)
        }
        await inbox.put(item, weightOf(item), canWait)
      }
      inbox.end()
    } catch (error) {
      inbox.end(error)
    }
  })()

  let end: SessionEnd = null
  let timestamps: TimestampState = { lastAtMs: cursor.lastAtMs, hasTimestamps: false }
  let through = cursor.revision
  const target = (): WriteTarget => ({ cluster: context.cluster, epoch: cursor.epoch, ownership: context.ownership() })
  try {
    for (;;) {
      const items = await inbox.take()
      if (items === null) break
      // Stored times never change, so nothing is stored while the present time is in doubt.
      if (context.clock && isUnsettled(context.clock)) {
        await untilSettled(context.clock, signal)
        if (signal.aborted) break
      }
      const startedMs = performance.now()
      let [written, catchingUp] = [0, false]
      const firstWait = items[0] && waits.get(items[0])
      const waited = firstWait && {
        untilMs: firstWait.endedMs ?? context.nowMs(),
        renewals: items.every((item) => waits.has(item)) ? ('only' as const) : ('first' as const),
      }
      for (const item of deliveriesOf(items.map((one) => withCorrectedTime(one, context)))) {
        if ('kind' in item) {
          if (item.kind === 'connection') context.onConnection(item)
          else if (item.kind === 'missing' || item.kind === 'compacted' || item.kind === 'restored') end = item
          else await storeOutOfBand(item, through, timestamps, target(), context)
        } else {
          for (const transaction of transactionsOf(item)) {
            if (transaction.through <= through) continue
            timestamps = await write(transaction, through, timestamps, target(), context, waited)
            through = transaction.through
            written += transaction.events.length
            catchingUp = transaction.catchingUp
            await context.pace?.(transaction)
          }
        }
      }
      // Wait for more events after a commit, not before it, so that an event after a quiet period is stored at once.
      const { gatherBytes } = batchLimits
      const { commitIntervalMs } = context
      // Events that the scope excludes still count as activity, because advancing the cursor past them needs a commit.
      const isQuiet = !items.some(({ kind }) => kind === 'events') || waited?.renewals === 'only'
      if (catchingUp || isQuiet || commitIntervalMs === undefined) {
        await inbox.gather(catchUpGatherMs(written), gatherBytes.catchingUp)
      } else {
        const leftMs = commitIntervalMs - (performance.now() - startedMs)
        const canHold = written >= minChangesToHold && !includesRenewalCommit(context.nowMs(), leftMs)
        await inbox.gather(leftMs, gatherBytes.live, canHold ? context.hold : undefined)
      }
    }
  } finally {
    // A store failure must also end the session, or the pump would block on the full inbox forever.
    sessionAbort.abort()
    inbox.close()
    await Promise.all([pump, tick])
  }
  return end
}

function withCorrectedTime(item: LookaheadItem | OutOfBandItem, { clock }: RecorderContext): typeof item {
  if (clock?.jumps === undefined || (item.kind !== 'events' && item.kind !== 'late')) return item
  const receivedAtMs = clock.jumps.corrected(item.receivedAtMs)
  return receivedAtMs === item.receivedAtMs ? item : { ...item, receivedAtMs }
}

type ControlItem = Exclude<SessionItem, { kind: 'events' | 'progress' }>

async function storeOutOfBand(
  item: OutOfBandItem,
  through: bigint,
  { lastAtMs }: TimestampState,
  target: WriteTarget,
  { changeWriter, nowMs }: RecorderContext,
): Promise<void> {
  if (item.kind === 'after') return item.run()
  if (item.kind === 'late') {
    const { events, receivedAtMs } = item
    const timing = { receivedAtMs, lastAtMs: null, fallbackMs: lastAtMs ?? undefined, catchingUp: true }
    return changeWriter.appendLate(target, { events, timing })
  }
  const { gapKind, ...missing } = item
  return changeWriter.finishResync(target, { through, gap: { ...missing, kind: gapKind, atMs: nowMs() } })
}

/**
 * Merges adjacent deliveries, preserving order. A progress item becomes a delivery without events. A callback follows
 * the deliveries around it, so that they share a commit.
 */
function* deliveriesOf(items: readonly (LookaheadItem | OutOfBandItem)[]): Generator<WatchDelivery | ControlItem> {
  const waiting: WatchDelivery[] = []
  const callbacks: ControlItem[] = []
  for (const item of items) {
    if (item.kind === 'events') {
      const { events, through, receivedAtMs, catchingUp, following = [] } = item
      waiting.push({ events, through, receivedAtMs, catchingUp, following })
    } else if (item.kind === 'progress') {
      waiting.push({ events: [], through: item.through, receivedAtMs: 0, catchingUp: false })
    } else if (item.kind === 'after') {
      callbacks.push(item)
    } else {
      yield* mergeDeliveries(waiting.splice(0))
      yield* callbacks.splice(0)
      yield item
    }
  }
  yield* mergeDeliveries(waiting)
  yield* callbacks
}

function write(
  { events, through, ...delivery }: WatchDelivery,
  after: bigint,
  timestamps: TimestampState,
  target: WriteTarget,
  context: RecorderContext,
  waited?: { readonly untilMs: number; readonly renewals: DurableProgress['renewals'] },
): Promise<TimestampState> {
  const attributes = { 'etcdscope.cluster': target.cluster.name, 'etcdscope.events': events.length }
  return traced('record batch', { attributes }, async () => {
    const hasPendingJump = (context.clock?.jumps?.pendingMs() ?? 0) !== 0
    const { notAfterMs, earlierHead } = context
    const evidence = evidenceFor(delivery, events, context)
    const timing = { ...delivery, ...timestamps, notAfterMs, earlierHead, hasPendingJump, ...evidence }
    const { changes, ...next } = await context.changeWriter.append(target, {
      events,
      timing,
      after,
      through,
      isRenewals: waited?.renewals === 'only',
    })
    const receivedMs = delivery.revisionTimes?.values().next().value ?? delivery.receivedAtMs
    const lagMs = changes === 0 ? 0 : context.nowMs() - Math.max(receivedMs, waited?.untilMs ?? 0)
    const isLate = evidence.writeTimes?.get(events.at(-1)?.modRevision ?? 0n)?.fromMs !== undefined
    const { catchingUp } = delivery
    context.onDurable({ through, changes, lagMs, catchingUp, renewals: waited?.renewals, ...(isLate && { isLate }) })
    return next
  })
}

function evidenceFor(
  { catchingUp, receivedAtMs, revisionTimes }: Omit<WatchDelivery, 'events' | 'through'>,
  events: readonly KeyEvent[],
  { heads, knownUntilMs, lastPause }: RecorderContext,
): Pick<EventTiming, 'knownUntilMs' | 'isPolled' | 'writeTimes'> {
  if (catchingUp) {
    const polledMs = heads?.knownUntilMs((events[0]?.modRevision ?? 0n) - 1n)
    return polledMs === undefined ? { knownUntilMs: knownUntilMs?.() } : { knownUntilMs: polledMs, isPolled: true }
  }
  if (heads === undefined) return {}
  const pause = lastPause?.()
  const writeTimes = new Map<bigint, WriteTime>()
  for (const { modRevision: revision } of events) {
    const arrivedMs = revisionTimes?.get(revision) ?? receivedAtMs
    let time = heads.timeOf(revision, arrivedMs)
    // A pause of this process is known even if it lies between two readings.
    if (time.fromMs === undefined && pause && arrivedMs > pause.fromMs && arrivedMs <= pause.toMs + drainMs) {
      const fromMs = Math.max(pause.fromMs, heads.knownUntilMs(revision - 1n) ?? 0)
      if (arrivedMs - fromMs > exactWithinMs) time = { fromMs, atMs: arrivedMs }
    }
    if (time.fromMs !== undefined || time.atMs !== arrivedMs) writeTimes.set(revision, time)
  }
  return { writeTimes }
}

function weightOf(item: SessionItem): number {
  if (item.kind !== 'events' && item.kind !== 'late') return 1
  const sizeOf = ({ key, value }: KeyEvent) => Math.max(decodedEventBytes, key.length + value.length)
  return item.events.reduce((bytes: number, event: KeyEvent) => bytes + sizeOf(event), 0)
}
