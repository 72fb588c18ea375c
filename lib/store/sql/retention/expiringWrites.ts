import { eventsResource, NAMED_HEARTBEAT, opCodes, originCodes, significanceCodes } from '../../codes'
import type { ExpiringWrite, SeriesOf, WriteSeries } from '../../interfaces/retention'
import { namesInWord } from '../audit/authorWords'
import { describeKey, keyColumns } from '../changes/keys'
import { createLabelReader } from '../clusters/labels'
import { code, flag, int, int64, ofTable, optional, type RowOf, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { createValueReader } from '../values/valueReader'
import { isEditSql } from './horizons'

/** Reads the changes that are not edits together with their previous versions, and finds the series of each. */

const valueCacheBytes = 4 * 1024 * 1024
export const writesPerRead = 500

const ofKey = (alias: string) => `${alias}.key_id = c.key_id AND ${alias}.epoch_id = c.epoch_id`

const columns = {
  ...ofTable('c', { revision: int64, ordinal: int, keyId: int, atMs: int, valueId: int.orNull, managerId: int.orNull }),
  ...ofTable('c', { op: code(opCodes), origin: code(originCodes), significance: code(significanceCodes) }),
  isLeased: flag('c.lease_id IS NOT NULL'),
  wasLeased: flag('p.lease_id IS NOT NULL'),
  key: keyColumns,
  previous: optional(ofTable('p', { op: code(opCodes), valueId: int.orNull })),
  followsPruned: flag(`EXISTS (SELECT 1 FROM removed AS r WHERE ${ofKey('r')} AND r.before_revision = c.revision)`),
  authorWord: text.orNull(`(SELECT (SELECT text FROM audit_word WHERE id = m.who_id) FROM audit_match AS m
    WHERE m.epoch_id = c.epoch_id AND m.revision = c.revision)`),
}
type Row = RowOf<typeof columns>

export interface SeriesRow extends Pick<Row, 'revision' | 'ordinal' | 'keyId' | 'op' | 'atMs' | 'significance'> {
  readonly series: WriteSeries
}

/** Null if there is nothing to decide. */
function historyOf({ op, origin, previous, followsPruned }: Row): ExpiringWrite['history'] | null {
  if (op === 'create') return origin === 'resync' ? 'found' : 'known'
  if (followsPruned) return op === 'delete' ? null : previous === null ? 'pruned' : 'thinned'
  if (previous !== null && previous.op !== 'delete') return 'known'
  return op === 'update' ? 'found' : null
}

export function createExpiringWrites(statements: Statements, epochId: number, seriesOf: SeriesOf) {
  const { lookupJoin, leftLookupJoin, indexedBy, inLiterals } = statements.dialect
  const labels = createLabelReader(statements)
  const values = createValueReader(statements, valueCacheBytes)
  // These are most of all changes, and always expire.
  const skipped = labels.idsOf([eventsResource, 'leases'])
  const isWanted = skipped.length === 0 ? '' : `AND NOT coalesce(k.resource_id, -1) ${inLiterals(skipped)}`
  const previous = `${ofKey('p')} AND p.revision = (SELECT e.revision FROM change AS e ${indexedBy('change_key')}
    WHERE ${ofKey('e')} AND e.revision < c.revision ORDER BY e.revision DESC LIMIT 1)`

  /** A corrupt value counts as redacted. The verification before each removal reports it. */
  const readValue = (id: number | null | undefined) => (id == null ? null : (values.readUnlessCorrupt(id)?.raw ?? null))

  function seriesOfRow(row: Row): WriteSeries {
    const history = historyOf(row)
    if (history === null) return 'expires'
    return seriesOf({
      ...describeKey(row.key, labels),
      op: row.op,
      significance: row.significance,
      isLeased: row.isLeased,
      changesLease: history === 'known' && row.op === 'update' && row.wasLeased !== row.isLeased,
      manager: labels.textOf(row.managerId),
      user: namesInWord(row.authorWord ?? '')[0]?.user ?? null,
      history,
      before: history !== 'found' && row.op !== 'create' ? readValue(row.previous?.valueId) : null,
      after: readValue(row.valueId),
    })
  }

  /** Reads the first {@link writesPerRead} changes that meet a condition on the change `c`. */
  return (condition: string, ...binds: unknown[]): SeriesRow[] => {
    const rows = statements
      .select(columns)
      .from(`change AS c ${lookupJoin('key', 'k', `k.id = c.key_id ${isWanted}`)}
        ${leftLookupJoin('change', 'p', previous, 'change_key')}
        WHERE c.epoch_id = ? AND ${condition} AND NOT ${isEditSql('c')} AND c.kind < ${NAMED_HEARTBEAT}
        ORDER BY c.revision, c.ordinal LIMIT ${writesPerRead}`)
      .all(epochId, ...binds)
    values.fetch(rows.flatMap((row) => [row.previous?.valueId ?? [], row.valueId ?? []].flat()))
    return rows.map((row) => ({ ...row, series: seriesOfRow(row) }))
  }
}
