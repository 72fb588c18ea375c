import { maxBigInt, minBigInt } from '@/lib/core/int64'
import type { ChangeFilter, ChangePosition, ChangeRow, ClusterRef, StoreReader } from '../../../store'
import type { EpochBounds } from '../../clusters/epochReader'
import type { Statements } from '../../engine/statements'
import { createYielder } from '../../engine/yielder'
import type { ReadParts } from '../changeColumns'
import { changeColumns, changeOfRow, type StoredChange, withSummaries } from '../changeColumns'
import { withoutRepeatedRows } from '../repeatedRows'
import { revisionsPossiblyWithin, withIntervals } from '../unobserved'
import { candidateRanges } from './candidateRanges'
import { type FilterSql, filterSql, hasText, indexedParts, withMark, withSignificances } from './changeFilters'
import { committedRanges, type RevisionRange } from './commitOrder'
import { countChanges } from './countChanges'
import { countExcluded } from './countExcluded'
import { matchesInWindow, scanWindows } from './scanWindows'
import { areBusy, fewKeys, indexedKeys, withKindsOfKeys } from './selectedKeys'
import { searchChanges } from './textSearch'

type Order = 'asc' | 'desc'
type Page = Parameters<StoreReader['changes']>[2]

/**
 * Reads filtered changes. It first finds the revision range, converting times by binary search. It then merges the
 * histories of a few keys, or scans the range in short batches that do not block the event loop.
 */
export type ChangesReader = Pick<StoreReader, 'changes' | 'excludedCounts' | 'countChanges'>

/** The rows read per key in one batch. If only one key matches, its batches can have up to `maxHistoryBatch` rows. */
const historyBatch = 32
const maxHistoryBatch = 256
/** A scan of this many revisions costs less than finding out what it can skip. */
const shortSpan = 8_192n
/** A search skips by whole summary pages, so it gains nothing from shorter gaps. */
const maxSearchGap = 16_384n
/** The kinds of more keys than this are not worth their time for a list. */
const maxKeysForKinds = 20_000

interface SelectedKeys {
  readonly ids: readonly number[]
  /** Otherwise, their changes are scanned like any others. */
  readonly isMerged: boolean
}

interface Span extends RevisionRange {
  readonly epoch: EpochBounds
  readonly after: ChangePosition | null
}

