import { AppError } from '@/lib/core/errors'
import { maxInt64, minBigInt } from '@/lib/core/int64'
import type { ChainedChange } from '../../chain/linkHasher'
import type { Integer } from '../../value/integer'
import { leaseColumn } from '../changes/changeColumns'
import { describeKey } from '../changes/keys'
import type { StoredMarks } from '../changes/markColumns'
import { createLabelReader } from '../clusters/labels'
import { blob, bytesOf, int, int64, lazy, numberOrNull, ofTable, type RowOf, text, unchecked } from '../engine/columns'
import type { Dialect } from '../engine/dialect'
import type { Cell, Statements } from '../engine/statements'
import { createSummaryReader } from '../summaries/summaryReader'
import { createValueReader } from '../values/valueReader'

export type ChainRows = ReturnType<typeof createChainRows>

/** The hash chain link to read. Keys are read with their resource, namespace and name as of that link. */
export interface LinkOfRows {
  readonly epochId: number
  readonly seq: number
}

export interface ChainPosition {
  readonly revision: bigint
  readonly ordinal: number
}

/** Kept small, because all values of a page may be decoded without yielding to the event loop. */
export const rowsPerPage = 100
export const valueCacheBytes = 16 * 1024 * 1024

export const beforeAll: ChainPosition = { revision: -(2n ** 63n), ordinal: 0 }
/** The position after all changes of a revision. */
export const endOfRevision = (revision: bigint): ChainPosition => ({ revision, ordinal: Number.MAX_SAFE_INTEGER })
export const positionOf = ({ revision, ordinal }: ChainRow): ChainPosition => ({ revision, ordinal })
/** Yields the pages that `read` returns, each starting after the last row of the one before. */
export function* pagesAfter(start: ChainPosition, read: (after: ChainPosition) => ChainRow[]): Generator<ChainRow[]> {
  for (let page = read(start); ; page = read(positionOf(page.at(-1) as ChainRow))) {
    yield page
    if (page.length < rowsPerPage) return
  }
}

/** The key to name in a verification failure, or null if the row has none. */
export const keyOfRow = ({ key }: Pick<ChainRow, 'key'>): Buffer | null =>
  key instanceof Uint8Array ? bytesOf(key) : null

/** Selects the resource, namespace or name that the key had when the link was written. */
const asLinked = (column: string) => `CASE WHEN b.key_id IS NULL THEN k.${column} ELSE b.${column} END`
export const linkedDescription = {
  resourceId: int.orNull(asLinked('resource_id')),
  namespaceId: int.orNull(asLinked('namespace_id')),
  nameTail: int.orNull(asLinked('name_tail')),
  name: text.orNull(asLinked('name')),
}
/** Joins what {@link linkedDescription} needs besides the key `k`. Binds the number of the link. */
export const joinLinkedDescription = (dialect: Dialect) =>
  dialect.leftLookupJoin(
    'key_before',
    'b',
    'b.key_id = k.id AND b.seq = (SELECT min(seq) FROM key_before WHERE key_id = k.id AND seq > ?)',
  )
/** Loading a page checks only revisions and ordinals. Any other corrupt cell makes `read` fail for only that row. */
const columns = {
  ...ofTable('c', { revision: int64, ordinal: int, valueId: unchecked, summaryId: unchecked }),
  ...ofTable('k', { clusterId: unchecked, key: unchecked }),
  describedUntil: unchecked('b.seq'),
  references: lazy({
    ...ofTable('c', { epochId: int, managerId: int.orNull }),
    ...linkedDescription,
  }),
  fields: lazy({
    ...ofTable('c', { op: int, significance: int, origin: int, atMs: int, valueBytes: int }),
    // These two are not hashed, but a purge needs them.
    markBits: int.orNull('c.marks'),
    holdersJson: text.orNull('c.holders'),
    atSource: int('(c.kind >> 6)'),
    ...ofTable('c', { createRevision: int64, version: int64, leaseId: leaseColumn, fingerprint: blob.orNull }),
  }),
}
type ChainRow = RowOf<typeof columns>

/** A condition on `change c`. A late change is hashed by its own link, and not at its position. */
export const isNotLate = `NOT EXISTS (SELECT 1 FROM late_change AS l
  WHERE l.epoch_id = c.epoch_id AND l.revision = c.revision AND l.ordinal = c.ordinal)`

/**
 * Reads stored changes in the form and order in which the chain hashed them, one page at a time. `only` is a condition
 * on `change c` that selects some of those in order.
 */
