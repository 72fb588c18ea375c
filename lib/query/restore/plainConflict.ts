import type { Scope } from '../../history/common/scope'
import type { ChangeRow, ClusterRow, ValueRow } from '../../store/store'
import { lastPermanentVersion } from './permanentVersion'

/** Why a change cannot be undone alone, or null. What became of a leased version is no conflict, because it was to expire. */
export async function plainConflictOf(
  scope: Scope,
  cluster: ClusterRow,
  change: ChangeRow,
  { live, permanent }: { live: ValueRow | null; permanent: ChangeRow | undefined },
): Promise<string | null> {
  if (permanent !== undefined) {
    if (live !== null && live.createRevision !== permanent.createRevision)
      return `it has been created again at revision ${live.createRevision}`
    const last = (await lastPermanentVersion(scope, cluster, change.key)) ?? permanent
    const isSame = last.epoch === permanent.epoch && last.revision === permanent.revision
    return isSame ? null : `it got another permanent value at revision ${last.revision}`
  }
  if (change.op !== 'update') return null
  if (live === null) return 'it has been deleted since'
  if (live.leaseId !== 0n) return `it has a lease at revision ${live.revision}`
  return (await hasValueOf(scope, cluster, change, live))
    ? null
    : `its value has changed again at revision ${live.revision}`
}

/** A plain value is opaque, so every later edit of it is an edit of the same field. */
export async function hasValueOf({ reader }: Scope, cluster: ClusterRow, change: ChangeRow, live: ValueRow) {
  const written = await reader.valueAt(cluster, change.epoch, change.key, change.revision)
  const isEqual = (a: Uint8Array | null, b: Uint8Array | null) => (a && b ? Buffer.compare(a, b) === 0 : a === b)
  return !!written && isEqual(live.value, written.value) && isEqual(live.fingerprint, written.fingerprint)
}
