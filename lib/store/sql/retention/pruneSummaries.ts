import { maxInt64 } from '@/lib/core/int64'
import { packSummaries } from '../../summary/page'
import { blob, int, int64, type RowOf } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { pageStart, unpackSummaryPage } from '../summaries/summaryReader'

const pageColumns = { through: int64('through_revision'), texts: blob, after: pageStart }
/**
 * Removes the summaries of pruned changes from their pages, and deletes pages with no changes left. Runs in the
 * transaction that deleted the changes.
 */
export function pruneSummaries(statements: Statements, epochId: number, removed: readonly Removed[]): void {
  const covering = statements
    .select(pageColumns)
    .from('summary_page AS p WHERE epoch_id = ? AND through_revision >= ? ORDER BY through_revision LIMIT 1')
  const late = statements.run('DELETE FROM summary_fresh WHERE epoch_id = ? AND id = ?')
  const ascending = removed.toSorted((a, b) => (a.revision < b.revision ? -1 : 1))
  let done = -1n
  for (const { revision, summaryId } of ascending) {
    if (summaryId !== null && summaryId < 0) late.run(epochId, summaryId)
    if (revision <= done) continue
    const page = covering.get(epochId, revision)
    // No page covers the remaining revisions yet. A future page will include only the changes that are left.
    done = page?.through ?? maxInt64
    if (page !== undefined) prunePage(statements, epochId, page)
  }
}

export interface Removed {
  readonly revision: bigint
  readonly summaryId: number | null
}

function prunePage(statements: Statements, epochId: number, row: RowOf<typeof pageColumns>): void {
  const { through, texts, after } = row
  const remaining = statements
    .select({ summaryId: int.orNull })
    .from('change WHERE epoch_id = ? AND revision > ? AND revision <= ?')
    .all(epochId, after, through)
  const here = 'epoch_id = ? AND through_revision = ?'
  if (remaining.length === 0) {
    statements.run(`DELETE FROM summary_page WHERE ${here}`).run(epochId, through)
    return
  }
  const page = unpackSummaryPage(texts, through)
  const ids = new Set(remaining.flatMap(({ summaryId }) => summaryId ?? []))
  const kept = [...ids]
    .sort((a, b) => a - b)
    .flatMap((id): [number, string][] => {
      const text = page.textOf(id)
      return text === null ? [] : [[id, text]]
    })
  statements.run(`UPDATE summary_page SET texts = ? WHERE ${here}`).run(packSummaries(kept), epochId, through)
}
