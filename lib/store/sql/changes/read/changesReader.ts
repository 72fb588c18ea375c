import { foldCase } from '@/lib/core/text/foldCase'
import type { ChangeFilter, ChangeRow, StoreReader } from '../../../store'
import type { Statements } from '../../engine/statements'
import { createYielder } from '../../engine/yielder'
import type { Order } from '../blocks/blockSource'
import { changeColumns, changeOfRow, type ReadParts, type StoredChange, withSummaries } from '../changeColumns'
import { withIntervals } from '../unobserved'
import { changesOfKeys } from './keyFilter'
import { keyHistories } from './keyHistories'
import { matchingRows } from './matchingRows'
import { type Row, rowQueryOf } from './rowQuery'
import { type Selection, type Span, selectionOf, spansOf, withKindsOfKeys, worthReadingByKey } from './selection'

/** Lists filtered changes. It merges the histories of a few keys, or finds the positions in blocks. */

/** A history of fewer changes is read in a few milliseconds. */
const busyChanges = 2_000
const maxFetched = 1_000

type FoundChange = StoredChange & { readonly isUnindexed?: true }
type Read = (
  statements: Statements,
  span: Span,
  selection: Selection,
  order: Order,
  wanted: number,
) => Iterable<FoundChange[]>

export function createChangesReader(parts: ReadParts): StoreReader['changes'] {
  const { statements } = parts
  return async (cluster, filter, page) => {
    const { order, limit } = page
    const selection = limit > 0 ? selectionOf(parts, cluster, filter) : null
    if (selection === null) return []
    const spans = spansOf(parts, cluster, filter, order, page.after)
    const read: Read = filter.revisions
      ? changesOfRevisions
      : readsByKeys(statements, filter, selection, spans)
        ? keyHistories
        : changesInBlocks
    const narrowed = read === changesInBlocks ? withKindsOfKeys(selection, spans) : selection
    const text = filter.text ? foldCase(filter.text) : null
    const found: ChangeRow[] = []
    const yielder = createYielder()
    for (const span of spans) {
      const wanted = limit - found.length
      for (const batch of read(statements, span, narrowed, order, wanted)) {
        const rows = page.withoutSummaries ? batch.map((row) => ({ ...row, summaryId: null })) : batch
        const changes = withSummaries(rows, parts).map((row) => {
          const change = changeOfRow(row, span.epoch.epoch, parts)
          return row.isUnindexed ? { ...change, isUnindexed: row.isUnindexed } : change
        })
        for (const change of filter.orUnobserved ? withIntervals(statements, span.epoch.id, changes) : changes) {
          if (text === null || hasText(change, text)) found.push(change)
          if (found.length >= limit) return found
        }
        await yielder.next()
      }
    }
    return found
  }
}

/** With a rare condition, the whole histories of busy keys would be read. Only blocks have the words of edits. */
function readsByKeys(statements: Statements, filter: ChangeFilter, { kinds, keys }: Selection, spans: readonly Span[]) {
  if (keys.ids === null || filter.edited !== undefined) return false
  if (!kinds.isSelective && !filter.text) return true
  if (spans.every(({ from, to }) => to - from < 4 * busyChanges)) return true
  // SQL cannot pass over the changes that fail these conditions.
  const decodesEach = (filter.text ?? filter.by ?? filter.user ?? filter.author) !== undefined
  const limit = decodesEach ? busyChanges : Math.max(busyChanges, worthReadingByKey(spans))
  return changesOfKeys(statements, keys.ids, limit) < limit
}

/** The span's condition lists the revisions. The sums keep the planner from scanning the range between them. */
function changesOfRevisions(statements: Statements, span: Span, selection: Selection, order: Order): FoundChange[][] {
  const { columns, only, matches } = rowQueryOf(span, selection, order)
  const { ofKey } = selection.keys
  const rows: Row[] = statements
    .select(columns)
    .from(`change AS c ${statements.dialect.lookupJoin('key', 'k', 'k.id = c.key_id')}
      WHERE c.epoch_id = ? AND c.revision + 0 >= ? AND c.revision + 0 <= ? ${only.sql} ${ofKey.sql}
      ORDER BY c.revision ${order}, c.ordinal ${order}`)
    .all(span.epoch.id, span.from, span.to, ...only.values, ...ofKey.values)
  return [rows.filter(matches)]
}

interface Position {
  readonly revision: bigint
  readonly ordinal: number
  readonly isUnindexed: boolean
}

function* changesInBlocks(
  statements: Statements,
  span: Span,
  selection: Selection,
  order: Order,
  wanted: number,
): Generator<FoundChange[]> {
  const pending: Position[] = []
  let size = Math.min(wanted, maxFetched)
  const options = { order, isExact: false, isBrief: true, parts: ['offsets', 'ordinals'] } as const
  for (const matches of matchingRows(statements, span, selection, options)) {
    yield []
    if (matches === null) continue
    const { block, rows, isIndexed } = matches
    const offsets = block.column('offsets')
    const ordinals = block.column('ordinals')
    for (const row of order === 'desc' ? rows.reverse() : rows) {
      const revision = block.after + BigInt(offsets[row] ?? 0)
      pending.push({ revision, ordinal: ordinals[row] ?? 0, isUnindexed: isIndexed?.[row] === 0 })
      if (pending.length < size) continue
      yield changesAt(statements, span, pending.splice(0), order)
      // The caller wants more, so some have failed its check.
      size = Math.min(2 * size, maxFetched)
    }
  }
  if (pending.length > 0) yield changesAt(statements, span, pending, order)
}

function changesAt(statements: Statements, span: Span, positions: readonly Position[], order: Order): FoundChange[] {
  const { lookupJoin, inIntegers } = statements.dialect
  const ascending = order === 'asc' ? positions : positions.toReversed()
  const ends = [ascending[0], ascending.at(-1)].flatMap((one) => [one?.revision, one?.ordinal])
  const wanted = new Map(positions.map((one) => [`${one.revision} ${one.ordinal}`, one]))
  // A revision can have far more changes than a page. The sums keep the planner from scanning between the ends.
  const rows = statements
    .select(changeColumns)
    .from(`change AS c ${lookupJoin('key', 'k', 'k.id = c.key_id')} WHERE c.epoch_id = ? AND c.revision ${inIntegers}
      AND (c.revision + 0, c.ordinal) >= (?, ?) AND (c.revision + 0, c.ordinal) <= (?, ?) ${span.only?.sql ?? ''}
      ORDER BY c.revision ${order}, c.ordinal ${order}`)
    .all(span.epoch.id, `[${positions.map(({ revision }) => revision).join()}]`, ...ends, ...(span.only?.values ?? []))
  return rows.flatMap((row) => {
    const position = wanted.get(`${row.revision} ${row.ordinal}`)
    return position === undefined ? [] : position.isUnindexed ? { ...row, isUnindexed: true as const } : row
  })
}

function hasText({ key, summary }: ChangeRow, folded: string): boolean {
  if (summary !== null && foldCase(summary).includes(folded)) return true
  return foldCase(Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('utf8')).includes(folded)
}
