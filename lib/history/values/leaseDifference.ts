import type { DiffResponse } from '../../contract'
import { leaseChangeBetween } from '../../core/cluster/leaseChange'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import type { ValueRow } from '../../store/store'

const idOf = ({ leaseId }: ValueRow) => (leaseId === 0n ? null : String(BigInt.asUintN(64, leaseId)))

/** The leases of two versions of a plain key, if only one has any. The API server does not show the lease of an object. */
export function leaseDifference(before: ValueRow | null, after: ValueRow | null): DiffResponse['lease'] {
  if (before === null || after === null || isKubernetesObject(after)) return undefined
  return leaseChangeBetween(before, after) === null ? undefined : { before: idOf(before), after: idOf(after) }
}
