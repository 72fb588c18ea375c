import type { Describer } from '../../applications'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { traced } from '../../core/tracing'
import type { KeyEvent, WatchItem } from '../../etcd'
import { decodedEventBytes } from '../../etcd/limits'
import type { ClusterRef, Cursor, GapInput, Ownership, StoreWriter } from '../../store'
import { describeEvents, type EventTiming } from './describeEvents'
import { batchLimits, catchUpGatherMs, type Delivery, mergeDeliveries, transactionsOf } from './eventBatch'
import { createInbox } from './inbox'
import { type FollowedItem, withFollowing } from './withFollowing'

/**
 * Stores one watch session. Deliveries become ordered transactions, each of which commits changes together with the
 * cursor. `onDurable` reports only what is on disk. See lib/collector/README.md.
 */

export interface RecorderContext {
  readonly writer: StoreWriter
  readonly describer: Describer
  readonly cluster: ClusterRef
  readonly ownership: () => Ownership
  readonly onDurable: (progress: { through: bigint; changes: number; lagMs: number; catchingUp: boolean }) => void
  readonly onConnection: (item: Extract<WatchItem, { kind: 'connection' }>) => void
  /** Called after a late change or a gap is stored. */
  readonly onBackdatedWrite?: () => void
  /** Awaited after each transaction, so that the caller can throttle a backfill. */
  readonly pace?: (stored: Pick<Delivery, 'through' | 'catchingUp'>) => Promise<void>
  readonly nowMs: () => number
  /** The shortest time from one live transaction to the next. */
  readonly commitIntervalMs?: number | undefined
  readonly isTimeDoubted?: () => boolean
  /** For an archive, the latest time at which its contents can have been written. */
  readonly notAfterMs?: number | undefined
}

/** Items that only merged API server streams produce: changes below the cursor, gaps and callbacks. */
export type OutOfBandItem =
  | Extract<WatchItem, { kind: 'late' }>
  | ({ readonly kind: 'gap' } & Omit<GapInput, 'atMs'>)
  /** `run` is called once all earlier items are stored. */
  | { readonly kind: 'after'; readonly run: () => Promise<void> }

export type SessionItem = WatchItem | OutOfBandItem

/** Why a session ended. Null if the signal ended it. */
export type SessionEnd = Extract<WatchItem, { kind: 'missing' | 'compacted' | 'restored' }> | null

/** The state that timestamping carries from one batch to the next. */
type TimestampState = Required<Pick<EventTiming, 'lastAtMs' | 'hasTimestamps'>>

/** The capacity for events that arrive during one transaction. The stream is paused when it is full. */
const inboxLimitBytes = 2 * batchLimits.bytes

/** Records until the session ends. Rejects if the session or the store fails permanently. */
export async function recordSession(
  openSession: (signal: AbortSignal) => AsyncIterable<SessionItem>,
  signal: AbortSignal,
  cursor: Cursor,
  context: RecorderContext,
): Promise<SessionEnd> {
  const inbox = createInbox<FollowedItem | OutOfBandItem>(inboxLimitBytes)
  const sessionAbort = new AbortController()
  const session = withFollowing(openSession(AbortSignal.any([signal, sessionAbort.signal])))
  const pump = (async () => {
    try {
      for await (const item of session) await inbox.put(item, weightOf(item))
      inbox.end()
    } catch (error) {
      inbox.end(error)
    }
  })()

  let end: SessionEnd = null
  let timestamps: TimestampState = { lastAtMs: cursor.lastAtMs, hasTimestamps: false }
  let through = cursor.revision
  let appending: Promise<void> = Promise.resolve()
  try {
    for (;;) {
      const items = await inbox.take()
      if (items === null) break
      const startedMs = performance.now()
      let [written, catchingUp] = [0, false]
      for (const item of deliveriesOf(items)) {
        if ('kind' in item) {
          await appending
          if (item.kind === 'connection') context.onConnection(item)
          else if (item.kind === 'missing' || item.kind === 'compacted' || item.kind === 'restored') end = item
          else await storeOutOfBand(item, through, timestamps, { ...context, epoch: cursor.epoch })
        } else {
          for (const transaction of transactionsOf(item)) {
            if (transaction.through <= through) continue
            // The store's thread writes one batch while this thread prepares the next.
            const batch = await write(transaction, timestamps, { epoch: cursor.epoch, after: through }, context)
            const previous = appending
            appending = batch.stored
            await previous
            timestamps = batch.timestamps
            through = transaction.through
            written += transaction.events.length
            catchingUp = transaction.catchingUp
            // Yields to the event loop, so that a large backlog does not starve other clusters and the member polls.
            await new Promise(setImmediate)
            await context.pace?.(transaction)
          }
        }
      }
      await appending
      // The wait for more events comes after a commit, so the first event after a quiet period is committed at once.
      const { gatherBytes } = batchLimits
      const { commitIntervalMs } = context
      // Even events outside the scope count as activity, because moving the cursor past them costs a commit.
      const isQuiet = !items.some(({ kind }) => kind === 'events')
      if (catchingUp || isQuiet || commitIntervalMs === undefined) {
        await inbox.gather(catchUpGatherMs(written), gatherBytes.catchingUp)
      } else await inbox.gather(commitIntervalMs - (performance.now() - startedMs), gatherBytes.live)
    }
  } finally {
    // A store failure must also end the session, or the pump would block on the full inbox forever.
    sessionAbort.abort()
    inbox.close()
    await Promise.allSettled([pump, appending])
  }
  return end
}

