import { codeOf, significanceCodes } from '../../codes'
import type { ChangeInput } from '../../store'
import { packSummaries } from '../../summary/page'
import { int, int64, type RowOf, text } from '../engine/columns'
import type { Insert, Statements } from '../engine/statements'
import { type FilteredChange, filteredColumns, putFilter } from './summaryFilters'

/**
 * Summaries of changes, each text once: fresh ones as rows, and as soon as some hundred changes have come together as
 * one deflated page of theirs. Only retention and a purge change a page. The texts of its changes are looked for in it alone. Everything
 * here runs inside the transaction of the changes.
 */
export interface SummaryWriter {
  /**
   * First in each transaction, with the epoch's cursor: another process may have written the epoch since. `appended`: how
   * many changes will come in their order, and then `advance`.
   */
  begin(epochId: number, cursor: bigint, appended?: number): void
  /** The id of what the change says; the page that covers it, if one does already, is told. `key` by `byteText`. */
  add(epochId: number, change: ChangeInput, keyId: number, key: string): number | null
  /** Tells of changes that were stored behind all others, up to `through`; makes pages when they are enough. */
  advance(epochId: number, through: bigint, changes: number): void
  /** After a transaction that was rolled back. */
  forgetAll(): void
}

/** Changes a page. More make it smaller and slower to look into: this one opens in a tenth of a millisecond. */
export const changesAPage = 800
/** From here on there is enough for two. */
const longestPage = 1_200
/** What one transaction makes at most, when a migration or a long re-sync left many changes without pages. */
const pagesAtOnce = 4

const freshRows: Insert = { table: 'summary_fresh', columns: ['epoch_id', 'id', 'text'] }

const unsealedColumns = { revision: int64, ...filteredColumns }
type Unsealed = RowOf<typeof unsealedColumns>

interface EpochSummaries {
  readonly ids: Map<string, number>
  /** So that a page need not read them back. */
  readonly keys: Map<number, string>
  /** As `unsealed` reads them, of a transaction that fills pages by itself: its texts need never be rows. */
  held: Unsealed[] | null
  nextId: number
  cursor: bigint
  sealed: bigint
  unsealed: number
}

