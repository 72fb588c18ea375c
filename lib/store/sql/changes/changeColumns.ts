import { atSourceCodes, NAMED_HEARTBEAT, opCodes, originCodes, significanceCodes } from '../../codes'
import type { ChangeRow, ValueRow } from '../../store'
import type { EpochReader } from '../clusters/epochReader'
import type { LabelReader } from '../clusters/labels'
import { blob, code, int, int64, lazy, mapped, ofTable, type RowOf, text } from '../engine/columns'
import type { Dialect } from '../engine/dialect'
import type { Statements } from '../engine/statements'
import type { PrunedState } from '../retention/prunedState'
import type { SummaryReader } from '../summaries/summaryReader'
import type { ValueReader } from '../values/valueReader'
import { describeKey, keyColumns } from './keys'
import { decodeMarks } from './markColumns'

/** NULL stands for no lease. */
export const leaseColumn = mapped(int64.orNull('c.lease_id'), (id) => id ?? 0n)

/** The columns of a change `c` and its key `k`. Most are decoded lazily, because many rows are read but not used. */
export const changeColumns = {
  ...ofTable('c', { epochId: int, revision: int64, ordinal: int, kind: int }),
  ...ofTable('c', { summaryId: int.orNull, valueId: int.orNull, managerId: int.orNull }),
  markBits: int.orNull('c.marks'),
  holdersJson: text.orNull('c.holders'),
  sealKey: int.orNull('c.seal_key'),
  key: lazy(keyColumns),
  fields: lazy(
    ofTable('c', {
      op: code(opCodes),
      significance: code(significanceCodes),
      origin: code(originCodes),
      atSource: code(atSourceCodes),
      atMs: int,
      createRevision: int64,
      version: int64,
      valueBytes: int,
      leaseId: leaseColumn,
      fingerprint: blob.orNull,
    }),
  ),
}
export type StoredChange = RowOf<typeof changeColumns>

/** The revision of the newest change of the key `k`. Binds: epoch ID, and the highest revision to consider. */
export const revisionOfKeyAt = (dialect: Dialect) => `(SELECT revision FROM change ${dialect.indexedBy('change_key')}
  WHERE key_id = k.id AND epoch_id = ? AND revision <= ? ORDER BY revision DESC LIMIT 1)`

/** The condition that joins the newest change of the key `k` as `c`. Binds: epoch ID, epoch ID, highest revision. */
export const changeOfKeyAt = (dialect: Dialect) =>
  `c.key_id = k.id AND c.epoch_id = ? AND c.revision = ${revisionOfKeyAt(dialect)}`

/** Resolves the label and summary IDs in a row to strings. */
export interface StringReaders {
  readonly labels: LabelReader
  readonly summaries: SummaryReader
}

/** The dependencies of all code that reads changes. Each database connection has its own set. */
export interface ReadParts extends StringReaders {
  readonly statements: Statements
  readonly epochs: EpochReader
  readonly values: ValueReader
  readonly pruned: PrunedState
}

/** Prefetches the summaries of rows from one epoch, and returns the rows. */
export function withSummaries<T extends StoredChange>(rows: readonly T[], { summaries }: StringReaders): readonly T[] {
  const wanted = rows.map(({ revision, summaryId }) => ({ revision, id: summaryId }))
  if (rows[0] !== undefined) summaries.fetch(rows[0].epochId, wanted)
  return rows
}

export function changeOfRow(row: StoredChange, epoch: number, { labels, summaries }: StringReaders): ChangeRow {
  const { revision, ordinal } = row
  const manager = labels.textOf(row.managerId)
  const summary = summaries.textOf(row.epochId, revision, row.summaryId)
  const mark = row.kind >= NAMED_HEARTBEAT ? { isNamedHeartbeat: true as const } : undefined
  return Object.assign(
    row.fields(),
    { epoch, revision, ordinal, manager, summary },
    describeKey(row.key(), labels),
    mark === undefined ? decodeMarks(row) : { ...decodeMarks(row), ...mark },
    row.sealKey === null ? undefined : { isSealed: true as const },
  )
}

export function withValue(change: ChangeRow, value: Uint8Array | null): ValueRow {
  return { ...change, value }
}
