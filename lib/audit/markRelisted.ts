import type { ChangeRow, GapRow } from '../store'

/**
 * Marks a change that was found by a re-list, which the API server source stores as an ordinary change within a gap.
 * Such a change can combine several writes. If it is a deletion, it has the revision of the list, not its own.
 */
export function markRelisted(gaps: readonly GapRow[], change: ChangeRow): ChangeRow {
  const { epoch, revision, key } = change
  const isInGap = gaps.some(
    (gap) =>
      gap.epoch === epoch &&
      gap.fromRevision <= revision &&
      revision <= gap.toRevision &&
      (gap.keyPrefixes?.some((prefix) => Buffer.from(key).toString().startsWith(prefix)) ?? true),
  )
  return isInGap ? { ...change, origin: 'resync' } : change
}
