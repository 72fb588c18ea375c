import { leaseChangeBetween } from '../../core/cluster/leaseChange'
import { minRevisionBump } from '../../core/cluster/minRevisionBump'
import { isApplicationResource, isKubernetesObject } from '../../core/cluster/resourceLabel'
import { AppError } from '../../core/errors'
import type { KeyBounds } from '../../core/text/keyBytes'
import { printYaml } from '../../core/text/printYaml'
import { kubernetesPrefixesOf } from '../../history/common/kubernetesPrefixes'
import { mapInBatches } from '../../history/common/mapInBatches'
import { recordedObject } from '../../history/common/recordedObject'
import { recordedIn } from '../../history/common/recordedScope'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { Scope } from '../../history/common/scope'
import { deletionOf } from '../../history/restore/deleteCommand'
import { objectsIn, textIn } from '../../kubernetes/dependencies/paths'
import { restorableObject } from '../../kubernetes/restore/restorableObject'
import { isShortLivedResource } from '../../kubernetes/restore/restoreOrder'
import type { ChangeRow, ClusterRow, DifferenceRow, ValueRow } from '../../store/store'
import { restorePart } from '../restore/exportLines'
import { applicationStateReason, skipReason, versionOf } from '../restore/plainRollback'
import { decideByKey, decideByValue, type KeyFacts, nothingLost, type Verdict } from './lostOutcome'
import { isSameVersion, type RestorePoint, versionOrUnknown } from './restorePoint'
import { unreadIn } from './unreadResources'

/** A key whose last write before a restore is not in the cluster any more. */
export interface LostChange extends Verdict {
  readonly change: ChangeRow
  readonly isKubernetes: boolean
  /** The versions before the restore and now. Null if the key is absent, or if its value was not needed. */
  readonly earlier: ValueRow | null
  readonly now: ValueRow | null
}

/** Without this, keys that have not been read yet would count as lost. */
export function requireCaughtUp({ cluster, now }: RestorePoint, nowMs: number): void {
  const snapshot = snapshotOf(cluster, nowMs)
  const { state, revision, unreadable = [] } = snapshot?.document ?? {}
  const isListing = snapshot?.fresh && state === 'live' && unreadable.some(({ reason }) => reason === 'unlisted')
  const isBehind = state === 'backfilling' && (revision == null || BigInt(revision) > now.revision)
  if (isBehind || isListing || (now.revision === 0n && state !== 'live'))
    throw new AppError('NOT_COVERED', 'The restored cluster is still being read. Try again when that has finished.')
}

/** Lists what a restore lost in a range of keys, in key order. Keys that changed only afterwards are left out. */
export async function* lostChanges(scope: Scope, point: RestorePoint, range: KeyBounds): AsyncGenerator<LostChange> {
  const factsOf = await keyFactsReader(scope, point, range)
  for await (const rows of differences(scope, point, range))
    for (const found of await mapInBatches(rows, (row) => classify(scope, point, row, factsOf(row))))
      if (found) yield found
}

/** Yields one row for each lost key of no Kubernetes object and no known application. It reads no value, so it is quick. */
export async function* lostPlainKeys(scope: Scope, point: RestorePoint, range: KeyBounds): AsyncGenerator<ChangeRow> {
  const factsOf = await keyFactsReader(scope, point, range)
  for await (const rows of differences(scope, point, range))
    yield* rows
      .filter((row) => decideByKey(factsOf(row)) === null)
      .map(changeOf)
      .filter((change) => !isKubernetesObject(change) && !isApplicationResource(change.resource))
}

async function* differences(scope: Scope, { cluster, before, now }: RestorePoint, range: KeyBounds) {
  const isUnread = unreadIn(scope, cluster)
  let fromKey: Uint8Array | null = null
  do {
    scope.signal?.throwIfAborted()
    const page = await scope.reader.differences(cluster, { from: before, to: now }, range, { limit: 200, fromKey })
    yield page.rows.filter((row) => !isUnread(changeOf(row)))
    fromKey = page.nextKey
  } while (fromKey !== null)
}

function changeOf({ before, after }: DifferenceRow): ChangeRow {
  const change = before ?? after
  if (change === null) throw new AppError('INTERNAL', 'A difference has no change on either side.')
  return change
}

const existing = <Row extends ChangeRow>(row: Row | null | undefined) => (row && row.op !== 'delete' ? row : null)

/** Whether the key's present version came with the restore. */
const isRestored = (point: RestorePoint, { after }: DifferenceRow) =>
  after !== null && after.revision <= restoredThrough(point)

/** Lists the resources that came with the restore, but of which the old epoch has no object. Their lists may have failed. */
export async function unrecordedResources(scope: Scope, point: RestorePoint, range: KeyBounds): Promise<string[]> {
  const { cluster, before } = point
  if (cluster.source === 'etcd') return []
  const restored = new Set<string>()
  for await (const rows of differences(scope, point, range))
    for (const row of rows)
      if (row.before === null && row.after?.resource && isRestored(point, row)) restored.add(row.after.resource)
  const unrecorded = await mapInBatches([...restored], async (resource) => {
    const filter = { epoch: before.epoch, resources: [resource] }
    const found = await scope.reader.changes(cluster, filter, { order: 'desc', limit: 1, after: null })
    return found.length === 0 ? [resource] : []
  })
  return unrecorded.flat().sort()
}

