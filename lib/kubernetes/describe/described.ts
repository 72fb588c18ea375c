import type { ChangeOp, Significance } from '../../contract/history/change'
import type { ChangeMark, Holders } from '../../contract/history/kindIds'
import type { WriteTime } from './writeTime'

export interface ChangeToDescribe {
  readonly op: 'put' | 'delete'
  readonly key: Uint8Array
  /** Empty for a delete. */
  readonly value: Uint8Array
  /** The size in etcd. Set if `value` comes from the history, where placeholders can have changed its length. */
  readonly valueBytes?: number
  /** True for the first version of the key. */
  readonly created: boolean
  /** 0 if the key has no lease. */
  readonly leaseId: bigint
  /** The previous stored value. Null if it is unknown or redacted. */
  readonly previous: Uint8Array | null
  readonly previousFingerprint: Uint8Array | null
  readonly isPreviousSealed?: boolean | undefined
  readonly previousRevision?: bigint | undefined
  /** The lease of the previous version, if there is a known one. Delete events do not include a lease. */
  readonly previousLeaseId?: bigint | undefined
  /** Absent if the change did not come from a watch. */
  readonly position?: { readonly epoch: number; readonly revision: bigint }
  /** When the change was observed live, in epoch milliseconds. Null or absent if it was backfilled. */
  readonly observedMs?: number | null
  /** Set during a read of the whole keyspace. Each key occurs once, so its decoded value is not cached. */
  readonly isSnapshot?: true
}

export interface Described {
  readonly op: ChangeOp
  readonly resource: string | null
  readonly namespace: string | null
  readonly name: string | null
  /** The field manager that wrote this version, from managedFields. Null for deletes and if it is unknown. */
  readonly manager: string | null
  readonly significance: Significance
  /** Set if the write matches the cluster's `heartbeats` setting. */
  readonly isNamedHeartbeat?: true | undefined
  readonly summary: string | null
  /** Absent or empty if the change has none. */
  readonly marks?: readonly ChangeMark[] | undefined
  readonly holders?: Holders | undefined
  /** The value to store, without any paths that a rule redacts. Null for deletes and fully redacted values. */
  readonly value: Uint8Array | null
  /** Present if the value is fully or partly redacted. See redact/fingerprint.ts. */
  readonly fingerprint: Uint8Array | null
  /** Present if credentials were guessed in the value, and the describer can seal. */
  readonly seal?: Uint8Array
  /** The write time according to the object's own timestamps. Null for deletes, and if it was observed live. */
  readonly written: WriteTime | null
}

export const rewrittenSummary = 'rewritten without a change'

export function opOf(change: ChangeToDescribe): ChangeOp {
  return change.op === 'delete' ? 'delete' : change.created ? 'create' : 'update'
}
