import type { Annotated, EndReason } from '../../format/endReasons'

export type { EndReason }

/** A removal is the reason `subject-gone`, with the names of the members. */
export type Closure = EndReason | { readonly removedMembers: readonly string[] }

/** Null if the problem was seen to end, and `undecided` while the evidence can still arrive. */
export type EndVerdict = Closure | 'undecided' | null

export function withEndReason<Alert extends Annotated>(alert: Alert, closure: Closure | null): Alert {
  if (closure === null) return alert
  const added =
    typeof closure === 'string'
      ? { end_reason: closure }
      : { end_reason: 'subject-gone', removed_members: closure.removedMembers.join(', ') }
  return { ...alert, annotations: { ...alert.annotations, ...added } }
}
