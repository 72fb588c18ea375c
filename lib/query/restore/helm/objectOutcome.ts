import type { HelmPreview } from '../../../contract'
import { isEqualJson } from '../../../core/json/isEqualJson'
import { manifestOf } from '../../../history/common/recordedObject'
import type { JsonObject } from '../../../kubernetes/decode/decodeObject'
import { objectsAt } from '../../../kubernetes/decode/fields'
import { metadataOf } from '../../../kubernetes/decode/identity'
import { isHelmManager } from '../../../kubernetes/restore/helm/fieldTree'
import { type FieldEdit, predictRollback, type RevisionState } from '../../../kubernetes/restore/helm/predictRollback'
import { restorableObject } from '../../../kubernetes/restore/restorableObject'
import { isKeptByPolicy, type ReleaseObject } from './releaseObject'
import type { Run } from './releaseRuns'

/** Decides whether `helm rollback` creates, changes, deletes or leaves an object, and what is unknown about that. */

type Reason = HelmPreview['unknown'][number]['reason']

export interface AppliedRun extends Run {
  readonly isServerSide: boolean
}

export interface RollbackRuns {
  readonly target: AppliedRun
  readonly newest: AppliedRun
  isPerson(manager: string): boolean
}

export interface ObjectOutcome {
  /** The manifest of the object afterwards, or null if it is deleted. Absent if no change is certain. */
  readonly document?: JsonObject | null
  readonly unknown: readonly { readonly field: string | null; readonly reason: Reason }[]
  readonly edits: readonly (Omit<FieldEdit, 'field'> & { readonly field: string | null })[]
}

export function objectOutcome(found: ReleaseObject, runs: RollbackRuns): ObjectOutcome {
  const { live, target, newest } = found
  const input = {
    target: stateOf(found, 'target', runs),
    newest: stateOf(found, 'newest', runs),
    live,
    writes: found.writes,
    isPerson: runs.isPerson,
  }
  const editsIf = (effect: Parameters<typeof predictRollback>[1]) =>
    live === null ? deletionOf(found, effect) : predictRollback(input, effect).edits
  const unchanged = () => ({ unknown: [], edits: editsIf('none') })
  const unknown = (reason: Reason) => ({ unknown: [{ field: null, reason }], edits: editsIf('unknown') })

  if (target.membership === 'pruned' || newest.membership === 'pruned') return unknown('retention')
  if (target.membership === 'no' || target.object === null) {
    if (live === null) return { unknown: [], edits: [] }
    if (newest.membership === 'no' || isKeptByPolicy(live)) return unchanged()
    return newest.membership === 'yes'
      ? { document: null, unknown: [], edits: editsIf('delete') }
      : unknown('membership')
  }
  const obstacle = obstacleOf(found, target.object)
  if (obstacle !== null) {
    if (live !== null && isEqualJson(manifestOf(live), manifestOf(target.object))) return unchanged()
    const isCreated = live === null && target.membership === 'yes'
    return { ...unknown(obstacle), ...(isCreated && { document: manifestOf(target.object), edits: editsIf('apply') }) }
  }
  const predicted = predictRollback(input, 'apply')
  const document = predicted.object && documentOf(predicted.object, live, target.object)
  const isChanged = live === null || !isEqualJson(document, manifestOf(live))
  if (isChanged && target.membership === 'maybe') return unknown('membership')
  return {
    ...(isChanged && { document }),
    unknown: predicted.unknown.map(({ field, doubt }) => ({ field, reason: doubt })),
    edits: live === null ? editsIf('apply') : predicted.edits,
  }
}

function stateOf(found: ReleaseObject, side: 'target' | 'newest', runs: RollbackRuns): RevisionState {
  const { object, atRevision, membership, isWritten } = found[side]
  const { isServerSide, isObserved, hasFailed, fromRevision } = runs[side]
  // Helm takes the present object for its old manifest if the newest revision lacks it.
  const mayBeUnapplied = side === 'newest' && found.live !== null && (membership === 'no' || (hasFailed && !isWritten))
  return { object, atRevision, isServerSide, isObserved, fromRevision, mayBeUnapplied }
}

function deletionOf({ writes }: ReleaseObject, effect: string): ObjectOutcome['edits'] {
  const deletion = writes.at(-1)
  if (deletion?.by !== 'other') return []
  const outcome = effect === 'apply' ? 'overwritten' : 'unknown'
  return [{ field: null, outcome, revision: deletion.revision, manager: null }]
}

/** Why the fields of an object cannot be predicted, or null. */
function obstacleOf({ live, writes }: ReleaseObject, target: JsonObject): Reason | null {
  if (target.kind === 'Secret' || target.kind === undefined || (live !== null && live.kind === undefined))
    return 'secret'
  const entries = objectsAt(metadataOf(target), 'managedFields')
  const own = entries.filter(({ manager }) => isHelmManager(String(manager)))
  const hasOwners = own.length > 0 || (entries.length > 0 && writes.some(({ by }) => by === 'helm'))
  // A field set has the paths of the API version in which it was written.
  const isSameVersion = [...own, live ?? target].every(({ apiVersion }) => apiVersion === target.apiVersion)
  return hasOwners && isSameVersion ? null : 'owners'
}

/** The owners decide which assigned values a manifest leaves out, and both sides of the diff must agree on that. */
function documentOf(predicted: JsonObject, live: JsonObject | null, target: JsonObject): JsonObject {
  const { uid, managedFields } = metadataOf(live ?? target)
  const object = { ...predicted, metadata: { ...metadataOf(predicted), uid, managedFields } }
  return restorableObject(object, live)?.object ?? predicted
}
