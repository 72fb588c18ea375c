import type { DiffResponse } from '../contract'
import { leaseHex } from './leaseHex'

export const simplifiedDiffNote =
  'The comparison is simplified because too many lines differ. Some unchanged lines may be marked as changed.'

export const incomparableNote =
  'It is unknown whether the redacted parts differ, because the fingerprint key or a redaction rule has changed in between.'

/** Null if everything was compared. A part can be given more than once. */
export const notComparedNote = (parts: readonly string[] = []): string | null =>
  parts.length === 0 ? null : `Not compared: ${[...new Set(parts)].join(', and ')}. They are not recorded.`

/** For two versions of which only one has a lease. */
export const leaseNote = ({ before, after }: NonNullable<DiffResponse['lease']>): string =>
  after === null
    ? `Lease ${leaseHex(before ?? '0')} was removed, so the key is permanent.`
    : `Lease ${leaseHex(after)} was added, so the key will expire.`

/** For a document in a value whose fields are all equal, or whose comments differ too. Null for any other. */
export function documentNote({
  changes,
  hasOtherComments,
}: NonNullable<DiffResponse['documents']>[number]): string | null {
  if (changes.length > 0) return hasOtherComments ? 'Comments changed too.' : null
  return hasOtherComments ? 'Only comments or the layout changed.' : 'Only the layout changed.'
}
