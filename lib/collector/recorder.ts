import type { Describer } from '../applications'
import { isKubernetesObject } from '../core/resourceLabel'
import { traced } from '../core/tracing'
import type { KeyEvent, WatchItem } from '../etcd'
import { decodedEventBytes } from '../etcd/limits'
import type { ClusterRef, Cursor, GapInput, Ownership, RecordWriter } from '../store'
import { describeEvents, type EventTiming } from './describeEvents'
import { batchLimits, catchUpGatherMs, type Delivery, joined, transactionsOf } from './eventBatch'
import { createInbox } from './inbox'
import { type FollowedItem, withFollowing } from './withFollowing'

/**
 * Carries one watch session into the record: deliveries become transactions in order, each moving changes and cursor
 * together. Invariant: what `onDurable` reports is on disk.
 */

export interface RecorderContext {
  readonly writer: RecordWriter
  readonly describer: Describer
  readonly cluster: ClusterRef
  readonly ownership: () => Ownership
  readonly onDurable: (progress: { through: bigint; changes: number; lagMs: number; catchingUp: boolean }) => void
  readonly onConnection: (item: Extract<WatchItem, { kind: 'connection' }>) => void
  /** A late change or a gap is on disk. */
  readonly onMended?: () => void
  /** Awaited behind each transaction. */
  readonly pace?: (stored: Pick<Delivery, 'through' | 'catchingUp'>) => Promise<void>
  readonly nowMs: () => number
  /** The shortest time from one live transaction to the next. */
  readonly commitIntervalMs?: number | undefined
  readonly isTimeDoubted?: () => boolean
  /** Of an archive: everything in it was written by then. */
  readonly notAfterMs?: number | undefined
}

/** What only streams tell that are not one etcd's: changes below what is stored, and holes in between. */
export type AsideItem =
  | Extract<WatchItem, { kind: 'late' }>
  | ({ readonly kind: 'gap' } & Omit<GapInput, 'atMs'>)
  /** Called when everything before it is on disk. */
  | { readonly kind: 'after'; readonly run: () => Promise<void> }

export type SessionItem = WatchItem | AsideItem

/** Why a session ended by itself; null when the signal ended it. */
export type SessionEnd = Extract<WatchItem, { kind: 'missing' | 'compacted' | 'restored' }> | null

/** What the times of earlier changes say about those that follow. */
type Told = Required<Pick<EventTiming, 'lastAtMs' | 'tellsTimes'>>

/** Room for what arrives during one transaction; beyond it the stream is paused. */
const inboxLimitBytes = 2 * batchLimits.bytes

/** Records until the session ends. Rejects when the session or the store fails for good. */
export async function recordSession(
  openSession: (signal: AbortSignal) => AsyncIterable<SessionItem>,
  signal: AbortSignal,
  cursor: Cursor,
  context: RecorderContext,
): Promise<SessionEnd> {
  const inbox = createInbox<FollowedItem | AsideItem>(inboxLimitBytes)
  const own = new AbortController()
  const session = withFollowing(openSession(AbortSignal.any([signal, own.signal])))
  const pump = (async () => {
    try {
      for await (const item of session) await inbox.put(item, weightOf(item))
      inbox.end()
    } catch (error) {
      inbox.end(error)
    }
  })()

  let end: SessionEnd = null
  let told: Told = { lastAtMs: cursor.lastAtMs, tellsTimes: false }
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
          else await takeAside(item, through, told, { ...context, epoch: cursor.epoch })
        } else {
          for (const transaction of transactionsOf(item)) {
            if (transaction.through <= through) continue
            // The store's thread writes one batch while this thread prepares the next.
            const batch = await write(transaction, told, { epoch: cursor.epoch, through }, context)
            const previous = appending
            appending = batch.stored
            await previous
            told = batch.told
            through = transaction.through
            written += transaction.events.length
            catchingUp = transaction.catchingUp
            // However much of one cluster waits, the others and the members have their turn.
            await new Promise(setImmediate)
            await context.pace?.(transaction)
          }
        }
      }
      await appending
      // Waiting comes after a commit, so a write after a quiet period is committed at once.
      const { gatherBytes } = batchLimits
      const { commitIntervalMs } = context
      // Events outside the scope store nothing, but moving the cursor is a commit too.
      const isQuiet = !items.some(({ kind }) => kind === 'events')
      if (catchingUp || isQuiet || commitIntervalMs === undefined) {
        await inbox.gather(catchUpGatherMs(written), gatherBytes.catchingUp)
      } else await inbox.gather(commitIntervalMs - (performance.now() - startedMs), gatherBytes.live)
    }
  } finally {
    // A failing store must also end the session, or its pump would wait for room forever.
    own.abort()
    inbox.close()
    await Promise.allSettled([pump, appending])
  }
  return end
}