export function createChangesReader(parts: ReadParts): ChangesReader {
  const { statements, epochs } = parts

  function revisionsWithin(
    epoch: EpochBounds,
    { fromMs = 0, toMs = Number.MAX_SAFE_INTEGER, ...filter }: ChangeFilter,
  ) {
    const stored = epochs.revisionsWithin(epoch, fromMs, toMs)
    const possible = filter.orUnobserved ? revisionsPossiblyWithin(statements, epoch.id, { fromMs, toMs }) : null
    if (stored === null || possible === null) return stored ?? possible
    return { from: minBigInt(stored.from, possible.from), to: maxBigInt(stored.to, possible.to) }
  }

  function spansOf(cluster: ClusterRef, filter: ChangeFilter, order: Order, after: ChangePosition | null): Span[] {
    const spans: Span[] = []
    for (const epoch of epochs.all(cluster.id)) {
      if (filter.epoch !== undefined && filter.epoch !== epoch.epoch) continue
      if (after !== null && (order === 'desc' ? epoch.epoch > after.epoch : epoch.epoch < after.epoch)) continue
      let from = filter.fromRevision ?? 0n
      let to = filter.toRevision === undefined || filter.toRevision > epoch.cursor ? epoch.cursor : filter.toRevision
      if (filter.fromMs !== undefined || filter.toMs !== undefined) {
        const within = revisionsWithin(epoch, filter)
        if (within === null) continue
        if (within.from > from) from = within.from
        if (within.to < to) to = within.to
      }
      const here = after !== null && after.epoch === epoch.epoch ? after : null
      if (here !== null && order === 'desc' && here.revision < to) to = here.revision
      if (here !== null && order === 'asc' && here.revision > from) from = here.revision
      const ranges = committedRanges(statements, epoch, filter.committed)
      for (const range of filter.withoutRepeats ? ranges.flatMap((one) => withoutRepeatedRows(one, epoch)) : ranges) {
        const span = { ...range, epoch, from: maxBigInt(from, range.from), to: minBigInt(to, range.to), after: here }
        if (span.from <= span.to) spans.push(span)
      }
    }
    return order === 'desc' ? spans.reverse() : spans
  }

  async function* rowsOf(
    span: Span,
    sql: FilterSql,
    keys: SelectedKeys | null,
    order: Order,
    limit: number,
  ): AsyncGenerator<StoredChange[]> {
    const { text, kinds, markBits } = sql
    const epochId = span.epoch.id
    // The text filter is applied afterwards, so the number of rows needed to fill a page is unknown.
    if (keys?.isMerged) yield* mergedHistories(statements, span, sql, keys.ids, order, text === null ? limit : Infinity)
    else if (text !== null) {
      const after = afterSql(span, order)
      for (const range of candidateRanges(statements, epochId, span, { kinds, order, maxGap: maxSearchGap }))
        yield* searchChanges(statements, { epochId, ...range }, { ...sql, text }, after, order)
    } else if (markBits !== null && sql.requiredMatch === null)
      yield markedChanges(statements, span, sql, markBits, order, limit)
    else yield* scanChanges(statements, span, sql, indexedKeys(statements, sql, keys?.ids ?? null), order, limit)
  }

  async function read(
    sql: FilterSql,
    keys: SelectedKeys | null,
    spans: readonly Span[],
    page: Page,
    hasIntervals: boolean,
  ) {
    const { order, limit } = page
    const found: ChangeRow[] = []
    const yielder = createYielder()
    for (const span of spans) {
      for await (const batch of rowsOf(span, sql, keys, order, limit - found.length)) {
        const rows = page.withoutSummaries ? batch.map((row) => ({ ...row, summaryId: null })) : batch
        const changes = withSummaries(rows, parts).map((row) => changeOfRow(row, span.epoch.epoch, parts))
        for (const change of hasIntervals ? withIntervals(statements, span.epoch.id, changes) : changes) {
          if (sql.text === null || hasText(change, sql.text)) found.push(change)
          if (found.length >= limit) return found
        }
        await yielder.next()
      }
    }
    return found
  }

  const changes: StoreReader['changes'] = async (cluster, filter, page) => {
    const asked = filterSql(statements, cluster.id, filter, parts.labels)
    if (asked.impossible || page.limit <= 0) return []
    // The history of a single key is shorter than the list of all marked changes.
    const hasKeys = filter.mark === undefined || filter.key !== undefined
    const keyIds = hasKeys ? await fewKeys(statements, cluster, filter, asked) : null
    if (keyIds?.length === 0) return []
    const spans = spansOf(cluster, filter, page.order, page.after)
    const isLong = spans.some(({ from, to }) => to - from > shortSpan)
    const isFiltered = asked.change.sql !== '' || (filter.significances ?? filter.text) !== undefined
    // A rare condition would read the whole histories of busy keys.
    const keys = keyIds && { ids: keyIds, isMerged: !(isLong && isFiltered && areBusy(statements, keyIds)) }
    const isScanned = isLong && !keys?.isMerged
    const sql = isScanned
      ? withKindsOfKeys(statements, cluster, filter, asked, { keyIds, maxKeys: maxKeysForKinds })
      : asked
    async function readPart(part: 'stored' | 'routine' | 'both', of = sql, within = spans) {
      const whole = withSignificances(of, statements.dialect, filter, part)
      let rows: ChangeRow[] = []
      for (const one of of.impossible ? [] : isScanned ? indexedParts(whole) : [whole]) {
        const remaining = spansUpTo(rows[page.limit - 1], within, page.order)
        const more = await read(one, keys, remaining, page, filter.orUnobserved === true)
        rows = rows.length === 0 ? more : firstPageOf([...rows, ...more], page)
      }
      return rows
    }
    const { routine, significances = [] } = filter
    const hasEdits = significances.includes('spec') || significances.includes('metadata')
    if (routine === undefined || !hasEdits || significances.includes('status')) return readPart('stored')
    if (routine === 'all' && keys?.isMerged) return readPart('both')
    // A scan finds edits and routine work through different indexes.
    const edits = await readPart('stored')
    const ofAuthors =
      routine === 'all'
        ? sql
        : filterSql(statements, cluster.id, { ...filter, by: routine, hasUser: true }, parts.labels)
    const remaining = spansUpTo(edits[page.limit - 1], spans, page.order)
    const work = await readPart('routine', ofAuthors, remaining)
    if (routine === 'all') return firstPageOf([...edits, ...work], page)
    const scalings = await readPart('routine', withMark(sql, 'by-other-account'), remaining)
    const listed = new Set(work.map(({ epoch, revision }) => `${epoch} ${revision}`))
    const others = scalings.filter(({ epoch, revision }) => !listed.has(`${epoch} ${revision}`))
    return firstPageOf([...edits, ...work, ...others], page)
  }

  return {
    changes,
    countChanges: (cluster, filter, steps) =>
      countChanges(parts, cluster, filter, spansOf(cluster, filter, 'asc', null), steps),
    excludedCounts: (cluster, filter) => countExcluded(parts, cluster, filter, spansOf(cluster, filter, 'desc', null)),
  }
}

/** Once a page is full, changes beyond its last row cannot be part of it. */
function spansUpTo(last: ChangeRow | undefined, spans: readonly Span[], order: Order): Span[] {
  return spans.map((span) => {
    if (span.epoch.epoch !== last?.epoch) return span
    return order === 'desc'
      ? { ...span, from: maxBigInt(span.from, last.revision) }
      : { ...span, to: minBigInt(span.to, last.revision) }
  })
}

/** The condition that skips the rows of earlier pages, which end at `span.after`, and those of other commits. */
function afterSql(span: Span, order: Order): { sql: string; values: unknown[] } {
  const { sql = '', values = [] } = span.only ?? {}
  if (span.after === null) return { sql, values: [...values] }
  const beyond = order === 'desc' ? '<' : '>'
  return {
    sql: `${sql} AND (c.revision, c.ordinal) ${beyond} (?, ?)`,
    values: [...values, span.after.revision, span.after.ordinal],
  }
}

