import type { ChangeRow, GapRow } from '../store'

/**
 * The API server source stores what a re-list found as ordinary changes, inside a gap for their resource. Such a change
 * can combine several writes, and a deletion has only the revision of the list.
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
