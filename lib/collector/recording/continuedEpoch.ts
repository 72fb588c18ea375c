import type { Clock } from '../../core/clock'
import { earlierScope } from '../../core/cluster/recordingScope'
import type { Log } from '../../core/log'
import type { ClusterRef, Cursor, Ownership, StoreWriter } from '../../store'
import type { CollectorStatus } from '../collectorStatus'
import type { RecorderContext } from './recorder'
import type { KeyspaceSnapshot, SourceContact } from './recordSource'
import { revisionBump } from './revisionBump'

/** Lets a new epoch continue an earlier one, if the connection has returned to the cluster of that one (ADR 0011). */

interface Context extends Pick<RecorderContext, 'knownUntilMs' | 'heads'> {
  readonly cluster: ClusterRef
  readonly ownership: () => Ownership
  readonly writer: Pick<StoreWriter, 'cursors' | 'continueEpoch'>
  readonly status: Pick<CollectorStatus, 'lastSeen'>
  readonly clock: Clock
  readonly log: Log
}

/** Each costs a few reads of the cluster. */
const maxCandidates = 8

/** Returns the cursor to record from. Call it before the first read of an epoch. */
export async function continueEarlierEpoch(
  contact: SourceContact,
  cursor: Cursor,
  { writer, cluster, status, clock, log, ownership }: Context,
): Promise<Cursor> {
  if (cursor.revision > 0n || cursor.continues !== undefined || cursor.epoch < 3 || !contact.hasHistoryOf) return cursor
  const epochs = await writer.cursors(cluster)
  const isContinued = ({ epoch }: Cursor) => epochs.some((one) => one.continues === epoch && one.revision > 0n)
  // The previous epoch has just ended, because the cluster does not have its history.
  const candidates = epochs.filter((one) => one.epoch < cursor.epoch - 1 && one.revision > 1n && !isContinued(one))
  for (const earlier of candidates.slice(-maxCandidates).reverse()) {
    if (revisionBump(status.lastSeen().get(earlier.epoch), contact.headRevision, clock.nowMs()) !== null) continue
    if (!(await contact.hasHistoryOf(earlier))) continue
    log(`${cluster.name}: this is the cluster of epoch ${earlier.epoch}, continuing after revision ${earlier.revision}`)
    return writer.continueEpoch(cluster, ownership(), earlier)
  }
  return cursor
}

/** A connection can change together with its scope. An epoch without a first read has no change to show that. */
export async function contradictsContinued(contact: SourceContact, cursor: Cursor, { writer, cluster }: Context) {
  if (cursor.revision > 0n || cursor.continues === undefined || contact.clusterId === null) return false
  const earlier = (await writer.cursors(cluster)).find(({ epoch }) => epoch === cursor.continues)
  return earlier?.etcdClusterId === contact.clusterId && (await contact.hasHistoryOf?.(earlier)) === false
}

/** Gives a first read the cause of its gap, if the epoch continues another. */
export function withContinuedGap<S extends Pick<KeyspaceSnapshot, 'revision' | 'gapKind' | 'gapReason'>>(
  read: S,
  { epoch, revision, continues, resumesAfter }: Cursor,
): S {
  if (revision > 0n || continues === undefined) return read
  const isReturn = continues < epoch - 1
  if (read.revision === resumesAfter)
    return { ...read, gapKind: 'earlier-scope', gapReason: isReturn ? `recorded in epoch ${continues}` : earlierScope }
  const gapReason = `recorded in epoch ${continues} up to revision ${resumesAfter}, and no longer available after it`
  return isReturn ? { ...read, gapReason } : read
}

/** What was known about the other cluster says nothing about when this one was written in the meantime. */
export function sinceContinuedEpoch<C extends Context>(contact: SourceContact, cursor: Cursor, context: C): C {
  const { epoch, continues = epoch - 1 } = cursor
  const seen = (one: number) => context.status.lastSeen().get(one)
  if (continues === epoch - 1 || seen(epoch) !== undefined) return context
  const hasCaughtUp = () => (seen(epoch)?.revision ?? -1n) >= contact.headRevision
  const { heads } = context
  const evidence: Pick<Context, 'knownUntilMs' | 'heads'> = {
    knownUntilMs: () => (hasCaughtUp() ? context.knownUntilMs?.() : seen(continues)?.atMs),
    heads: heads && {
      timeOf: (...event) => heads.timeOf(...event),
      knownUntilMs: (revision) => (hasCaughtUp() ? heads.knownUntilMs(revision) : undefined),
    },
  }
  return { ...context, ...evidence }
}
