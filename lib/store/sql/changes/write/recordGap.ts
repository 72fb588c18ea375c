import type { GapInput } from '../../../store'
import { gapBody, gapColumns } from '../../chain/chainActions'
import type { LinkEpoch } from '../../chain/chainWriter'
import { gapKindColumn } from '../../clusters/kindColumns'
import { int, int64, type RowOf } from '../../engine/columns'
import type { WriteParts } from './append'

const storedColumns = { ...gapColumns, kind: gapKindColumn, ordinal: int, staleThrough: int64.orNull }

/** Merging two gaps must neither extend the gap of other keys, nor hide a loss behind a kind that denies one. */
function canMerge(stored: RowOf<typeof storedColumns>, gap: GapInput): boolean {
  if (stored.kind !== gap.kind || stored.staleThrough !== null || gap.staleThrough !== undefined) return false
  if (stored.keyPrefixes === null || gap.keyPrefixes === undefined) return true
  // A merged gap has one reason, which must be true of all its keys.
  const isSameLoss = stored.to === gap.toRevision && stored.reason === gap.reason
  return isSameLoss || stored.keyPrefixes === JSON.stringify(gap.keyPrefixes.toSorted())
}

/**
 * A gap that starts where an earlier one does extends it, and then covers the keys of both. If the two cannot be merged,
 * the new one gets the next ordinal.
 */
export function recordGap(
  { statements, chain }: Pick<WriteParts, 'statements' | 'chain'>,
  clusterId: number,
  state: LinkEpoch,
  gap: GapInput,
): void {
  const sameStart = statements
    .select(storedColumns)
    .from('gap AS g WHERE epoch_id = ? AND from_revision = ? ORDER BY ordinal')
    .all(state.id, gap.fromRevision)
  const { keyPrefixes: earlier = '[]', ordinal = sameStart.length } = sameStart.find((one) => canMerge(one, gap)) ?? {}
  const keyPrefixes =
    gap.keyPrefixes === undefined || earlier === null
      ? null
      : JSON.stringify([...new Set([...(JSON.parse(earlier) as string[]), ...gap.keyPrefixes])].sort())
  // The hash chain tells gaps with the same start apart by their times, so those must differ.
  const atMs = Math.max(gap.atMs, ...sameStart.map((one) => one.atMs + 1))
  const row = statements
    .returning(
      gapColumns,
      `INSERT INTO gap (epoch_id, from_revision, ordinal, to_revision, kind, reason, at_ms, key_prefixes, stale_through)
       VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)
       ON CONFLICT (epoch_id, from_revision, ordinal) DO UPDATE
         SET to_revision = max(gap.to_revision, excluded.to_revision), key_prefixes = excluded.key_prefixes
       WHERE excluded.to_revision > gap.to_revision OR gap.key_prefixes IS DISTINCT FROM excluded.key_prefixes`,
    )
    .get(
      state.id,
      gap.fromRevision,
      ordinal,
      gap.toRevision,
      gap.kind,
      gap.reason,
      atMs,
      keyPrefixes,
      gap.staleThrough ?? null,
    )
  if (row !== undefined) chain.recordAction(clusterId, state, 'gap', gapBody(row))
}