type Other = Exclude<SessionItem, { kind: 'events' | 'progress' }>

/** A late change takes its own place below the cursor: see `appendResync`, which leaves alone what is there. */
async function takeAside(
  item: AsideItem,
  through: bigint,
  { lastAtMs }: Told,
  context: RecorderContext & { epoch: number },
) {
  const { writer, cluster, epoch } = context
  if (item.kind === 'after') return item.run()
  if (item.kind === 'late') {
    const { receivedAtMs } = item
    const timing = { receivedAtMs, lastAtMs: null, untoldMs: lastAtMs ?? undefined, catchingUp: true }
    const changes = await describeEvents(item.events, timing, context)
    await writer.appendResync({ cluster, epoch, ownership: context.ownership(), changes })
    return context.onMended?.()
  }
  const { kind: _, ...missing } = item
  const gap = { ...missing, atMs: context.nowMs() }
  await writer.finishResync(cluster, epoch, context.ownership(), { through, gap })
  context.onMended?.()
}

/** Deliveries in order, neighbours joined; a progress is a delivery without events. */
function* deliveriesOf(items: readonly (FollowedItem | AsideItem)[]): Generator<Delivery | Other> {
  const waiting: Delivery[] = []
  for (const item of items) {
    if (item.kind === 'events') {
      const { events, through, receivedAtMs, catchingUp, following = [] } = item
      waiting.push({ events, through, receivedAtMs, catchingUp, following })
    } else if (item.kind === 'progress') {
      waiting.push({ events: [], through: item.through, receivedAtMs: 0, catchingUp: false })
    } else {
      yield* joined(waiting.splice(0))
      yield item
    }
  }
  yield* joined(waiting)
}

/** How far the record reaches. */
interface Reached {
  readonly epoch: number
  readonly through: bigint
}

/** Resolves when the batch is queued for the store. If the batch before it fails, `after` makes this one fail too. */
async function write(
  delivery: Delivery,
  told: Told,
  { epoch, through: after }: Reached,
  context: RecorderContext,
): Promise<{ told: Told; stored: Promise<void> }> {
  const { writer, cluster } = context
  const { through, catchingUp } = delivery
  const facts = { 'etcdscope.cluster': cluster.name, 'etcdscope.events': delivery.events.length }
  return traced('record batch', { facts }, async () => {
    const timing = {
      ...delivery,
      ...told,
      notAfterMs: context.notAfterMs,
      isDoubted: context.isTimeDoubted?.() ?? false,
    }
    const changes = await describeEvents(delivery.events, timing, { ...context, epoch })
    const stored = writer
      .append({ cluster, epoch, ownership: context.ownership(), changes, after, through })
      .then(() => {
        const receivedMs = delivery.revisionTimes?.values().next().value ?? delivery.receivedAtMs
        const lagMs = changes.length === 0 ? 0 : context.nowMs() - receivedMs
        context.onDurable({ through, changes: changes.length, lagMs, catchingUp })
      })
    // It can fail before the caller waits for it.
    stored.catch(() => undefined)
    const tellsTimes = told.tellsTimes || changes.some(isKubernetesObject)
    return { told: { lastAtMs: changes.at(-1)?.atMs ?? told.lastAtMs, tellsTimes }, stored }
  })
}

function weightOf(item: SessionItem): number {
  if (item.kind !== 'events' && item.kind !== 'late') return 1
  return item.events.reduce(
    (bytes: number, e: KeyEvent) => bytes + Math.max(decodedEventBytes, e.key.length + e.value.length),
    0,
  )
}
