import { isJsonObject, type JsonObject } from '../../kubernetes/decode/decodeObject'
import { metadataOf } from '../../kubernetes/decode/identity'
import type { PresentedValue } from '../../kubernetes/decode/presentValue'
import { withoutAssignedFields } from '../../kubernetes/restore/assignedFields'
import { restorableObject, userMetadata } from '../../kubernetes/restore/restorableObject'

/**
 * Removes the fields that the API server and controllers manage, as a rollback manifest does, so that objects from two
 * environments can be compared. Values that are not Kubernetes objects are returned unchanged.
 */
export function withoutServerFields({ encoding, object }: Pick<PresentedValue, 'encoding' | 'object'>): unknown {
  if (encoding !== 'kubernetes' || !isJsonObject(object)) return object
  return withoutAssignedFields(restorableObject(object, null)?.object ?? object, object)
}

/** Removes what changes with every write. A request for deletion stays, because it is all that such a change does. */
export function withoutBookkeeping({ encoding, object }: Pick<PresentedValue, 'encoding' | 'object'>): unknown {
  if (encoding !== 'kubernetes' || !isJsonObject(object)) return object
  const { status: _status, ...others } = object
  const { deletionTimestamp } = metadataOf(object)
  const metadata = userMetadata(metadataOf(object))
  return { ...others, metadata: deletionTimestamp === undefined ? metadata : { ...metadata, deletionTimestamp } }
}

/**
 * Keeps only user-set fields. Returns null if an owner or the control plane created the object, because the names of
 * such objects vary between clusters.
 */
export function userSpecifiedFields(object: JsonObject): JsonObject | null {
  const restorable = restorableObject(object, null)
  return restorable === null || restorable.leftOut !== null ? null : withoutAssignedFields(restorable.object, object)
}
