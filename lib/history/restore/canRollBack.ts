import { routineMarkOf } from '../../contract/history/routine'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import type { ObjectHistory } from '../../explain/objectHistory'
import { lastDeployed, releaseIn, releaseOf } from '../../explain/rules/release'
import { isSuperseded } from '../../explain/suspects'
import type { ObjectChange } from '../../explain/version'
import { objectsIn } from '../../kubernetes/dependencies/paths'
import { deleteCommandOf, isShellSafe } from './deleteCommand'

/** The release revision that made a change. `target` is the revision to return to, or null if Helm has none. */
export async function helmTargetOf(history: ObjectHistory, change: ObjectChange) {
  const release = releaseIn(change.row) ?? (await releaseOf(history, change))
  if (release === null || !isShellSafe(release.name) || !isShellSafe(release.namespace)) return null
  const target = await lastDeployed(history, release, change.revision)
  // Helm keeps a limited number of revisions.
  const isKept =
    target !== null &&
    (await lastDeployed(history, { ...release, version: target + 1 }, history.now.revision)) === target
  return { ...release, target: isKept ? target : null }
}

export async function canRollBack(history: ObjectHistory, change: ObjectChange): Promise<boolean> {
  const { key, revision, row, before, after } = change
  // A rollback acts on the cluster as it is now, also if an earlier time is being explained.
  const present = history.cluster.epochs.find(({ epoch }) => epoch === history.now.epoch)?.storedRevision
  if (await isSuperseded(history, change, present ?? history.now.revision)) return false
  // Undoing an autoscaler's step would take capacity from a workload under load.
  if (routineMarkOf(row) === 'routine-scaling') return false
  if ((await helmTargetOf(history, change))?.target) return true
  if (
    releaseIn(row) !== null ||
    (row.resource === 'pods' && objectsIn(before?.object, 'metadata.ownerReferences').length > 0)
  )
    return false
  // A rollback leaves out a key with a lease.
  if (before !== null && !isKubernetesObject(row) && (await history.rowAt(key, revision - 1n))?.leaseId) return false
  // The earlier value of a redacted object, such as a Secret, is not stored.
  if (before !== null) return after === null || row.fingerprint === null || row.isSealed === true
  const created = await history.rowAt(key, revision)
  return created !== null && deleteCommandOf(created, [history.root])?.command != null
}
