import { typeOf } from '../../applications/describePlain'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { badRequest } from '../../core/errors'
import type { KeyBounds } from '../../core/text/keyBytes'
import { sealedReason } from '../../format/credentialFiles'
import { recordedIn } from '../../history/common/recordedScope'
import type { Scope } from '../../history/common/scope'
import { isKubernetesProtobuf } from '../../kubernetes/decode/decodeObject'
import type { ClusterRow, DifferenceRow, RevisionAt, ValueRow } from '../../store/store'
import { recognizeVersions } from '../applications/withoutNoise'
import { valueHasCredentials } from './openedCredentials'

/** Restores `value`, or deletes the key if `value` is null. `modRevision` is the key's current one, or 0n if absent. */
export interface RollbackWrite {
  readonly key: Uint8Array
  readonly value: Uint8Array | null
  readonly modRevision: bigint
  /** Whether the key has a lease now, which the write removes. */
  readonly isLeased?: boolean
  readonly hasCredentials?: boolean
}

export interface RollbackPlan {
  readonly from: RevisionAt
  readonly to: RevisionAt
  readonly writes: readonly RollbackWrite[]
  /** Whether a value is a last kept version, after which retention removed routine writes. */
  readonly isApproximate?: boolean
  readonly leftOut: readonly { readonly key: Uint8Array; readonly reason: string }[]
}

/** The plan's size is limited, because it is built in memory so that nothing is sent before it is complete. */
export const maxKeys = 20_000
const maxBytes = 64 * 1024 * 1024

export function requireWithinLimits(keys: number, bytes: number): void {
  if (bytes > maxBytes || keys > maxKeys)
    throw badRequest('prefix', 'The rollback has more than 20,000 keys or 64 MiB. Choose a longer prefix.')
}

/** Plans the writes that return a range of plain keys from the newest recorded state to an earlier one. */
export async function planRollback(
  scope: Scope,
  cluster: ClusterRow,
  { range, to, isOneKey }: { readonly range: KeyBounds; readonly to: RevisionAt; readonly isOneKey: boolean },
): Promise<RollbackPlan> {
  const { epoch = 1, storedRevision = 0n } = cluster.epochs.at(-1) ?? {}
  const from = { epoch, revision: storedRevision }
  const isRecorded = recordedIn(scope, cluster, [epoch, to.epoch])
  const writes: RollbackWrite[] = []
  const leftOut: RollbackPlan['leftOut'][number][] = []
  let bytes = 0
  let isApproximate = false
  for (let fromKey: Uint8Array | null = null, isFirst = true; isFirst || fromKey !== null; isFirst = false) {
    scope.signal?.throwIfAborted()
    const page = await scope.reader.differences(cluster, { from: to, to: from }, range, { limit: 200, fromKey })
    for (const row of page.rows) {
      const key = (row.after ?? row.before)?.key ?? new Uint8Array(0)
      const isUnknown = row.unknown && row.known !== 'approximate'
      const [earlier = null, now = null] = isUnknown
        ? []
        : await Promise.all([row.before, row.after].map((side) => versionOf(scope, cluster, side)))
      const reason = isUnknown
        ? 'removed by retention'
        : isRecorded(key)
          ? skipReason(cluster, earlier, now, isOneKey)
          : 'outside the scope at one of the two times'
      if (reason !== null) leftOut.push({ key, reason })
      else writes.push(writeOf(scope, key, earlier, now))
      isApproximate ||= reason === null && row.unknown === true
      bytes += reason === null ? (earlier?.valueBytes ?? 0) : 0
      requireWithinLimits(writes.length + leftOut.length, bytes)
    }
    fromKey = page.nextKey
  }
  return { from, to, writes, leftOut, isApproximate }
}

export const writeOf = (
  scope: Scope,
  key: Uint8Array,
  earlier: ValueRow | null,
  now: ValueRow | null,
): RollbackWrite => ({
  key,
  value: earlier?.value ?? null,
  modRevision: now?.revision ?? 0n,
  isLeased: now !== null && now.leaseId !== 0n,
  hasCredentials: valueHasCredentials(scope, key, earlier?.value ?? null),
})

export const hasCredentials = ({ writes }: RollbackPlan): boolean => writes.some((write) => write.hasCredentials)

export async function versionOf(
  scope: Scope,
  cluster: ClusterRow,
  side: DifferenceRow['before'],
): Promise<ValueRow | null> {
  return side === null || side.op === 'delete'
    ? null
    : scope.reader.valueAt(cluster, side.epoch, side.key, side.revision)
}

export const applicationStateReason = 'state that the application maintains'

export const leasedReason = 'leased'

export function skipReason(
  cluster: ClusterRow,
  earlier: ValueRow | null,
  now: ValueRow | null,
  isOneKey: boolean,
): string | null {
  const versions = [earlier, now].filter((version) => version !== null)
  if (versions.some((row) => isKubernetesObject(row) || (row.value !== null && isKubernetesProtobuf(row.value))))
    return 'a Kubernetes object, use the YAML format'
  // A lease cannot be restored, and a key that was created with one is a client's. A permanent version replaces a leased one.
  if (((earlier ?? now)?.leaseId ?? 0n) !== 0n) return leasedReason
  if (earlier?.isSealed) return sealedReason
  if (earlier !== null && (earlier.value === null || earlier.fingerprint !== null))
    return 'redacted, the earlier value is not stored in full'
  // The key is not deleted, because its value is redacted and so could not be restored from the history.
  if (earlier === null && now?.fingerprint != null && !now.isSealed)
    return 'redacted and created later, delete it yourself'
  const found = recognizeVersions(
    cluster,
    versions.filter(({ leaseId }) => leaseId === 0n),
  )
  const isState = found !== null && typeOf(found.rule) !== 'configuration'
  return isState && !isOneKey ? applicationStateReason : null
}
