import type { ChangeOp, Significance } from '../../contract/history/change'
import type { ChangeMark } from '../../contract/history/kindIds'
import type { JsonObject } from '../decode/decodeObject'
import type { ManagerEntry } from './managedFields'
import type { ObjectDifferences } from './objectChange'

/** What `lib/kubernetes/routine` gets to know of a write, and what it decides. */

export interface Write {
  readonly key: string
  readonly resource: string
  readonly op: ChangeOp
  /** The type according to the changed fields and the conventions of the control plane. */
  readonly significance: Significance
  readonly writer: Pick<ManagerEntry, 'manager' | 'subresource'> | null
  /** The new version, or the last version of a deleted object. Null if it is redacted or unreadable. */
  readonly object: JsonObject | null
  /** Set for an update whose two versions are readable. */
  readonly update?: (ObjectDifferences & { readonly before: JsonObject }) | undefined
  /** Set if the write bypassed the API server. */
  readonly isOutside?: boolean
}

export interface WriteClass {
  readonly significance: Significance
  readonly marks?: readonly ChangeMark[]
}

/** Returns the type and the marks to store for a write. */
export const withClass = (marks: readonly ChangeMark[] | undefined, { significance, marks: added }: WriteClass) => ({
  significance,
  marks: added === undefined ? marks : [...(marks ?? []), ...added],
})
