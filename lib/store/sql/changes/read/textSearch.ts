import { minBigInt } from '@/lib/core/int64'
import { searchBits } from '../../../summary/textFilter'
import { blob, flag, int64, type RowOf } from '../../engine/columns'
import { foldedText } from '../../engine/dialect'
import type { BoundSelect, Statements } from '../../engine/statements'
import { createYielder, type Yielder } from '../../engine/yielder'
import { pageStart, unpackSummaryPage } from '../../summaries/summaryReader'
import { changeColumns, type StoredChange } from '../changeColumns'
import type { FilterSql } from './changeFilters'
import { matchesInWindow } from './scanWindows'

/**
 * Full-text search over keys and summaries. Older summaries are packed into pages, and a page is skipped if its Bloom
 * filter rules out the text. Changes without a page are scanned. The caller must check the results for false matches.
 */

export interface SearchedSpan {
  readonly epochId: number
  readonly from: bigint
  readonly to: bigint
}

/** Limits for one statement: the Bloom filters tested, the bits tested in each filter, and the pages returned. */
const filtersPerBatch = 1_024
const maxBits = 32
const pagesPerBatch = 64
/** Pages are unpacked in batches that double up to this size. The first has one page, enough for a common text. */
const maxUnpackedPages = 16
const revisionsPerBatch = 1_024n

interface PageRow {
  readonly after: bigint
  readonly through: bigint
  /** Selects the page's changes that may contain the text. */
  readonly hits: RowConditions
}

/** SQL conditions that apply in addition to the revision range and the filter. */
export interface RowConditions {
  readonly sql: string
  readonly values: readonly unknown[]
}

export async function* searchChanges(
  statements: Statements,
  span: SearchedSpan,
  filter: FilterSql & { text: string },
  conditions: RowConditions,
  order: 'asc' | 'desc',
): AsyncGenerator<StoredChange[]> {
  const { dialect } = statements
  const isDescending = order === 'desc'
  const yielder = createYielder()
  const endColumns = {
    newest: int64.orNull('(SELECT max(through_revision) FROM summary_page WHERE epoch_id = ?)'),
    covering: int64.orNull(
      '(SELECT min(through_revision) FROM summary_page WHERE epoch_id = ? AND through_revision >= ?)',
    ),
  }
  const ends = statements.selectExpressions(endColumns).get(span.epochId, span.epochId, span.to)
  const sealed = ends?.newest ?? -1n
  const paged = { ...span, to: ends?.covering ?? sealed }

  const rowsOf = (from: bigint, to: bigint, more: RowConditions): BoundSelect<StoredChange> => [
    statements.select(changeColumns).from(`${matchesInWindow(dialect, filter, null)} ${conditions.sql} ${more.sql}
       ORDER BY c.revision ${order}, c.ordinal ${order}`),
    span.epochId,
    from,
    to,
    ...filter.change.values,
    ...filter.key.values,
    ...conditions.values,
    ...more.values,
  ]

  async function* withoutPages(): AsyncGenerator<StoredChange[]> {
    const low = span.from > sealed ? span.from : sealed + 1n
    const sql = `AND (${dialect.mayContain('k.key', filter.text)} OR EXISTS (SELECT 1 FROM summary_fresh AS f
      WHERE f.epoch_id = c.epoch_id AND f.id = c.summary_id AND instr(${foldedText('f.text', filter.text)}, ?) > 0))`
    const fresh = { sql, values: [filter.text, filter.text] }
    for (const [from, to] of batchesOf(low, span.to, isDescending)) {
      const [statement, ...values] = rowsOf(from, to, fresh)
      yield statement.all(...values)
    }
  }

  async function* throughPages(): AsyncGenerator<StoredChange[]> {
    for await (const opened of candidatePages(statements, paged, filter, isDescending, yielder)) {
      const queries = opened.map(({ after, through, hits }) =>
        rowsOf(after >= span.from ? after + 1n : span.from, minBigInt(through, span.to), hits),
      )
      yield* statements.stream(queries)
    }
  }

  if (isDescending) yield* withoutPages()
  yield* throughPages()
  if (!isDescending) yield* withoutPages()
}

const everything: RowConditions = { sql: '', values: [] }

const pageColumns = { through: int64('p.through_revision'), hasLate: flag('p.late'), after: pageStart }

interface Wanted {
  readonly text: string
  readonly specOrMetadataOnly: boolean
  readonly requiredMatch: string | null
  readonly markBits: number | null
}

