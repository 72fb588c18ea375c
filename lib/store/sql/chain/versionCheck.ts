import { OP_DELETE, ORIGIN_RESYNC } from '../../codes'
import { compactInteger, type Integer } from '../../value/integer'
import { columnType, int, ofTable, type RowOf, unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { emptyRangesSum, type PrunedRangeRow, prunedRangeColumns } from '../retention/prunedRanges'
import { readGaps } from './chainActions'
import { keyOfRow } from './chainRows'
import { type ChangePage, field } from './changePage'
import type { ChainFinding } from './findings'
import type { EpochFacts } from './historyHead'
import { maxCachedKeys } from './pageChanges'

/** A cell of the wrong type reads as 0, because the link of its change reports it. */
const integer = columnType((cell): Integer => (typeof cell === 'bigint' ? compactInteger(cell) : 0), true)
const versionColumns = ofTable('c', { revision: integer, op: integer, version: integer, createRevision: integer })
type Version = RowOf<typeof versionColumns>
type NextVersion = Version & { isResync: boolean }

/**
 * Checks that etcd's `version` counter of each key increases by one per change, except across gaps and pruning. The
 * returned function takes consecutive pages, which can start anywhere in the epoch, and returns a page's first finding.
 */
export function createVersionCheck(statements: Statements, epoch: EpochFacts) {
  const { dialect } = statements
  const gaps = readGaps(statements, epoch.id)
  const keyId = 'CAST(wanted.value AS BIGINT)'
  const newestBefore = `c.key_id = ${keyId} AND c.epoch_id = ? AND c.revision = (SELECT max(revision)
    FROM change ${dialect.indexedBy('change_key')} WHERE key_id = ${keyId} AND epoch_id = ? AND revision < ?)`
  const selectEarlier = statements
    .select({ id: int('c.key_id'), version: versionColumns })
    .from(`${dialect.jsonItems} AS wanted ${dialect.lookupJoin('change', 'c', newestBefore, 'change_key')}`)
  const selectRanges = statements
    .select({ id: int('key_id'), range: prunedRangeColumns })
    .from(`removed WHERE key_id ${dialect.inIntegers} AND epoch_id = ? AND before_revision BETWEEN ? AND ?`)
  /** The last change of each key. It is null if the key had none. */
  const newest = new Map<number, Version | null>()
  const next: NextVersion = { revision: 0, op: 0, version: 0, createRevision: 0, isResync: false }

  function loadEarlier(page: ChangePage): void {
    if (newest.size > maxCachedKeys) newest.clear()
    const missing: number[] = []
    for (let row = 0; row < page.rows; row++) {
      const id = page.number(row, field.keyId)
      if (newest.has(id)) continue
      newest.set(id, null)
      missing.push(id)
    }
    if (missing.length === 0) return
    const earlier = selectEarlier.all(JSON.stringify(missing), epoch.id, epoch.id, page.positionOf(0).revision)
    for (const { id, version } of earlier) newest.set(id, version)
  }

  /** The pruned ranges that end at the page's changes, by key and revision. */
  function rangesOf(page: ChangePage): Map<number, Map<Integer, PrunedRangeRow>> {
    const ranges = new Map<number, Map<Integer, PrunedRangeRow>>()
    if (epoch.prunedRangesSum === emptyRangesSum) return ranges
    const ids = new Set(Array.from({ length: page.rows }, (_, row) => page.number(row, field.keyId)))
    const bounds = [0, page.rows - 1].map((row) => page.positionOf(row).revision)
    for (const { id, range } of selectRanges.all(JSON.stringify([...ids]), epoch.id, ...bounds))
      ranges.set(id, (ranges.get(id) ?? new Map()).set(compactInteger(range.before), range))
    return ranges
  }

  function findingOf(id: number, previous: Version | null, reason: string): ChainFinding | null {
    const revision = BigInt(next.revision)
    const after = previous?.revision ?? revision - 1n
    if (gaps.some(({ from, to }) => from <= revision && to > after)) return null
    const key = keyOfRow({ key: statements.select(unchecked('key')).from('key WHERE id = ?').get(id) ?? null })
    return { epoch: epoch.epoch, revision, toRevision: revision, key, reason }
  }

  return (page: ChangePage): ChainFinding | null => {
    if (page.rows === 0) return null
    loadEarlier(page)
    const ranges = rangesOf(page)
    let finding: ChainFinding | null = null
    for (let row = 0; row < page.rows; row++) {
      const id = page.number(row, field.keyId)
      next.revision = page.integer(row, field.revision)
      next.op = page.number(row, field.op)
      next.version = page.integer(row, field.version)
      next.createRevision = page.integer(row, field.createRevision)
      next.isResync = page.number(row, field.origin) === ORIGIN_RESYNC
      const previous = newest.get(id) ?? null
      const reason = checkVersion(previous, next, ranges.get(id)?.get(next.revision))
      if (reason !== null) finding ??= findingOf(id, previous, reason)
      const { revision, op, version, createRevision } = next
      if (previous === null) newest.set(id, { revision, op, version, createRevision })
      else {
        previous.revision = revision
        previous.op = op
        previous.version = version
        previous.createRevision = createRevision
      }
    }
    return finding
  }
}

const versionsBetween = ({ version: from }: Version, { version: to }: Version): number =>
  typeof from === 'number' && typeof to === 'number' ? to - from - 1 : Number(BigInt(to) - BigInt(from) - 1n)

/** Returns the inconsistency between two consecutive changes of a key, or null if there is none. */
function checkVersion(previous: Version | null, row: NextVersion, range: PrunedRangeRow | undefined): string | null {
  if (range !== undefined) return checkPrunedRange(previous, row, range)
  if (previous === null) return null
  if (row.isResync || row.op === OP_DELETE) return null
  const { version } = row
  const created = row.createRevision === row.revision
  if (created) return version === 1 ? null : `a newly created key has version ${version} instead of 1`
  if (previous.op === OP_DELETE) return `an update (version ${version}) follows a delete`
  // An API server does not report etcd's version counter. An unknown version is stored as 0 and is not checked.
  if (version === 0 || previous.version === 0) return null
  return versionsBetween(previous, row) === 0 ? null : `version ${version} of a key follows version ${previous.version}`
}

/**
 * A pruned range must lie between the retained changes around it. Unless the key was recreated, the number of pruned
 * changes must equal the number of versions that are missing between those two.
 */
function checkPrunedRange(previous: Version | null, row: NextVersion, range: PrunedRangeRow): string | null {
  const { first, last, changes } = range
  if (first <= (previous?.revision ?? 0) || last < first || last >= row.revision)
    return 'the revision range removed by retention does not match the adjacent changes'
  const sameCreation = previous !== null && row.op !== OP_DELETE && previous.createRevision === row.createRevision
  if (!sameCreation || row.isResync || previous.op === OP_DELETE) return null
  // The changes cannot be counted if a version is unknown.
  if (row.version === 0 || previous.version === 0) return null
  const between = versionsBetween(previous, row)
  return between === changes
    ? null
    : `retention recorded the removal of ${changes} preceding changes, but ${between} are missing`
}
