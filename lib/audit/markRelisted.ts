import type { ChangeRow, GapRow } from '../store'

/**
 * Marks a change within a history gap as `origin: 'resync'`. The API server source finds such a change by a re-list,
 * but stores it as an ordinary change. The change can combine several writes. A deletion has the revision of the list.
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
