import { maxInt64 } from '../../../core/int64'
import { minuteMs } from '../../../core/time/lengths'
import { atSourceCodes, codeOf, ORIGIN_WATCH, opCodes, significanceCodes } from '../../codes'
import { describeKey, keyColumns } from '../changes/keys'
import { createLabelReader } from '../clusters/labels'
import { code, flag, int, int64, mapped, ofTable, optional, type RowOf, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { readGaps } from './chainActions'
import { beforeAll, endOfRevision } from './chainRows'
import { maxCachedKeys } from './pageChanges'

/** Reads changes together with their rows of `audit_match`, for verification. */

const changesPerBatch = 500
const afterAll = endOfRevision(maxInt64)

const isLive = `c.origin = ${ORIGIN_WATCH} AND (c.kind >> 6) = ${codeOf(atSourceCodes, 'observed')}`
const positionColumns = ofTable('c', { revision: int64, ordinal: int })

const changeColumns = {
  ...positionColumns,
  atMs: int('c.at_ms'),
  isLive: flag(isLive),
  ...ofTable('c', { keyId: int, managerId: int.orNull }),
  ...ofTable('c', { op: code(opCodes), significance: code(significanceCodes) }),
  isRedacted: flag('c.fingerprint IS NOT NULL'),
  author: optional(ofTable('m', { pageId: int, place: int, certainty: int, alternatives: text.orNull, whoId: int })),
}

export type AuthoredChange = ReturnType<ReturnType<typeof createCompleter>>[number]

/** Adds the objects, managers and words to rows. They repeat, so a join would read them again and again. */
function createCompleter(statements: Statements) {
  const labels = createLabelReader(statements)
  const selectWord = statements.select(text('text')).from('audit_word WHERE id = ?')
  const selectKeys = statements
    .select({
      id: int('k.id'),
      object: mapped(keyColumns, (key) => describeKey(key, labels)),
      wasRenamed: flag('EXISTS (SELECT 1 FROM key_before AS b WHERE b.key_id = k.id)'),
    })
    .from(`key AS k WHERE k.id ${statements.dialect.inIntegers}`)
  const keys = new Map<number, ReturnType<typeof selectKeys.all>[number]>()
  const words = new Map<number, string | null>()
  const readWord = (id: number) => selectWord.get(id) ?? null
  return (rows: readonly RowOf<typeof changeColumns>[]) => {
    for (const cache of [keys, words]) if (cache.size > maxCachedKeys) cache.clear()
    const missing = rows.map(({ keyId }) => keyId).filter((id) => !keys.has(id))
    if (missing.length > 0) for (const key of selectKeys.all(JSON.stringify(missing))) keys.set(key.id, key)
    return rows.flatMap((row) => {
      const key = keys.get(row.keyId)
      if (key === undefined) return []
      const word = row.author && words.getOrInsertComputed(row.author.whoId, readWord)
      const manager = labels.textOf(row.managerId)
      return [Object.assign(row, key.object, { wasRenamed: key.wasRenamed, manager, authorWord: word })]
    })
  }
}

export function createAuthoredChanges(statements: Statements, epochId: number) {
  const { dialect } = statements
  const complete = createCompleter(statements)
  const joins = dialect.leftLookupJoin('audit_match', 'm', 'm.epoch_id = c.epoch_id AND m.revision = c.revision')
  const following = 'c.epoch_id = ? AND (c.revision, c.ordinal) > (?, ?)'
  const inOrder = 'ORDER BY c.revision, c.ordinal'
  const endOfBatch = statements
    .select(positionColumns)
    .from(`change AS c WHERE ${following} ${inOrder} LIMIT 1 OFFSET ${changesPerBatch - 1}`)
  const inBatch = `${following} AND (c.revision, c.ordinal) <= (?, ?)`
  const isInGap = `EXISTS (SELECT 1 FROM gap AS g
    WHERE g.epoch_id = c.epoch_id AND c.revision BETWEEN g.from_revision AND g.to_revision)`
  const watchedTimes = (condition: string) =>
    statements.select(text.orNull(`string_agg(CAST(at_ms AS TEXT), ',')`)).from(`(SELECT c.at_ms FROM change AS c
      WHERE ${inBatch} AND ${isLive} AND ${condition} ${inOrder} LIMIT ${changesPerBatch}) AS watched`)
  const times = watchedTimes('true')
  const timesAroundGaps = watchedTimes(`NOT ${isInGap}`)
  const gaps = readGaps(statements, epochId)
  const hasGap = (first: bigint, last: bigint) => gaps.some(({ from, to }) => from <= last && first <= to)
  const toCheck = statements.select(changeColumns).from(`change AS c ${joins}
    WHERE ${inBatch} AND (m.page_id IS NOT NULL OR c.significance IN (0, 2)) ${inOrder}`)
  const ofRevision = statements
    .select(changeColumns)
    .from(`change AS c ${joins} WHERE c.epoch_id = ? AND c.revision = ?`)
  const ofKey = (comparison: string, order: string) =>
    statements.select(changeColumns).from(`change AS c ${dialect.indexedBy('change_key')} ${joins}
      WHERE c.key_id = ? AND c.epoch_id = ? AND c.revision ${comparison} ? ORDER BY c.revision ${order} LIMIT 20`)
  const earlier = ofKey('<', 'DESC')
  const later = ofKey('>', 'ASC')
  const irregular = statements.selectExpressions(
    flag(`EXISTS (SELECT 1 FROM removed WHERE key_id = @keyId AND epoch_id = @epochId AND before_revision >= @revision)
      OR EXISTS (SELECT 1 FROM late_change WHERE epoch_id = @epochId AND revision = @revision)`),
  )
  const count = statements.select(int('count(*)')).from('change WHERE epoch_id = ? AND revision = ?')
  const sharesRevision = ({ revision }: { revision: bigint }) => count.get(epochId, revision) !== 1
  return {
    sharesRevision,
    at: (revision: bigint) => complete(ofRevision.all(epochId, revision)),
    /** A change that was read again after a gap can combine the writes of several users. */
    wasWatched: (change: { isLive: boolean; revision: bigint }) =>
      change.isLive && !hasGap(change.revision, change.revision),
    /**
     * Only edits and changes with an author are read in full, because most others are heartbeats. `watchedMs` has the
     * times of all changes of the batch that were watched.
     */
    *batches() {
      for (let after = beforeAll; after !== afterAll;) {
        const last = endOfBatch.get(epochId, after.revision, after.ordinal) ?? afterAll
        const range = [epochId, after.revision, after.ordinal, last.revision, last.ordinal]
        const changes = complete(toCheck.all(...range))
        const selectTimes = hasGap(after.revision, last.revision) ? timesAroundGaps : times
        const list = changes.length === 0 ? null : selectTimes.get(...range)
        yield { changes, watchedMs: list?.split(',').map(Number) ?? [] }
        after = last
      }
    },
    /** The key's other changes of the same minutes. Null if the attributor may have seen others, or not this one. */
    neighboursOf({ keyId, revision, atMs }: { keyId: number; revision: bigint; atMs: number }) {
      if (irregular.get({ keyId, epochId, revision }) || sharesRevision({ revision })) return null
      const all = [...earlier.all(keyId, epochId, revision), ...later.all(keyId, epochId, revision)]
      return complete(all).filter((other) => Math.abs(other.atMs - atMs) <= 2 * minuteMs)
    },
  }
}
