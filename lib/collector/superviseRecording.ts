import type { Describer } from '../applications'
import { createBackoff } from '../core/backoff'
import type { Clock } from '../core/clock'
import { isTransient, ScopeError } from '../core/errors'
import type { Log } from '../core/log'
import { isSameScope, type RecordingScope, scopeText } from '../core/recordingScope'
import type { Troubles } from '../core/troubles'
import type { ClusterRef, Cursor, Ownership, RecordWriter } from '../store'
import type { CollectorStatus } from './collectorStatus'
import { createHoldBack, type HoldBack } from './holdBack'
import { itemsThrough } from './itemsThrough'
import type { MemberWatch } from './members/memberWatch'
import { recordSession, type SessionEnd } from './recorder'
import type { RecordSource, SourceContact, WholeState } from './recordSource'
import { type KeyspacePage, resync } from './resync'

/**
 * Keeps one cluster's record going for as long as the signal allows, whatever its source: first sight, back-fill, live,
 * and after every interruption the way back, each with its entry in the record (gap, re-sync, epoch). It never gives
 * up: a permanent error is shown in the cluster's state and tried again, since the operator may mend it on the other
 * side.
 */
export interface RecordingContext {
  readonly cluster: ClusterRef
  readonly ownership: () => Ownership
  readonly writer: RecordWriter
  readonly describer: Describer
  readonly status: CollectorStatus
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: Log
  readonly troubles: Troubles
  /** What the source delivers. Absent or null: the whole cluster. */
  readonly scope?: RecordingScope | null
  readonly commitIntervalMs?: number | undefined
  /** Without them a back-fill never holds back. */
  readonly members?: Pick<MemberWatch, 'readLatency' | 'headRevision'> | undefined
  /** Something is on disk that no watch brought in its order: a keyspace read whole, a late change, a gap. */
  readonly onMended?: () => void
  /** Record up to this revision and no further, then return; without it, for as long as the signal allows. */
  readonly lastRevision?: bigint
  /** Of an archive: everything in it was written by then. */
  readonly notAfterMs?: number | undefined
}

/** The part of a cluster's collection that fails when nothing can be recorded. */
export const notRecorded = 'recording failed'

/** Before the next try when a person must mend something. */
const permanentRetryMs = 5_000

export async function superviseRecording(source: RecordSource, context: RecordingContext): Promise<void> {
  const { signal, clock, status, troubles, cluster, lastRevision } = context
  const backoff = createBackoff({ firstMs: 200, limitMs: 10_000 })
  /** Compaction took a revision while it was read: the next try has no time to lose. */
  let isOvertaken = false
  while (!signal.aborted) {
    try {
      const before = await context.writer.cursor(cluster)
      const own: RecordingContext = isOvertaken ? { ...context, members: undefined } : context
      const { epoch, revision } = await recordOnce(source, before, own, () => backoff.reset())
      isOvertaken = false
      if (lastRevision !== undefined && revision >= lastRevision) return
      // A source that sends us around in a circle must not be asked without a pause.
      if (epoch === before.epoch && revision === before.revision) await clock.sleep(backoff.next(), signal)
    } catch (error) {
      if (signal.aborted) return
      if (error instanceof ScopeError && error.code === 'NOT_OWNER') throw error
      isOvertaken ||= error instanceof ScopeError && error.code === 'NOT_COVERED'
      status.failed(error)
      troubles.failed(notRecorded, error)
      const delayMs = isTransient(error) ? backoff.next() : permanentRetryMs
      await clock.sleep(Math.max(delayMs, askedDelayMs(error)), signal)
    }
  }
}

/** How long the other side asks to be left alone. */
function askedDelayMs(error: unknown): number {
  const asked = error instanceof ScopeError ? error.detail?.retryAfterMs : undefined
  return typeof asked === 'number' ? asked : 0
}

/** One step of the record: a keyspace read whole, or a session to its end. Answers where the record stands then. */
async function recordOnce(
  source: RecordSource,
  known: Cursor,
  context: RecordingContext,
  onProgress: () => void,
): Promise<Cursor> {
  const { writer, cluster, status, lastRevision } = context
  const contact = await source.contact(context.signal)
  const cursor = await presentEpoch(contact, await withPresentScope(known, context), context)
  status.reached(cursor.revision, contact.headRevision)
  if (lastRevision !== undefined && cursor.revision >= lastRevision) return cursor
  const missed = await contact.missed(cursor)
  if (missed !== null) {
    const otherPast = await storeWhole(missed, cursor, context)
    const clusterId = contact.clusterId ?? cursor.etcdClusterId ?? 'unknown'
    return otherPast === null ? writer.cursor(cluster) : openEpoch(clusterId, otherPast, context)
  }
  const end = await session(contact, cursor, context, onProgress)
  return end?.kind === 'restored' ? openEpoch(end.etcdClusterId, end.reason, context) : writer.cursor(cluster)
}

