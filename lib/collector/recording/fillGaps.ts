import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import type { FailureLog } from '../../core/failureLog'
import type { Log } from '../../core/log'
import { hourMs, minuteMs } from '../../core/time/lengths'
import { linkedAbort } from '../../core/time/linkedAbort'
import type { KeyEvent } from '../../etcd'
import type { ClusterRef, Cursor, Ownership, RevisionRange, StoreWriter } from '../../store'
import type { ChangeWriter, WriteTarget } from '../ingest/changeWriter'
import type { SourceContact } from './recordSource'

interface FillContext {
  readonly cluster: ClusterRef
  readonly ownership: () => Ownership
  readonly writer: StoreWriter
  readonly changeWriter: ChangeWriter
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: Log
  readonly failureLog: FailureLog
}

/** If work is left, it returns whether the next watch has to end at a revision, so that it can be called again. */
export type FillGaps = (contact: SourceContact, cursor: Cursor, context: FillContext) => Promise<EndsAt | undefined>
export type EndsAt = (revision: bigint) => boolean

const operation = 'failed to finish the repair of the history'
/** The watch waits meanwhile, and must not fall behind a compaction. */
const maxReplayMs = 30_000

/**
 * Finishes the repair of a history that a full disk has damaged (ADR 0250). It fetches the changes of the repair's gaps
 * if the cluster still has them. Otherwise it reads the keys, so that none keeps a value from before a gap. Whatever
 * happens, recording goes on. What is left is tried again once it has caught up, and then at growing intervals.
 */
export function createGapFiller(): FillGaps {
  let dueMs = 0
  let pauseMs = 0
  return async (contact, cursor, context) => {
    const { writer, cluster, clock, failureLog, signal } = context
    const gaps = await writer.unreadGaps(cluster, cursor.epoch)
    // A cluster that is behind the cursor was restored, which the watch reports.
    if (gaps.length === 0 || contact.headRevision < cursor.revision) return undefined
    if (clock.nowMs() >= dueMs) {
      try {
        const isDone = await fillGaps(gaps, contact, cursor, context)
        failureLog.succeeded(operation)
        if (isDone) return undefined
      } catch (error) {
        signal.throwIfAborted()
        failureLog.failed(operation, error)
        dueMs = clock.nowMs() + pauseMs
        pauseMs = Math.min(hourMs, Math.max(minuteMs, 2 * pauseMs))
      }
    }
    return (revision) => revision >= contact.headRevision && clock.nowMs() >= dueMs
  }
}

/** Returns false if its time ran out. */
async function fillGaps(gaps: readonly RevisionRange[], contact: SourceContact, cursor: Cursor, context: FillContext) {
  const { changeWriter, cluster, clock, log, signal } = context
  const target: WriteTarget = { cluster, epoch: cursor.epoch, ownership: context.ownership() }
  const untilMs = clock.nowMs() + maxReplayMs
  const lost = new Set(gaps)
  const textOf = (gap: RevisionRange) =>
    `${cluster.name}: the damaged revisions ${gap.fromRevision} to ${gap.toRevision}`
  // The newest come first, because a cluster that lacks one gap's revisions lacks the earlier ones too.
  for (const gap of gaps.toReversed()) {
    const events = await replay(contact, cursor, gap, signal)
    signal.throwIfAborted()
    if (events === null) break
    if (!(await changeWriter.fillGap(target, gap, events))) continue
    lost.delete(gap)
    log(`${textOf(gap)} were fetched again`)
    if (lost.size > 0 && clock.nowMs() > untilMs) return false
  }
  if (lost.size > 0) await readKeys(contact, cursor, [...lost], target, context)
  for (const gap of lost) log(`${textOf(gap)} cannot be fetched again, and remain a gap`, 'warn')
  return true
}

/** Returns every event of these revisions, or null if the source does not have them. */
async function replay(contact: SourceContact, cursor: Cursor, gap: RevisionRange, signal: AbortSignal) {
  const before = { ...cursor, revision: gap.fromRevision - 1n }
  if (!contact.canReplay || (await contact.missed(before)) !== null) return null
  const watch = linkedAbort(signal)
  const events: KeyEvent[][] = []
  try {
    for await (const item of contact.watch(before, watch.signal)) {
      if (item.kind === 'events') events.push(item.events.filter(({ modRevision }) => modRevision <= gap.toRevision))
      if ((item.kind === 'events' || item.kind === 'progress') && item.through >= gap.toRevision) {
        watch.abort()
        return events.flat()
      }
    }
    return null
  } finally {
    watch.abort()
  }
}

async function readKeys(
  contact: SourceContact,
  cursor: Cursor,
  lost: readonly RevisionRange[],
  target: WriteTarget,
  { writer, changeWriter, clock, signal }: FillContext,
): Promise<void> {
  if (contact.keysAt === undefined) return
  const { revision } = cursor
  let fromKey: Uint8Array = new Uint8Array(0)
  for await (const page of contact.keysAt(cursor)) {
    const position = { fromKey: page.fromKey ?? fromKey, pinned: revision, recordedThrough: revision }
    const contradiction = await changeWriter.appendPage(target, { ...page, ...position, latestMs: clock.nowMs(), lost })
    if (contradiction !== null)
      throw new AppError('NOT_COVERED', `The keys cannot be compared with the history: ${contradiction}.`)
    fromKey = page.nextKey ?? fromKey
    signal.throwIfAborted()
  }
  await writer.markGapsRead(target, revision)
}
