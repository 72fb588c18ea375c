import { AppError } from '../../core/errors'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import { withoutField } from '../../kubernetes/restore/boundFields'
import type { ClusterRef, StoreReader, ValueRow } from '../../store/store'

/** Reads old versions for results that one pruned object must not fail. Undefined means unknown, and null absent. */

type Reader = Pick<StoreReader, 'valueAt'>
type KeyAt = [cluster: ClusterRef, epoch: number, key: Uint8Array, revision: bigint]

function unknownIfPruned(error: unknown): undefined {
  if (error instanceof AppError && error.code === 'NOT_COVERED') return undefined
  throw error
}

/** For callers that need the configuration. It returns the last kept version if only routine writes were removed. */
export const keptValueAt = (reader: Reader, ...at: KeyAt): Promise<ValueRow | null | undefined> =>
  reader.valueAt(...at, { orLastKept: true }).catch(unknownIfPruned)

/** The same without the summary, which takes longer to unpack than the value. */
export const keptContentAt = (reader: Reader, ...at: KeyAt): Promise<ValueRow | null | undefined> =>
  reader.valueAt(...at, { orLastKept: true, withoutSummary: true }).catch(unknownIfPruned)

/** For callers that need the status. */
export const exactValueAt = (reader: Reader, ...at: KeyAt): Promise<ValueRow | null | undefined> =>
  reader.valueAt(...at).catch(unknownIfPruned)

/** The status of an approximate version is outdated, so comparing it would blame an edit for a controller's writes. */
export function withoutStatus(object: unknown): unknown {
  if (!isJsonObject(object) || object.apiVersion === undefined) return object
  // The Deployment controller writes this annotation together with the status.
  return withoutField(withoutField(object, ['status']), [
    'metadata',
    'annotations',
    'deployment.kubernetes.io/revision',
  ])
}