async function withPresentScope(cursor: Cursor, context: RecordingContext): Promise<Cursor> {
  const { writer, cluster, clock, log, scope = null } = context
  const recorded = cursor.scope ?? null
  if (isSameScope(recorded, scope)) return cursor
  const reason = `the scope changed from [${scopeText(recorded)}] to [${scopeText(scope)}]`
  if (cursor.revision > 0n) log(`${cluster.name}: ${reason}, starting a new epoch`)
  return writer.changeScope(cluster, context.ownership(), { scope, reason, atMs: clock.nowMs() })
}

/** The epoch to go on in: a new one when another cluster answers. */
async function presentEpoch({ clusterId }: SourceContact, cursor: Cursor, context: RecordingContext): Promise<Cursor> {
  const { writer, cluster } = context
  if (clusterId === null || cursor.etcdClusterId === clusterId) return cursor
  if (cursor.etcdClusterId !== null) {
    return openEpoch(clusterId, `cluster id changed from ${cursor.etcdClusterId} to ${clusterId}`, context)
  }
  await writer.nameEpoch(cluster, context.ownership(), clusterId)
  return writer.cursor(cluster)
}

async function session(
  contact: SourceContact,
  cursor: Cursor,
  context: RecordingContext,
  onProgress: () => void,
): Promise<SessionEnd> {
  const { status, troubles, lastRevision, clock } = context
  let holdBack: HoldBack | null = null
  return recordSession(
    (signal) => {
      const items = contact.watch(cursor, signal)
      return lastRevision === undefined ? items : itemsThrough(items, lastRevision)
    },
    context.signal,
    cursor,
    {
      ...context,
      nowMs: () => clock.nowMs(),
      isTimeDoubted: () => clock.isDoubted?.() ?? false,
      async pace({ through, catchingUp }) {
        holdBack = catchingUp ? (holdBack ?? holdBackOf(context)) : null
        await holdBack?.wait((context.members?.headRevision() ?? contact.headRevision) - through)
      },
      onDurable: (progress) => {
        onProgress()
        troubles.over(notRecorded)
        status.durable(progress)
      },
      onConnection(item) {
        // With changes to come, only their being stored proves that it is over.
        if (item.state === 'open' && contact.headRevision <= cursor.revision) troubles.over(notRecorded)
        status.connection(item)
      },
    },
  )
}

async function openEpoch(etcdClusterId: string, reason: string, context: RecordingContext): Promise<Cursor> {
  const { writer, cluster, log, clock } = context
  log(`${cluster.name}: ${reason}, starting a new epoch`, 'warn')
  return writer.openEpoch(cluster, context.ownership(), { etcdClusterId, reason, atMs: clock.nowMs() })
}

/** Answers what proves that the keyspace is not of the recorded past; then it is not stored. */
async function storeWhole(state: WholeState, cursor: Cursor, context: RecordingContext): Promise<string | null> {
  const { clock, log, cluster } = context
  if (cursor.revision > 0n) {
    const { revision, gapReason } = state
    log(`${cluster.name}: revisions ${cursor.revision + 1n} to ${revision} are not recorded: ${gapReason}`, 'warn')
  }
  const write = { ...context, ownership: context.ownership(), nowMs: () => clock.nowMs() }
  const otherPast = await resync(paced(state.pages, context), state.revision, cursor, state.gapReason, write)
  if (otherPast === null) await state.onStored?.()
  context.onMended?.()
  return otherPast
}

/** Says that the keyspace is being read once it is: a source that refuses to be read is not back-filling. */
async function* paced(pages: AsyncIterable<KeyspacePage>, context: RecordingContext): AsyncGenerator<KeyspacePage> {
  const holdBack = holdBackOf(context)
  let read = 0
  for await (const page of pages) {
    const total = page.count === undefined ? null : read + Number(page.count)
    read += page.kvs.length
    context.status.resyncing({ read, total })
    yield page
    context.signal.throwIfAborted()
    await holdBack.wait(null)
  }
}

function holdBackOf({ members, status, clock, signal, log, cluster }: RecordingContext): HoldBack {
  return createHoldBack({
    measure: async () => (await members?.readLatency()) ?? null,
    tell: status.heldBack,
    clock,
    signal,
    log: (message) => log(`${cluster.name}: ${message}`),
  })
}
