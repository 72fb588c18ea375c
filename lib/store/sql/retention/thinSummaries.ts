import { greatestInt64 } from '@/lib/core/int64'
import { packSummaries } from '../../summary/page'
import { dropFilter, filteredColumns, filteredOf, putFilter } from '../changes/summaryFilters'
import { unpacked } from '../changes/summaryReader'
import { bigOf, bytesOf, type Row, type Statements } from '../engine/statements'

/**
 * What was said of removed changes goes with them: pages keep the texts of the changes that are left, and a
 * page of none goes. Runs inside the transaction that removed them.
 */
export function thinSummaries(statements: Statements, epochId: number, removed: readonly Removed[]): void {
  const covering = statements.big(
    `SELECT through_revision, texts,
       (SELECT coalesce(max(b.through_revision), -1) FROM summary_page AS b
        WHERE b.epoch_id = p.epoch_id AND b.through_revision < p.through_revision)
     FROM summary_page AS p WHERE epoch_id = ? AND through_revision >= ? ORDER BY through_revision LIMIT 1`,
  )
  const late = statements.run('DELETE FROM summary_fresh WHERE epoch_id = ? AND id = ?')
  const ascending = removed.toSorted((a, b) => (a.revision < b.revision ? -1 : 1))
  let done = -1n
  for (const { revision, summaryId } of ascending) {
    if (summaryId !== null && summaryId < 0) late.run(epochId, summaryId)
    if (revision <= done) continue
    const page = covering.get(epochId, revision)
    // Behind all pages: the first one of these changes takes in only what is left then.
    done = bigOf(page?.[0] ?? greatestInt64)
    if (page !== undefined) thinPage(statements, epochId, page)
  }
}

export interface Removed {
  readonly revision: bigint
  readonly summaryId: number | null
}

function thinPage(statements: Statements, epochId: number, [through, texts, after]: Row): void {
  const left = statements
    .raw(`SELECT ${filteredColumns} FROM change WHERE epoch_id = ? AND revision > ? AND revision <= ?`)
    .all(epochId, after, through)
    .map(filteredOf)
  const here = 'epoch_id = ? AND through_revision = ?'
  if (left.length === 0) {
    statements.run(`DELETE FROM summary_page WHERE ${here}`).run(epochId, through)
    dropFilter(statements, epochId, bigOf(through))
    return
  }
  const page = unpacked(bytesOf(texts), bigOf(through))
  const ids = new Set(left.flatMap(({ summaryId }) => summaryId ?? []))
  const kept = [...ids]
    .sort((a, b) => a - b)
    .flatMap((id): [number, string][] => {
      const text = page.textOf(id)
      return text === null ? [] : [[id, text]]
    })
  statements.run(`UPDATE summary_page SET texts = ? WHERE ${here}`).run(packSummaries(kept), epochId, through)
  putFilter(statements, epochId, bigOf(through), left, new Map(kept))
}
