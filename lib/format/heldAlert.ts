import type { Alert } from '../contract'
import { formatTimestamp } from './units'

/** Marks the text of a held alert. The time comes first, because a narrow column cuts the end. */
export const withAsOf = (text: string, { asOf }: Pick<Alert, 'asOf'>, nowMs: number) =>
  asOf === undefined ? text : `As of ${formatTimestamp(Date.parse(asOf), nowMs)}: ${text}`
