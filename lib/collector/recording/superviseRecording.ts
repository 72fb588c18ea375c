import type { Clock } from '../../core/clock'
import { isSameScope, type RecordingScope, scopeText } from '../../core/cluster/recordingScope'
import { AppError, isTransient } from '../../core/errors'
import type { FailureLog } from '../../core/failureLog'
import type { Log } from '../../core/log'
import { createBackoff } from '../../core/time/backoff'
import { linkedAbort } from '../../core/time/linkedAbort'
import { isUnsettled, untilSettled } from '../../core/time/settledClock'
import type { ClusterRef, Cursor, EpochCause, Ownership, StoreWriter } from '../../store'
import type { CollectorStatus } from '../collectorStatus'
import type { ChangeWriter } from '../ingest/changeWriter'
import type { ResyncPage } from '../ingest/storePage'
import type { MemberWatch } from '../members/memberWatch'
import { type BackfillThrottle, createBackfillThrottle } from './backfillThrottle'
import { continueEarlierEpoch, contradictsContinued, sinceContinuedEpoch } from './continuedEpoch'
import { createGapFiller, type EndsAt, type FillGaps } from './fillGaps'
import { type RecorderContext, recordSession, type SessionEnd } from './recorder'
import type { KeyspaceSnapshot, RecordSource, SourceContact } from './recordSource'
import { resync } from './resync'
import { revisionBump } from './revisionBump'
import type { HeadAt } from './writeTimes'

/**
 * Records one cluster from any source until the signal aborts: the initial read, backfill, live watch, and recovery
 * with a gap, resync or new epoch. It never gives up. A permanent error is shown in the cluster's status and retried,
 * because the operator may fix it on the server. See lib/collector/README.md.
 */
export interface RecordingContext {
  readonly cluster: ClusterRef
  readonly ownership: () => Ownership
  readonly writer: StoreWriter
  readonly changeWriter: ChangeWriter
  readonly status: CollectorStatus
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: Log
  readonly failureLog: FailureLog
  /** The keys that the source delivers. If absent or null, it delivers the whole cluster. */
  readonly scope?: RecordingScope | null
  readonly commitIntervalMs?: number | undefined
  readonly renewals?: RecorderContext['renewals']
  readonly hold?: RecorderContext['hold']
  readonly knownUntilMs?: RecorderContext['knownUntilMs']
  readonly heads?: RecorderContext['heads']
  readonly lastPause?: RecorderContext['lastPause']
  /** If omitted, a backfill is never throttled. */
  readonly members?: Pick<MemberWatch, 'readLatency' | 'headRevision'> | undefined
  /** If set, recording returns when the source has ended at this revision. Otherwise it continues until the signal aborts. */
  readonly lastRevision?: bigint
  /** For an archive, the latest time at which its contents can have been written. */
  readonly notAfterMs?: number | undefined
}

export const recordingFailed = 'recording failed'

/** The retry delay for errors that an operator has to fix. */
const permanentRetryMs = 5_000

/** What one attempt leaves for the next. */
interface Attempts {
  /** The head revision at the start of the last full read of the keyspace, by epoch. */
  readonly headsBeforeRead: Map<number, HeadAt>
  readonly fillGaps: FillGaps
}

export async function superviseRecording(source: RecordSource, context: RecordingContext): Promise<void> {
  const { signal, clock, status, failureLog, cluster, lastRevision } = context
  const backoff = createBackoff({ firstMs: 200, limitMs: 10_000 })
  /** True if etcd compacted the revision of the last keyspace read before it ended. The retry is not throttled. */
  let wasCompacted = false
  const attempts: Attempts = { headsBeforeRead: new Map(), fillGaps: createGapFiller() }
  while (!signal.aborted) {
    try {
      const before = await context.writer.cursor(cluster)
      const attemptContext: RecordingContext = wasCompacted ? { ...context, members: undefined } : context
      const { epoch, revision } = await recordOnce(source, before, attemptContext, attempts, () => backoff.reset())
      wasCompacted = false
      if (lastRevision !== undefined && revision >= lastRevision) return
      // Backs off after an attempt without progress, to avoid a busy loop.
      if (epoch === before.epoch && revision === before.revision) await clock.sleep(backoff.next(), signal)
    } catch (error) {
      if (signal.aborted) return
      // Retrying cannot repair a file that is being imported.
      if (error instanceof AppError && (error.code === 'NOT_OWNER' || error.subject === 'FILE')) throw error
      wasCompacted ||= error instanceof AppError && error.code === 'NOT_COVERED'
      status.failed(error)
      failureLog.failed(recordingFailed, error)
      const delayMs = isTransient(error) ? backoff.next() : permanentRetryMs
      await clock.sleep(Math.max(delayMs, retryAfterMsOf(error)), signal)
    }
  }
}

