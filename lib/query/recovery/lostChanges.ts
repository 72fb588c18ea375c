import type { LostOutcome } from '../../contract'
import { minRevisionBump } from '../../core/cluster/epochReason'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { AppError } from '../../core/errors'
import type { KeyBounds } from '../../core/text/keyBytes'
import { printYaml } from '../../core/text/printYaml'
import { restorableObject } from '../../kubernetes/restore/restorableObject'
import { isShortLivedResource } from '../../kubernetes/restore/restoreOrder'
import type { ChangeRow, ClusterRow, DifferenceRow, ValueRow } from '../../store/store'
import { restorePart } from '../changes/exportLines'
import { kubernetesPrefixesOf } from '../common/kubernetesPrefixes'
import { mapInBatches } from '../common/mapInBatches'
import { recordedIn } from '../common/recordedScope'
import { snapshotOf } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'
import { deleteCommandOf } from '../restore/deleteCommand'
import { applicationStateReason, skipReason, versionOf } from '../restore/plainRollback'
import { recordedObject } from '../restore/recordedObject'
import { isSameVersion, type RestorePoint, versionOrUnknown } from './restorePoint'

/** A key whose last write before a restore is not in the cluster any more. */
export interface LostChange {
  readonly change: ChangeRow
  readonly outcome: LostOutcome
  readonly reason: string | null
  readonly isKubernetes: boolean
  /** The versions before the restore and now. Null if the key is absent, or if its value was not needed. */
  readonly earlier: ValueRow | null
  readonly now: ValueRow | null
}

/** Without this, keys that have not been read yet would count as lost. */
export function requireCaughtUp({ cluster, now }: RestorePoint, nowMs: number): void {
  const { state, revision } = snapshotOf(cluster, nowMs)?.document ?? {}
  const isBehind = state === 'backfilling' && (revision == null || BigInt(revision) > now.revision)
  if (isBehind || (now.revision === 0n && state !== 'live'))
    throw new AppError('NOT_COVERED', 'The restored cluster is still being read. Try again when its recording is live.')
}

/** Lists what a restore lost in a range of keys, in key order. Keys that changed only afterwards are left out. */
export async function* lostChanges(scope: Scope, point: RestorePoint, range: KeyBounds): AsyncGenerator<LostChange> {
  const { cluster, before, now } = point
  const isRecorded = recordedIn(scope, cluster, [before.epoch, now.epoch])
  let fromKey: Uint8Array | null = null
  do {
    scope.signal?.throwIfAborted()
    const page = await scope.reader.differences(cluster, { from: before, to: now }, range, { limit: 200, fromKey })
    const rows = page.rows.filter((row) => isRecorded(changeOf(row).key))
    for (const found of await mapInBatches(rows, (row) => classify(scope, point, row))) if (found) yield found
    fromKey = page.nextKey
  } while (fromKey !== null)
}

function changeOf({ before, after }: DifferenceRow): ChangeRow {
  const change = before ?? after
  if (change === null) throw new AppError('INTERNAL', 'A difference has no change on either side.')
  return change
}

const existing = <Row extends ChangeRow>(row: Row | null | undefined) => (row && row.op !== 'delete' ? row : null)

