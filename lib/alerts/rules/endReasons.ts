import type { Annotated, EndReason } from '../../format/endReasons'

export type { EndReason }

export const withEndReason = <Alert extends Annotated>(alert: Alert, reason: EndReason | null): Alert =>
  reason === null ? alert : { ...alert, annotations: { ...alert.annotations, end_reason: reason } }