/** Returns the retry delay that the server requested, or 0. */
function retryAfterMsOf(error: unknown): number {
  const retryAfterMs = error instanceof AppError ? error.detail?.retryAfterMs : undefined
  return typeof retryAfterMs === 'number' ? retryAfterMs : 0
}

/** Runs one resync or one watch session, and returns the resulting cursor. */
async function recordOnce(
  source: RecordSource,
  known: Cursor,
  given: RecordingContext,
  { headsBeforeRead, fillGaps }: Attempts,
  onProgress: () => void,
): Promise<Cursor> {
  const { writer, cluster, status, lastRevision, clock } = given
  const atMs = clock.nowMs()
  const contact = await source.contact(given.signal)
  const resolved = await resolveEpoch(contact, await applyScopeChange(known, given), given)
  const cursor = await continueEarlierEpoch(contact, resolved, given)
  const context = sinceContinuedEpoch(contact, cursor, given)
  if (cursor.revision === 0n)
    await writer.beginFirstRead(cluster, context.ownership(), cursor.resumesAfter ?? contact.headRevision)
  status.reached(cursor.revision, contact.headRevision, cursor.epoch)
  if (lastRevision !== undefined && cursor.revision >= lastRevision) return cursor
  const missed = await contact.missed(cursor)
  if (missed !== null && isUnsettled(clock)) {
    await untilSettled(clock, context.signal)
    context.signal.throwIfAborted()
  }
  if (missed !== null) {
    headsBeforeRead.set(cursor.epoch, { revision: contact.headRevision, atMs })
    const divergence = await storeSnapshot(missed, cursor, context)
    const clusterId = contact.clusterId ?? cursor.etcdClusterId
    return divergence === null
      ? writer.cursor(cluster)
      : openEpoch(clusterId, { kind: 'restored', reason: divergence }, context)
  }
  const endsAt = await fillGaps(contact, cursor, context)
  const end = await session(
    contact,
    cursor,
    { ...context, endsAt, earlierHead: headsBeforeRead.get(cursor.epoch) },
    onProgress,
  )
  if (end?.kind !== 'restored') return writer.cursor(cluster)
  return openEpoch(end.etcdClusterId, { kind: end.epochKind, fellTo: end.fellTo, reason: end.reason }, context)
}

async function applyScopeChange(cursor: Cursor, context: RecordingContext): Promise<Cursor> {
  const { writer, cluster, clock, log, scope = null } = context
  const recorded = cursor.scope ?? null
  if (isSameScope(recorded, scope)) return cursor
  const reason = `the scope changed from [${scopeText(recorded)}] to [${scopeText(scope)}]`
  if (cursor.revision > 0n) log(`${cluster.name}: ${reason}, starting a new epoch`)
  return writer.changeScope(cluster, context.ownership(), { scope, reason, atMs: clock.nowMs() })
}

