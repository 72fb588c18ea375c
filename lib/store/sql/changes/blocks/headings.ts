import { firstIndex } from '@/lib/core/firstIndex'
import type { Numbers } from '../../../block/columns'
import { addWords, type Postings, wordsOf } from '../../../block/words'
import { blob, int, int64, text } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { CorruptSummaries, unpackSummaryPage } from '../../summaries/summaryReader'
import type { BlockRange } from './block'

interface Summarized {
  readonly offset: Numbers
  readonly summaryId: Numbers
}

/** Finds the words of a block's keys and summaries. */
export function headingsOf(statements: Statements, range: BlockRange, keyIds: Float64Array, rows: Summarized) {
  const postings: Postings = new Map()
  const keys = statements
    .select({ id: int, key: blob })
    .from(`key WHERE id ${statements.dialect.inIntegers} ORDER BY id`)
    .all(`[${keyIds.join()}]`)
  for (const { id, key } of keys) {
    const index = firstIndex(0, keyIds.length, (at) => (keyIds[at] ?? 0) >= id)
    addWords(postings, wordsOf(key.toString()), index)
  }
  const { summaries, summaryOfRow } = summariesOf(statements, range, rows)
  for (const [summary, index] of summaries) addWords(postings, wordsOf(summary), keyIds.length + index)
  return { postings, summaryOfRow }
}

/** Numbers the distinct summaries. It uses no cached page, which could have a text that a purge has removed. */
function summariesOf(statements: Statements, { epochId, after, through }: BlockRange, rows: Summarized) {
  const ids = new Set(Array.from(rows.summaryId))
  // The rows come first. If they are packed into a page in between, the second query finds that page.
  const [freshRows, pages] = statements.batch([
    [
      statements
        .select({ id: int, text })
        .from(`summary_fresh WHERE epoch_id = ? AND id ${statements.dialect.inIntegers}`),
      epochId,
      `[${[...ids].join()}]`,
    ],
    [
      statements.select({ end: int64('through_revision'), texts: blob }).from(`summary_page
        WHERE epoch_id = @epochId AND through_revision > @after AND through_revision <= coalesce(
          (SELECT min(through_revision) FROM summary_page WHERE epoch_id = @epochId AND through_revision >= @through), @through)
        ORDER BY through_revision`),
      { epochId, after, through },
    ],
  ])
  const fresh = new Map(freshRows.map(({ id, text }) => [id, text]))
  const summaries = new Map<string, number>()
  const summaryOfRow = new Uint32Array(rows.offset.length)
  let row = 0
  function numberUpTo(lastOffset: number, textOf: (id: number) => string | null | undefined): void {
    const indexes = new Map<number, number>()
    for (; row < summaryOfRow.length && (rows.offset[row] ?? 0) <= lastOffset; row++) {
      const id = rows.summaryId[row] ?? 0
      const index =
        indexes.get(id) ?? summaries.getOrInsert((id > 0 ? textOf(id) : fresh.get(id)) ?? '', summaries.size)
      indexes.set(id, index)
      summaryOfRow[row] = index
    }
  }
  for (const { end, texts } of pages) numberUpTo(Number(end - after), textsOfPage(texts, end))
  numberUpTo(Infinity, (id) => fresh.get(id))
  return { summaries, summaryOfRow }
}

/** A corrupt page must not keep its changes from being filtered. `verify` reports it. */
function textsOfPage(texts: Buffer, through: bigint): (id: number) => string | null {
  try {
    return unpackSummaryPage(texts, through).textOf
  } catch (error) {
    if (!(error instanceof CorruptSummaries)) throw error
    return () => null
  }
}