export function createSummaryWriter(statements: Statements): SummaryWriter {
  const epochs = new Map<number, EpochSummaries>()
  const insertFresh = statements.inserter(freshRows)
  const insertPage = statements.run(
    'INSERT INTO summary_page (epoch_id, through_revision, late, texts) VALUES (?, ?, 0, ?)',
  )

  const unsealed = statements.select(unsealedColumns).from(`change WHERE epoch_id = ? AND revision > ? AND revision <= ?
     ORDER BY revision, ordinal LIMIT ${longestPage}`)
  const oneRevision = statements
    .select(unsealedColumns)
    .from('change WHERE epoch_id = ? AND revision = ? ORDER BY ordinal')

  function load(epochId: number, cursor: bigint): EpochSummaries {
    const last = statements.select(int.orNull('max(id)')).from('summary_fresh WHERE epoch_id = ?').get(epochId)
    const sealed = sealedThrough(statements, epochId)
    const count = statements
      .select(int('count(*)'))
      .from('(SELECT 1 FROM change WHERE epoch_id = ? AND revision > ? LIMIT ?) AS newest')
      .get(epochId, sealed, changesAPage)
    const lastId = Math.max(0, last ?? 0)
    const ids = new Map<string, number>()
    return { ids, keys: new Map(), held: null, nextId: lastId + 1, cursor, sealed, unsealed: count ?? 0 }
  }

  function of(epochId: number): EpochSummaries {
    const epoch = epochs.get(epochId)
    if (epoch === undefined) throw new TypeError('cannot write summaries for an epoch that has not started')
    return epoch
  }

  function idOf(epochId: number, revision: bigint, text: string | null): number | null {
    const epoch = of(epochId)
    if (revision <= epoch.sealed) return lateIdOf(epochId, revision, text)
    if (text === null) return null
    const known = epoch.ids.get(text)
    if (known !== undefined) return known
    const id = epoch.nextId++
    if (epoch.held === null) insertFresh([epochId, id, text])
    epoch.ids.set(text, id)
    return id
  }

  function lateIdOf(epochId: number, revision: bigint, text: string | null): number | null {
    statements
      .run(
        `UPDATE summary_page SET late = 1 WHERE epoch_id = ? AND through_revision =
           (SELECT min(through_revision) FROM summary_page WHERE epoch_id = ? AND through_revision >= ?)`,
      )
      .run(epochId, epochId, revision)
    if (text === null) return null
    const first = statements.select(int.orNull('min(id)')).from('summary_fresh WHERE epoch_id = ?').get(epochId)
    const id = Math.min(0, first ?? 0) - 1
    insertFresh([epochId, id, text])
    return id
  }

  /** One page of the oldest changes that have none; false when there are none left. */
  function sealPage(epochId: number, epoch: EpochSummaries, through: bigint): boolean {
    const rows = epoch.held?.slice(0, longestPage) ?? unsealed.all(epochId, epoch.sealed, through)
    if (rows.length === 0) return false
    const isRest = rows.length < longestPage
    const page = isRest ? rows : wholeRevisions(epochId, rows)
    const revision = isRest ? through : (page.at(-1)?.revision ?? through)
    const texts = textsOf(epochId, page)
    insertPage.run(epochId, revision, packSummaries(texts))
    putFilter(statements, epochId, revision, page, new Map(texts), epoch.keys)
    epoch.sealed = revision
    epoch.held?.splice(0, page.length)
    return !isRest
  }

  /** A page ends with a whole revision; one that is larger than a page is one. */
  function wholeRevisions(epochId: number, rows: readonly Unsealed[]): readonly Unsealed[] {
    const cut = rows[changesAPage]?.revision ?? 0n
    const last = rows.findLastIndex(({ revision }) => revision < cut)
    if (last >= 0) return rows.slice(0, last + 1)
    return of(epochId).held?.filter(({ revision }) => revision === cut) ?? oneRevision.all(epochId, cut)
  }

  function textsOf(epochId: number, changes: readonly FilteredChange[]): [id: number, text: string][] {
    const ids = new Set<number>()
    for (const { summaryId } of changes) if (summaryId !== null) ids.add(summaryId)
    const epoch = of(epochId)
    if (epoch.held !== null) return [...epoch.ids].filter(([, id]) => ids.has(id)).map(([text, id]) => [id, text])
    // Given out one after the other: few between the first and the last are of other changes.
    const between = statements
      .select({ id: int, text })
      .from('summary_fresh WHERE epoch_id = ? AND id >= ? AND id <= ? ORDER BY id')
    if (ids.size === 0) return []
    const sorted = [...ids].sort((a, b) => a - b)
    const rows = between.all(epochId, sorted[0], sorted.at(-1))
    return rows.filter(({ id }) => ids.has(id)).map(({ id, text }) => [id, text])
  }

  return {
    begin(epochId, cursor, appended = 0) {
      if (epochs.get(epochId)?.cursor !== cursor) epochs.set(epochId, load(epochId, cursor))
      const epoch = of(epochId)
      epoch.held = appended >= changesAPage && epoch.sealed === cursor ? [] : null
    },
    add(epochId, { revision, summary, significance }, keyId, key) {
      const { keys, held } = of(epochId)
      const id = idOf(epochId, revision, summary)
      if (keys.size >= pagesAtOnce * longestPage) keys.clear()
      keys.set(keyId, key)
      held?.push({ revision, keyId, summaryId: id, significance: codeOf(significanceCodes, significance) })
      return id
    },
    advance(epochId, through, changes) {
      const epoch = of(epochId)
      epoch.cursor = through
      epoch.unsealed += changes
      if (epoch.unsealed < changesAPage) return
      let more = true
      const most = epoch.held === null ? pagesAtOnce : Number.POSITIVE_INFINITY
      for (let pages = 0; more && pages < most; pages++) more = sealPage(epochId, epoch, through)
      if (more) return
      statements.run('DELETE FROM summary_fresh WHERE epoch_id = ? AND id > 0').run(epochId)
      epoch.ids.clear()
      epoch.keys.clear()
      epoch.held = null
      epoch.nextId = 1
      epoch.unsealed = 0
    },
    forgetAll: () => epochs.clear(),
  }
}

/** Pages reach up to this revision; -1 when there are none. */
export function sealedThrough(statements: Statements, epochId: number): bigint {
  return (
    statements.select(int64.orNull('max(through_revision)')).from('summary_page WHERE epoch_id = ?').get(epochId) ?? -1n
  )
}
