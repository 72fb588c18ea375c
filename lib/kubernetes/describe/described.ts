/** What goes into a description of a change, and what comes out. */
import type { ChangeOp, Significance } from '../../contract/change'
import type { WriteTime } from './writeTime'

export interface ChangeToDescribe {
  readonly op: 'put' | 'delete'
  readonly key: Uint8Array
  /** Empty for a delete. */
  readonly value: Uint8Array
  /** The key's first version. */
  readonly created: boolean
  /** 0 without a lease. */
  readonly leaseId: bigint
  /** The stored version before; null when unknown or redacted. */
  readonly previous: Uint8Array | null
  readonly previousFingerprint: Uint8Array | null
  /** The lease of the previous version, because a deletion names none. */
  readonly previousLeaseId?: bigint
  /** Absent if the change did not come from a watch. */
  readonly position?: { readonly epoch: number; readonly revision: bigint }
  /** When the change was seen live, epoch ms; null or absent when it was back-filled. */
  readonly observedMs?: number | null
}

export interface Described {
  readonly op: ChangeOp
  readonly resource: string | null
  readonly namespace: string | null
  readonly name: string | null
  /** The tool that wrote it, from managedFields; deletes name none. */
  readonly manager: string | null
  readonly significance: Significance
  readonly summary: string | null
  /** What may be stored: null for deletes and for redacted values; without the parts that a rule redacts by path. */
  readonly value: Uint8Array | null
  /** Of a value that is redacted, whole or in part; see fingerprint.ts. */
  readonly fingerprint: Uint8Array | null
  /** When this version was written, as far as the object itself tells; deletes tell nothing. */
  readonly written: WriteTime | null
}

export const rewritten = 'rewritten without a change'

export function opOf(change: ChangeToDescribe): ChangeOp {
  return change.op === 'delete' ? 'delete' : change.created ? 'create' : 'update'
}