async function keyFactsReader(
  scope: Scope,
  point: RestorePoint,
  range: KeyBounds,
): Promise<(row: DifferenceRow) => KeyFacts> {
  const { cluster, before, now, kept } = point
  const unrecorded = new Set<string | null>(await unrecordedResources(scope, point, range))
  const prefixes = kubernetesPrefixesOf(scope, cluster)
  const [wasRecorded, isRecorded] = [
    recordedIn(scope, cluster, [before.epoch]),
    recordedIn(scope, cluster, [now.epoch]),
  ]
  // A key that the old epoch never had counts as deleted only if the backup predates the recording. A later epoch can
  // lack a key because of an earlier restore or wipe, and that must not be repeated.
  const isOlderBackup = before.epoch === cluster.epochs[0]?.epoch && kept <= firstReadOf(cluster, before.epoch)
  return (row) => {
    const change = changeOf(row)
    const { key } = change
    const wasAbsent = () =>
      isOlderBackup && isRestored(point, row) && wasRecorded(key) && !unrecorded.has(change.resource)
    return {
      changedAfterBackup: row.before === null ? wasAbsent() : row.before.revision > kept,
      isInScope: wasRecorded(key) && isRecorded(key),
      isPruned: row.unknown === true,
      isControlPlaneState:
        isShortLivedResource(key, prefixes) || (!isKubernetesObject(change) && isControlPlaneState(key, prefixes)),
    }
  }
}

async function classify(
  scope: Scope,
  point: RestorePoint,
  row: DifferenceRow,
  facts: KeyFacts,
): Promise<LostChange | null> {
  const { cluster, kept } = point
  const change = changeOf(row)
  const isKubernetes = isKubernetesObject(change)
  const byKey = decideByKey(facts)
  if (byKey !== null) return byKey === nothingLost ? null : { change, isKubernetes, earlier: null, now: null, ...byKey }

  const [earlier, now, atRestore] = await Promise.all([
    versionOf(scope, cluster, row.before),
    versionOf(scope, cluster, row.after),
    versionOrUnknown(scope, cluster, { epoch: point.before.epoch, revision: kept }, change.key),
  ])
  const restored = existing(atRestore)
  const cameWithRestore = isRestored(point, row)
  // A controller updates an object's status right after a restore, which is no conflict.
  const isAsRestored =
    now === null ? row.after === null && restored === null : isKubernetes && hasSameContent(now, restored)
  const byValue = decideByValue({
    existedBefore: earlier !== null,
    existsNow: now !== null,
    isAsBefore: hasSameContent(earlier, now),
    cancelsOut: !cameWithRestore && row.before !== null && atRestore !== undefined && hasSameContent(earlier, restored),
    isUntouched: cameWithRestore || isAsRestored,
    obstacle: isKubernetes
      ? objectObstacle(earlier, now, kubernetesPrefixesOf(scope, cluster))
      : plainObstacle(point, earlier, now),
  })
  return byValue === nothingLost ? null : { change, isKubernetes, earlier, now, ...byValue }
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
  if (!isKubernetesObject(a) && leaseChangeBetween(a, b) !== null) return false
  if (isSameVersion(a, b)) return true
  const [left, right] = [recordedObject(a), recordedObject(b)]
  if (left === null || right === null) return false
  const [first, second] = [restorableObject(left, right), restorableObject(right, right)]
  return first !== null && second !== null && printYaml(first.object) === printYaml(second.object)
}

type Obstacle = Verdict | null

/** The control plane deletes these together with their Service or Namespace, if it created them. */
const derivedResources = new Set(['endpoints', 'ipaddresses', 'configmaps', 'serviceaccounts'])

/** A deletion is left to others only if it is known who maintains the object. Otherwise, revoked access could return. */
function deletionObstacle(now: ValueRow, prefixes: readonly string[]): Obstacle {
  const object = recordedObject(now)
  const leftOut = object && restorableObject(object, null)?.leftOut
  const owner = objectsIn(object, 'metadata.ownerReferences').find(({ controller }) => controller === true)
  if (leftOut && owner)
    return { outcome: 'automatic', reason: `${textIn(owner, 'kind')} ${textIn(owner, 'name')} manages it` }
  if (leftOut && derivedResources.has(now.resource ?? ''))
    return { outcome: 'automatic', reason: 'the control plane maintains it' }
  if (leftOut) return { outcome: 'unavailable', reason: 'nothing is known to delete it again, so review it yourself' }
  const deletion = deletionOf(now, prefixes)
  if (deletion === null) return { outcome: 'unavailable', reason: 'its key names no object, so delete it yourself' }
  if (deletion.command !== null) return null
  return { outcome: 'unavailable', reason: `review it and delete it yourself: ${deletion.reason}` }
}

function objectObstacle(earlier: ValueRow | null, now: ValueRow | null, prefixes: readonly string[]): Obstacle {
  if (earlier === null) return now && deletionObstacle(now, prefixes)
  const part = restorePart(earlier, { isExisting: now !== null, object: now && recordedObject(now) }, false)
  if (part.kind === 'object') return null
  if (part.kind === 'leftOut') {
    const object = recordedObject(earlier)
    return { outcome: 'automatic', reason: (object && restorableObject(object, null)?.leftOut) ?? null }
  }
  return {
    outcome: 'unavailable',
    reason:
      earlier.value === null ? 'its data is not recorded' : (part.remarks?.[0] ?? 'a part of its data is redacted'),
  }
}

function plainObstacle({ cluster }: RestorePoint, earlier: ValueRow | null, now: ValueRow | null): Obstacle {
  // The deletion of a redacted key is safe to repeat, although a rollback would not make it.
  if (earlier === null && now?.leaseId === 0n && now.fingerprint !== null) return null
  const reason = skipReason(cluster, earlier, now, false)
  return reason === null ? null : { outcome: reason === applicationStateReason ? 'automatic' : 'unavailable', reason }
}