function scanChanges(
  statements: Statements,
  span: Span,
  sql: FilterSql,
  keyIds: readonly number[] | null,
  order: Order,
  limit: number,
) {
  const after = afterSql(span, order)
  const select = statements.select(changeColumns).from(`${matchesInWindow(statements.dialect, sql, keyIds)}
     ${after.sql} ORDER BY c.revision ${order}, c.ordinal ${order} LIMIT ?`)
  let left = limit
  return scanWindows(statements, span.epoch.id, span, { ...sql, order, keyIds }, ({ from, to }) => {
    const rows = select.all(span.epoch.id, from, to, ...sql.change.values, ...sql.key.values, ...after.values, left)
    left -= rows.length
    return rows
  })
}

function markedChanges(
  statements: Statements,
  span: Span,
  sql: FilterSql,
  markBits: number,
  order: Order,
  limit: number,
): StoredChange[] {
  const { dialect } = statements
  const after = afterSql(span, order)
  return statements
    .select(changeColumns)
    .from(`marked_change AS i
     ${dialect.lookupJoin('change', 'c', 'c.epoch_id = i.epoch_id AND c.revision = i.revision AND c.ordinal = i.ordinal')}
     ${dialect.lookupJoin('key', 'k', 'k.id = c.key_id')}
     WHERE i.epoch_id = ? AND i.revision >= ? AND i.revision <= ? AND (i.marks & ${markBits}) <> 0
       ${after.sql} ${sql.change.sql} ${sql.key.sql}
     ORDER BY i.revision ${order}, i.ordinal ${order} LIMIT ?`)
    .all(span.epoch.id, span.from, span.to, ...after.values, ...sql.change.values, ...sql.key.values, limit)
}

/** Merges the histories of a few keys by (revision, ordinal), reading each in small batches on demand. */
function* mergedHistories(
  statements: Statements,
  span: Span,
  sql: FilterSql,
  keyIds: readonly number[],
  order: Order,
  limit: number,
): Generator<StoredChange[]> {
  const { dialect } = statements
  const after = afterSql(span, order)
  const direction = order === 'desc' ? 'DESC' : 'ASC'
  const select = statements
    .select(changeColumns)
    .from(`change AS c ${dialect.indexedBy('change_key')} ${dialect.lookupJoin('key', 'k', 'k.id = c.key_id')}
     WHERE c.key_id = ? AND c.epoch_id = ? AND c.revision >= ? AND c.revision <= ? ${after.sql} ${sql.change.sql}
     ORDER BY c.revision ${direction} LIMIT ?`)
  const step = Math.min(limit, keyIds.length === 1 ? maxHistoryBatch : historyBatch)
  const unread = { from: span.from, to: span.to, at: 0, ended: false }
  const histories = keyIds.map((keyId) => ({ keyId, ...unread, rows: [] as StoredChange[] }))

  type History = (typeof histories)[number]
  const sharedValues = [...after.values, ...sql.change.values, step]
  const batchParameters = ({ keyId, from, to }: History) => [keyId, span.epoch.id, from, to, ...sharedValues]
  const take = (history: History, rows: StoredChange[]) => {
    history.rows = rows
    history.at = 0
    history.ended = rows.length < step
    const last = rows.at(-1)
    // A key changes at most once per revision, so the next batch starts at the next revision.
    if (last !== undefined && order === 'desc') history.to = last.revision - 1n
    if (last !== undefined && order === 'asc') history.from = last.revision + 1n
  }
  const head = (history: History): StoredChange | undefined => {
    if (history.at === history.rows.length && !history.ended) take(history, select.all(...batchParameters(history)))
    return history.rows[history.at]
  }

  const firstBatches = statements.each(histories, (history) => [select, ...batchParameters(history)])
  for (const [at, history] of histories.entries()) take(history, firstBatches[at] ?? [])
  const merged: StoredChange[] = []
  for (let left = limit; left > 0; left--) {
    let best: { row: StoredChange; history: History } | null = null
    for (const history of histories) {
      const row = head(history)
      if (row !== undefined && (best === null || precedes(row, best.row, order))) best = { row, history }
    }
    if (best === null) break
    best.history.at++
    if (merged.push(best.row) === maxHistoryBatch) yield merged.splice(0)
  }
  yield merged
}

function precedes(a: StoredChange, b: StoredChange, order: Order): boolean {
  if (a.revision !== b.revision) return order === 'desc' ? a.revision > b.revision : a.revision < b.revision
  return order === 'desc' ? a.ordinal > b.ordinal : a.ordinal < b.ordinal
}

function firstPageOf(rows: ChangeRow[], { order, limit }: Page): ChangeRow[] {
  rows.sort((a, b) => a.epoch - b.epoch || Number(a.revision - b.revision) || a.ordinal - b.ordinal)
  return (order === 'asc' ? rows : rows.reverse()).slice(0, limit)
}
