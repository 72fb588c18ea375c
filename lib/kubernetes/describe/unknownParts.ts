import type { Significance } from '../../contract/history/change'
import { truncateSummary } from './objectSummary'

const note = 'redacted parts cannot be compared'

/** The description of two versions in which nothing differs but fingerprints that cannot be compared. */
export const unknownChange = { significance: 'spec', summary: `possibly changed; ${note}` } as const

/** Completes the description of the known differences between two such versions. */
export function withUnknownParts<T extends { significance: Significance; summary: string | null }>(known: T): T {
  if (known.significance === 'none') return { ...known, ...unknownChange }
  // A controller that reports a status does not edit the credentials in the same write.
  if (known.significance === 'status' || known.significance === 'heartbeat') return known
  return { ...known, summary: `${truncateSummary(known.summary ?? 'changed', 260)}; ${note}` }
}