export function createChainRows(statements: Statements, only = 'true') {
  const { dialect } = statements
  const values = createValueReader(statements, valueCacheBytes)
  const labels = createLabelReader(statements)
  const summaries = createSummaryReader(statements)
  const described = `LEFT JOIN key AS k ON k.id = c.key_id ${joinLinkedDescription(dialect)}`
  // Each page is one statement, so it sees each change consistently with its `late_change` and `key_before` rows.
  const inOrder = statements.select(columns).from(`change AS c ${described}
     WHERE c.epoch_id = ? AND (c.revision, c.ordinal) > (?, ?) AND (c.revision, c.ordinal) <= (?, ?)
       AND ${only} AND ${isNotLate}
     ORDER BY c.revision, c.ordinal LIMIT ${rowsPerPage}`)
  const late = statements.select(columns).from(`late_change AS l
     ${dialect.lookupJoin('change', 'c', 'c.epoch_id = l.epoch_id AND c.revision = l.revision AND c.ordinal = l.ordinal')} ${described}
     WHERE l.epoch_id = ? AND l.seq = ? AND (l.revision, l.ordinal) > (?, ?)
     ORDER BY l.revision, l.ordinal LIMIT ${rowsPerPage}`)

  /** Prefetches values and summaries. A cell of the wrong type is skipped here, and `read` reports it. */
  function prefetched(epochId: number, rows: ChainRow[]): ChainRow[] {
    const idIn = (cell: Cell | undefined) => (typeof cell === 'bigint' ? Number(cell) : null)
    values.fetchInOrder(rows.map((row) => idIn(row.valueId)).filter((id) => id !== null))
    summaries.fetch(
      epochId,
      rows.map((row) => ({ revision: row.revision, id: idIn(row.summaryId) })),
    )
    return rows
  }

  return {
    /** One page of an epoch's changes after `after` and up to `through`, excluding those that `late` returns. */
    inOrder: ({ epochId, seq }: LinkOfRows, after: ChainPosition, through: ChainPosition): ChainRow[] =>
      prefetched(epochId, inOrder.all(seq, epochId, after.revision, after.ordinal, through.revision, through.ordinal)),
    /** One page of the link's late changes, which a resync stored at revisions that the history had already passed. */
    late: ({ epochId, seq }: LinkOfRows, after: ChainPosition): ChainRow[] =>
      prefetched(epochId, late.all(seq, epochId, seq, after.revision, after.ordinal)),
    /** Throws if a cell has the wrong type or the value cannot be decoded. */
    read(row: ChainRow, clusterId: number): ChainedChange & StoredMarks {
      if (numberOrNull(row.clusterId) !== clusterId) throw corruptError('its key is missing')
      const [fields, references, valueId] = [row.fields(), row.references(), numberOrNull(row.valueId)]
      const stored = valueId === null ? null : values.read(valueId)
      // A missing label reads as null, which the checksum then detects.
      const change = Object.assign(fields, describeKey(Object.assign(references, { key: bytesOf(row.key) }), labels), {
        revision: row.revision,
        ordinal: row.ordinal,
        manager: labels.textOf(references.managerId),
        summary: summaries.textOf(references.epochId, row.revision, numberOrNull(row.summaryId)),
        value: stored?.raw ?? null,
        valueHash: stored?.hash ?? null,
      })
      checkValueLength(change)
      return change
    },
  }
}

/** The length is not checked if there is a fingerprint, because partial redaction changes a value's length. */
export function checkValueLength({ value, valueBytes, fingerprint }: ChainedChange<Integer>): void {
  if (value !== null && fingerprint === null && value.byteLength !== valueBytes)
    throw corruptError(`its value has ${value.byteLength} bytes instead of ${valueBytes}`)
}

/** If few changes are selected, a statement without this bound would scan the rest of the epoch. */
const revisionsAhead = 50_000n

/**
 * Wraps `inOrder` so that one query serves several links, because in a quiet cluster each link has only one or two
 * changes. The stored rows must not change while the wrapper is in use.
 */
export function withReadAhead({ inOrder }: ChainRows): ChainRows['inOrder'] {
  let read: { link: LinkOfRows; after: ChainPosition; until: ChainPosition; rows: readonly ChainRow[] } | null = null
  return (link, after, through) => {
    const last = read?.rows[rowsPerPage - 1]
    // A short page has all that is left in its window.
    const reaches = last === undefined ? !isAfter(through, read?.until ?? beforeAll) : isAfter(last, through)
    const continues = read?.link.epochId === link.epochId && read.link.seq <= link.seq && !isAfter(read.after, after)
    const descriptionChanged = read?.rows.some(
      (row) => row.describedUntil !== null && Number(row.describedUntil) <= link.seq,
    )
    if (read === null || !reaches || !continues || descriptionChanged) {
      const until = endOfRevision(minBigInt(through.revision + revisionsAhead, maxInt64))
      read = { link, after, until, rows: inOrder(link, after, until) }
    }
    return read.rows.filter((row) => isAfter(row, after) && !isAfter(row, through))
  }
}

export const isAfter = (a: ChainPosition, b: ChainPosition) =>
  a.revision === b.revision ? a.ordinal > b.ordinal : a.revision > b.revision

function corruptError(why: string): AppError {
  return new AppError('INTERNAL', `The change is corrupt: ${why}.`)
}
