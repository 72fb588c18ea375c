import type { Annotated, EndReason } from '../../format/endReasons'

export type { EndReason }

/** Null if the problem was seen to end, and `undecided` while the evidence can still arrive. */
export type EndVerdict = EndReason | 'undecided' | null

export const withEndReason = <Alert extends Annotated>(alert: Alert, reason: EndReason | null): Alert =>
  reason === null ? alert : { ...alert, annotations: { ...alert.annotations, end_reason: reason } }
