import type { Change } from '../contract'
import { isEditOrRoutine } from '../contract/plain'
import { isKubernetesObject } from '../core/cluster/resourceLabel'

/** Whether a change has something to undo. A key that was first seen in a listing has no known earlier state. */
export function isUndoable(change: Change): boolean {
  if (change.op === 'create' && change.origin !== 'watch') return false
  if (change.redacted && !change.sealed) {
    // The earlier value is not stored, so only Helm can undo an update.
    const isLost = change.op === 'update' && !change.grouping?.operation
    if (isLost || !isKubernetesObject(change)) return false
  }
  return isEditOrRoutine(change)
}

/** Returns the change of a Kubernetes object that alone separates two versions, or null. `versions` is newest first. */
export function onlyChangeBetween(versions: readonly Change[], from: Change, to: Change | null): Change | null {
  if (to === null || from.epoch !== to.epoch || !isKubernetesObject(to)) return null
  const [only, ...others] = versions.slice(versions.indexOf(to), versions.indexOf(from)).filter(isUndoable)
  return only !== undefined && others.length === 0 ? only : null
}