async function classify(scope: Scope, point: RestorePoint, row: DifferenceRow): Promise<LostChange | null> {
  const { cluster, kept } = point
  const change = changeOf(row)
  const isRestored = row.after !== null && row.after.revision <= restoredThrough(point)
  // A key that the old epoch never had counts as deleted only if the backup predates the recording. A later epoch can
  // lack a key because of an earlier restore or wipe, and that must not be repeated.
  const isOlderBackup =
    point.before.epoch === cluster.epochs[0]?.epoch && kept <= firstReadOf(cluster, point.before.epoch)
  if (row.before === null ? !(isRestored && isOlderBackup) : row.before.revision <= kept) return null

  const prefixes = kubernetesPrefixesOf(scope, cluster)
  const isKubernetes = isKubernetesObject(change)
  const unread = { change, isKubernetes, earlier: null, now: null }
  if (row.unknown) return { ...unread, outcome: 'unavailable', reason: 'removed by retention' }
  if (isShortLivedResource(change.key, prefixes) || (!isKubernetes && isControlPlaneState(change.key, prefixes)))
    return { ...unread, outcome: 'automatic', reason: 'the control plane maintains it' }

  const [earlier, now, atRestore] = await Promise.all([
    versionOf(scope, cluster, row.before),
    versionOf(scope, cluster, row.after),
    versionOrUnknown(scope, cluster, { epoch: point.before.epoch, revision: kept }, change.key),
  ])
  const restored = existing(atRestore)
  if (hasSameContent(earlier, now)) return null
  // The lost writes cancel out, or changed only an object's status.
  if (!isRestored && atRestore !== undefined && hasSameContent(earlier, restored) && row.before !== null) return null

  const versions = { change, isKubernetes, earlier, now }
  const obstacle = isKubernetes ? objectObstacle(earlier, now, prefixes) : plainObstacle(point, earlier, now)
  if (obstacle?.outcome === 'automatic') return { ...versions, ...obstacle }
  // A controller updates an object's status right after a restore, which is no conflict.
  const isUntouched =
    isRestored ||
    (now === null ? row.after === null && restored === null : isKubernetes && hasSameContent(now, restored))
  if (!isUntouched) {
    const reason = `${now === null ? 'deleted' : 'written again'} after the restore`
    return { ...versions, outcome: 'conflict', reason }
  }
  const outcome = earlier === null ? 'delete' : now === null ? 'create' : 'revert'
  return { ...versions, outcome, reason: null, ...obstacle }
}

/** After a bump, no new write reuses an old revision. Otherwise, only the shared changes are known to be old. */
function restoredThrough({ cluster, before, now, kept }: RestorePoint): bigint {
  // Without a shared change, the histories may be unrelated, and their revisions cannot be compared.
  return kept > 0n && firstReadOf(cluster, now.epoch) > before.revision + minRevisionBump ? before.revision : kept
}

/** The revision at which an epoch began by reading all keys, or 0n if it has every revision. */
export const firstReadOf = ({ gaps }: ClusterRow, epoch: number) =>
  gaps.find((gap) => gap.epoch === epoch && gap.fromRevision === 1n)?.toRevision ?? 0n

/** The API server's compaction marker and address allocations are no objects, and it repairs them itself. */
function isControlPlaneState(key: Uint8Array, prefixes: readonly string[]): boolean {
  const text = Buffer.from(key).toString()
  return (
    text === 'compact_rev_key' || prefixes.some((prefix) => text.startsWith(`${prefix.replace(/\/$/, '')}/ranges/`))
  )
}

/** Compares objects without their status and the other fields that the server sets. */
function hasSameContent(a: ValueRow | null, b: ValueRow | null): boolean {
  if (a === null || b === null) return a === b
  if (isSameVersion(a, b)) return true
  if (a.fingerprint !== null || b.fingerprint !== null) return false
  const [left, right] = [recordedObject(a), recordedObject(b)]
  if (left === null || right === null) return false
  const [first, second] = [restorableObject(left, right), restorableObject(right, right)]
  return first !== null && second !== null && printYaml(first.object) === printYaml(second.object)
}

type Obstacle = Pick<LostChange, 'outcome' | 'reason'> | null

function objectObstacle(earlier: ValueRow | null, now: ValueRow | null, prefixes: readonly string[]): Obstacle {
  if (earlier === null) {
    const command = now && deleteCommandOf(now, prefixes)
    if (!command) return { outcome: 'automatic', reason: 'its owner deletes it' }
    return command.isCommand
      ? null
      : { outcome: 'unavailable', reason: 'it was deleted with its contents, so review it and delete it yourself' }
  }
  const part = restorePart(earlier, { isExisting: now !== null, object: now && recordedObject(now) }, false)
  if (part.kind === 'object') return null
  if (part.kind === 'leftOut') {
    const object = recordedObject(earlier)
    return { outcome: 'automatic', reason: (object && restorableObject(object, null)?.leftOut) ?? null }
  }
  return {
    outcome: 'unavailable',
    reason: earlier.value === null ? 'its data is not recorded' : (part.remarks?.[0] ?? null),
  }
}

function plainObstacle({ cluster }: RestorePoint, earlier: ValueRow | null, now: ValueRow | null): Obstacle {
  // The deletion of a redacted key is safe to repeat, although a rollback would not make it.
  if (earlier === null && now?.leaseId === 0n && now.fingerprint !== null) return null
  const reason = skipReason(cluster, earlier, now, false)
  return reason === null ? null : { outcome: reason === applicationStateReason ? 'automatic' : 'unavailable', reason }
}