type ControlItem = Exclude<SessionItem, { kind: 'events' | 'progress' }>

/** A late change is inserted below the cursor by `appendResync`, which does not modify existing changes. */
async function storeOutOfBand(
  item: OutOfBandItem,
  through: bigint,
  { lastAtMs }: TimestampState,
  context: RecorderContext & { epoch: number },
) {
  const { writer, cluster, epoch } = context
  if (item.kind === 'after') return item.run()
  if (item.kind === 'late') {
    const { receivedAtMs } = item
    const timing = { receivedAtMs, lastAtMs: null, fallbackMs: lastAtMs ?? undefined, catchingUp: true }
    const changes = await describeEvents(item.events, timing, context)
    await writer.appendResync({ cluster, epoch, ownership: context.ownership(), changes })
    return context.onBackdatedWrite?.()
  }
  const { kind: _, ...missing } = item
  const gap = { ...missing, atMs: context.nowMs() }
  await writer.finishResync(cluster, epoch, context.ownership(), { through, gap })
  context.onBackdatedWrite?.()
}

/** Merges adjacent deliveries, preserving order. A progress item becomes a delivery without events. */
function* deliveriesOf(items: readonly (FollowedItem | OutOfBandItem)[]): Generator<Delivery | ControlItem> {
  const waiting: Delivery[] = []
  for (const item of items) {
    if (item.kind === 'events') {
      const { events, through, receivedAtMs, catchingUp, following = [] } = item
      waiting.push({ events, through, receivedAtMs, catchingUp, following })
    } else if (item.kind === 'progress') {
      waiting.push({ events: [], through: item.through, receivedAtMs: 0, catchingUp: false })
    } else {
      yield* mergeDeliveries(waiting.splice(0))
      yield item
    }
  }
  yield* mergeDeliveries(waiting)
}

type QueuedBatch = { timestamps: TimestampState; stored: Promise<void> }

/** Resolves when the batch is queued for the store. If the batch before it fails, `after` makes this one fail too. */
async function write(
  delivery: Delivery,
  timestamps: TimestampState,
  { epoch, after }: { readonly epoch: number; readonly after: bigint },
  context: RecorderContext,
): Promise<QueuedBatch> {
  const { writer, cluster } = context
  const { through, catchingUp } = delivery
  const facts = { 'etcdscope.cluster': cluster.name, 'etcdscope.events': delivery.events.length }
  return traced('record batch', { attributes: facts }, async (): Promise<QueuedBatch> => {
    const isDoubted = context.isTimeDoubted?.() ?? false
    const timing = { ...delivery, ...timestamps, notAfterMs: context.notAfterMs, isDoubted }
    const changes = await describeEvents(delivery.events, timing, { ...context, epoch })
    const stored = writer
      .append({ cluster, epoch, ownership: context.ownership(), changes, after, through })
      .then(() => {
        const receivedMs = delivery.revisionTimes?.values().next().value ?? delivery.receivedAtMs
        const lagMs = changes.length === 0 ? 0 : context.nowMs() - receivedMs
        context.onDurable({ through, changes: changes.length, lagMs, catchingUp })
      })
    // Prevents an unhandled rejection if the write fails before the caller awaits it.
    stored.catch(() => undefined)
    const hasTimestamps = timestamps.hasTimestamps || changes.some(isKubernetesObject)
    return { timestamps: { lastAtMs: changes.at(-1)?.atMs ?? timestamps.lastAtMs, hasTimestamps }, stored }
  })
}

function weightOf(item: SessionItem): number {
  if (item.kind !== 'events' && item.kind !== 'late') return 1
  const sizeOf = ({ key, value }: KeyEvent) => Math.max(decodedEventBytes, key.length + value.length)
  return item.events.reduce((bytes: number, event: KeyEvent) => bytes + sizeOf(event), 0)
}