/** Yields the pages that end in the span and may contain the text. Their Bloom filters are large, so SQL tests them. */
async function* candidatePages(
  statements: Statements,
  span: SearchedSpan,
  wanted: Wanted,
  isDescending: boolean,
  yielder: Yielder,
): AsyncGenerator<PageRow[]> {
  const filter = wanted.specOrMetadataOnly ? 'f.meant' : 'f.every'
  const bits = searchBits(wanted.text).slice(0, maxBits)
  const hasBit = `instr(?, substr(${filter}, ? % length(${filter}) + 1, 1)) > 0`
  const hasBits = bits.map((anyOf) => `AND (${anyOf.map(() => hasBit).join(' OR ')})`).join(' ')
  const inOrder = `ORDER BY p.through_revision ${isDescending ? 'DESC' : 'ASC'}`
  const within = 'p.epoch_id = ? AND p.through_revision >= ? AND p.through_revision <= ?'
  const hasRow = (table: string, condition: string) => `AND EXISTS (SELECT 1 FROM ${table} AS m WHERE ${condition}
    AND m.epoch_id = p.epoch_id AND m.revision > ${pageStart.expressions} AND m.revision <= p.through_revision)`
  const hasMatch = [
    wanted.requiredMatch === null ? '' : hasRow('audit_match', wanted.requiredMatch),
    wanted.markBits === null ? '' : hasRow('marked_change', `(m.marks & ${wanted.markBits}) <> 0`),
  ].join(' ')
  const stepEnd = statements
    .select(int64('p.through_revision'))
    .from(`summary_page AS p WHERE ${within} ${inOrder} LIMIT 1 OFFSET ${filtersPerBatch}`)
  const select = statements.select(pageColumns).from(`summary_page AS p
     LEFT JOIN summary_filter AS f ON f.epoch_id = p.epoch_id AND f.through_revision = p.through_revision
     WHERE ${within} AND (p.late = 1 OR f.epoch_id IS NULL OR (true ${hasBits})) ${hasMatch} ${inOrder} LIMIT ${pagesPerBatch}`)
  let { from: low, to: high } = span
  let batchSize = 1
  while (low <= high) {
    const far = stepEnd.get(span.epochId, low, high) ?? (isDescending ? low : high)
    const step = isDescending ? [far, high] : [low, far]
    const candidates = select.all(span.epochId, ...step, ...bits.flat().flatMap(({ among, byte }) => [among, byte]))
    for (let from = 0; from < candidates.length; batchSize = Math.min(2 * batchSize, maxUnpackedPages)) {
      const next = candidates.slice(from, from + batchSize)
      yield opened(statements, span.epochId, next, wanted)
      from += next.length
    }
    const end = candidates[pagesPerBatch - 1]?.through ?? far
    if (isDescending) high = end - 1n
    else low = end + 1n
    await yielder.next()
  }
}

function opened(
  statements: Statements,
  epochId: number,
  rows: readonly RowOf<typeof pageColumns>[],
  { text }: Wanted,
): PageRow[] {
  const { dialect } = statements
  const texts = statements
    .select({ through: int64('through_revision'), texts: blob })
    .from(`summary_page WHERE epoch_id = ? AND through_revision ${dialect.inIntegers}`)
    .all(epochId, `[${rows.map(({ through }) => through).join()}]`)
  const textsOf = new Map(texts.map((row) => [row.through, row.texts]))
  return rows.map(({ through, after, hasLate }) => {
    const packed = textsOf.get(through)
    // Scan all changes in the range if the page is incomplete (a resync added summaries) or was just deleted.
    if (hasLate || packed === undefined) return { after, through, hits: everything }
    const summaryIds = unpackSummaryPage(packed, through).find(text)
    const sql = `AND (c.summary_id IN (SELECT CAST(value AS BIGINT) FROM ${dialect.jsonItems} AS found) OR ${dialect.mayContain('k.key', text)})`
    return { after, through, hits: { sql, values: [JSON.stringify(summaryIds), text] } }
  })
}

function* batchesOf(from: bigint, to: bigint, isDescending: boolean): Generator<[from: bigint, to: bigint]> {
  const step = revisionsPerBatch
  if (isDescending) {
    for (let high = to; high >= from; high -= step) yield [high - step + 1n > from ? high - step + 1n : from, high]
  } else {
    for (let low = from; low <= to; low += step) yield [low, low + step - 1n < to ? low + step - 1n : to]
  }
}
