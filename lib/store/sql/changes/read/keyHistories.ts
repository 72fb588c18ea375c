import type { Statements } from '../../engine/statements'
import type { Order } from '../blocks/blockSource'
import type { StoredChange } from '../changeColumns'
import { type Row, rowQueryOf } from './rowQuery'
import type { Selection, Span } from './selection'

/** The rows read per key in one batch. If only one key matches, its batches can have up to `maxBatch` rows. */
const batchPerKey = 32
const maxBatch = 256

/**
 * Merges the histories of a few keys by (revision, ordinal), reading each in small batches on demand. The first batch
 * that it yields has up to `wanted` changes, before the test of their kinds.
 */
export function* keyHistories(
  statements: Statements,
  span: Span,
  selection: Selection,
  order: Order,
  wanted: number,
): Generator<StoredChange[]> {
  const { dialect } = statements
  const keyIds = selection.keys.ids ?? []
  const { columns, only, matches } = rowQueryOf(span, selection, order)
  const select = statements
    .select(columns)
    .from(`change AS c ${dialect.indexedBy('change_key')} ${dialect.lookupJoin('key', 'k', 'k.id = c.key_id')}
     WHERE c.key_id = ? AND c.epoch_id = ? AND c.revision >= ? AND c.revision <= ? ${only.sql}
     ORDER BY c.revision ${order} LIMIT ?`)
  const maxStep = keyIds.length === 1 ? maxBatch : batchPerKey
  const unread = { from: span.from, to: span.to, at: 0, ended: false, step: Math.min(wanted, maxStep) }
  const histories = keyIds.map((keyId) => ({ keyId, ...unread, rows: [] as Row[] }))

  type History = (typeof histories)[number]
  const batchParameters = ({ keyId, from, to, step }: History) => [keyId, span.epoch.id, from, to, ...only.values, step]
  const take = (history: History, rows: Row[]) => {
    history.rows = rows
    history.at = 0
    history.ended = rows.length < history.step
    history.step = Math.min(4 * history.step, maxStep)
    const last = rows.at(-1)
    // A key changes at most once per revision, so the next batch starts at the next revision.
    if (last !== undefined && order === 'desc') history.to = last.revision - 1n
    if (last !== undefined && order === 'asc') history.from = last.revision + 1n
  }
  const head = (history: History): Row | undefined => {
    if (history.at === history.rows.length && !history.ended) take(history, select.all(...batchParameters(history)))
    return history.rows[history.at]
  }
  const firstBatches = statements.each(histories, (history) => [select, ...batchParameters(history)])
  for (const [at, history] of histories.entries()) take(history, firstBatches[at] ?? [])
  for (let size = Math.min(wanted, maxBatch); ; size = Math.min(4 * size, maxBatch)) {
    const merged: Row[] = []
    while (merged.length < size) {
      let best: { row: Row; history: History } | null = null
      for (const history of histories) {
        const row = head(history)
        if (row !== undefined && (best === null || precedes(row, best.row, order))) best = { row, history }
      }
      if (best === null) break
      best.history.at++
      merged.push(best.row)
    }
    yield selection.kinds.isSelective ? merged.filter(matches) : merged
    if (merged.length < size) return
  }
}

function precedes(a: StoredChange, b: StoredChange, order: Order): boolean {
  if (a.revision !== b.revision) return order === 'desc' ? a.revision > b.revision : a.revision < b.revision
  return order === 'desc' ? a.ordinal > b.ordinal : a.ordinal < b.ordinal
}