/** Returns the cursor to continue from. A different cluster ID, history or a revision bump starts a new epoch. */
async function resolveEpoch(contact: SourceContact, cursor: Cursor, context: RecordingContext): Promise<Cursor> {
  const { writer, cluster, status, clock } = context
  const { clusterId, headRevision } = contact
  if (clusterId === null || cursor.etcdClusterId === clusterId) {
    const bump = revisionBump(status.lastSeen().get(cursor.epoch), headRevision, clock.nowMs())
    if (bump === null && !(await contradictsContinued(contact, cursor, context))) return cursor
    const reason = `restored from a backup: ${bump ?? `the history differs from that of epoch ${cursor.continues}`}`
    return openEpoch(cursor.etcdClusterId, { kind: 'restored', reason }, context)
  }
  if (cursor.etcdClusterId !== null) {
    const reason = `cluster id changed from ${cursor.etcdClusterId} to ${clusterId}`
    return openEpoch(clusterId, { kind: 'replaced', reason }, context)
  }
  await writer.setEpochClusterId(cluster, context.ownership(), clusterId)
  return writer.cursor(cluster)
}

async function session(
  contact: SourceContact,
  cursor: Cursor,
  context: RecordingContext & Pick<RecorderContext, 'earlierHead'> & { readonly endsAt: EndsAt | undefined },
  onProgress: () => void,
): Promise<SessionEnd> {
  const { status, failureLog, clock } = context
  let throttle: BackfillThrottle | null = null
  const ended = linkedAbort(context.signal)
  return recordSession((signal) => contact.watch(cursor, signal), ended.signal, cursor, {
    ...context,
    nowMs: () => clock.nowMs(),
    async pace({ through, catchingUp }) {
      throttle = catchingUp ? (throttle ?? throttleOf(context)) : null
      await throttle?.wait((context.members?.headRevision() ?? contact.headRevision) - through)
    },
    onDurable: (progress) => {
      onProgress()
      failureLog.succeeded(recordingFailed)
      status.durable(progress)
      if (context.endsAt?.(progress.through)) ended.abort()
    },
    onConnection(item) {
      // An open watch clears the logged failure only if there is no backlog. Otherwise, the next commit clears it.
      if (item.state === 'open' && contact.headRevision <= cursor.revision) failureLog.succeeded(recordingFailed)
      status.connection(item)
    },
  }).finally(ended.release)
}

async function openEpoch(etcdClusterId: string | null, cause: EpochCause, context: RecordingContext): Promise<Cursor> {
  const { writer, cluster, log, clock } = context
  log(`${cluster.name}: ${cause.reason}, starting a new epoch`, 'warn')
  return writer.openEpoch(cluster, context.ownership(), { etcdClusterId, ...cause, atMs: clock.nowMs() })
}

/** Stores a keyspace snapshot. Stops and returns the reason if it contradicts the recorded history. */
async function storeSnapshot(state: KeyspaceSnapshot, cursor: Cursor, context: RecordingContext) {
  const { clock, log, cluster } = context
  if (cursor.revision > 0n) {
    const { revision, gapReason } = state
    log(`${cluster.name}: revisions ${cursor.revision + 1n} to ${revision} are not recorded: ${gapReason}`, 'warn')
  }
  const write = { ...context, ownership: context.ownership(), nowMs: () => clock.nowMs() }
  const cause = { kind: state.gapKind, reason: state.gapReason }
  const divergence = await resync(paced(state.pages, context), state.revision, cursor, cause, write)
  if (divergence === null) await state.onStored?.()
  return divergence
}

/** Throttles the pages. Progress is reported only after a page arrives, so a denied read never shows as backfill. */
async function* paced(pages: AsyncIterable<ResyncPage>, context: RecordingContext): AsyncGenerator<ResyncPage> {
  const throttle = throttleOf(context)
  let read = 0
  for await (const page of pages) {
    const total = page.count === undefined ? null : read + Number(page.count)
    if (!page.isAhead) read += page.kvs.length + (page.unchanged?.length ?? 0)
    context.status.resyncing({ read, total, ...(page.resources && { resources: page.resources }) })
    yield page
    context.signal.throwIfAborted()
    await throttle.wait(null)
  }
}

function throttleOf({ members, status, clock, signal, log, cluster }: RecordingContext): BackfillThrottle {
  return createBackfillThrottle({
    measure: async () => (await members?.readLatency()) ?? null,
    onThrottle: status.throttled,
    clock,
    signal,
    log: (message) => log(`${cluster.name}: ${message}`),
  })
}
