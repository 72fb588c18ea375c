import type { Clock } from '../../core/clock'
import { isNotCovered } from '../../core/errors'
import { maxBigInt } from '../../core/int64'
import type { Log } from '../../core/log'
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
}

/** Returns the revision at which the next watch must end, so that it can be called again there. */
export type FillGaps = (contact: SourceContact, cursor: Cursor, context: FillContext) => Promise<bigint | undefined>

/**
 * Finishes the repair of a history that a full disk has damaged (ADR 0240). It fetches the changes of the repair's gaps
 * if the cluster still has them. Otherwise it reads the keys, so that none keeps a value from before a gap. If they
 * cannot be read at the cursor, it tries once more at the head, and then only after a restart.
 */
export function createGapFiller(): FillGaps {
  let failures = 0
  return async (contact, cursor, context) => {
    if (failures > 1 || (await fillGaps(contact, cursor, context))) return undefined
    return ++failures > 1 ? undefined : maxBigInt(contact.headRevision, cursor.revision + 1n)
  }
}

/** Returns false if the keys could not be read. */
async function fillGaps(contact: SourceContact, cursor: Cursor, context: FillContext): Promise<boolean> {
  const { writer, changeWriter, cluster, log, signal } = context
  const gaps = await writer.unreadGaps(cluster, cursor.epoch)
  // A cluster that is behind the cursor was restored, which the watch reports.
  if (gaps.length === 0 || contact.headRevision < cursor.revision) return true
  const target: WriteTarget = { cluster, epoch: cursor.epoch, ownership: context.ownership() }
  const lost: RevisionRange[] = []
  for (const gap of gaps) {
    const events = await replay(contact, cursor, gap, signal)
    signal.throwIfAborted()
    const isFilled = events !== null && (await changeWriter.fillGap(target, gap, events))
    const revisions = `${cluster.name}: the damaged revisions ${gap.fromRevision} to ${gap.toRevision}`
    if (isFilled) log(`${revisions} were fetched again`)
    else log(`${revisions} cannot be fetched again, and remain a gap`, 'warn')
    if (!isFilled) lost.push(gap)
  }
  return lost.length === 0 || readKeys(contact, cursor, lost, target, context)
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
): Promise<boolean> {
  if (contact.keysAt === undefined) return true
  const { revision } = cursor
  let fromKey: Uint8Array = new Uint8Array(0)
  try {
    for await (const page of contact.keysAt(cursor)) {
      const position = { fromKey: page.fromKey ?? fromKey, pinned: revision, recordedThrough: revision }
      const contradiction = await changeWriter.appendPage(target, {
        ...page,
        ...position,
        latestMs: clock.nowMs(),
        lost,
      })
      if (contradiction !== null) return false
      fromKey = page.nextKey ?? fromKey
      signal.throwIfAborted()
    }
  } catch (error) {
    if (isNotCovered(error)) return false
    throw error
  }
  await writer.markGapsRead(target, revision)
  return true
}
