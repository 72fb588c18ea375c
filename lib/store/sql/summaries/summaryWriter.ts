import type { ChangeInput } from '../../store'
import { packSummaries } from '../../summary/page'
import { int, int64, type RowOf, text } from '../engine/columns'
import type { Insert, Statements } from '../engine/statements'

export type SummaryWriter = ReturnType<typeof createSummaryWriter>

/** Larger pages compress better but are slower to read. A page of this size unpacks in 0.1 ms. */
export const changesPerSummaryPage = 800
/** This many changes or more are split into two pages. */
const maxChangesPerPage = 1_200
/** Limits the work of one transaction after a migration or a long resync left many changes without pages. */
const maxPagesPerTransaction = 4
const maxRemembered = maxPagesPerTransaction * maxChangesPerPage

const freshRows: Insert = { table: 'summary_fresh', columns: ['epoch_id', 'id', 'text'] }

const unsealedColumns = { revision: int64, summaryId: int.orNull }
type Unsealed = RowOf<typeof unsealedColumns>

interface EpochSummaries {
  readonly ids: Map<string, number>
  /** Set if one transaction has enough changes to fill a page. Their summaries then skip `summary_fresh`. */
  buffered: Unsealed[] | null
  nextId: number
  cursor: bigint
  sealed: bigint
  unsealed: number
}

/**
 * Stores change summaries without duplicates. New summaries are rows in `summary_fresh`. Every few hundred changes,
 * those rows are sealed, which means that one deflated page replaces them. Only retention and a purge modify a page.
 * All methods run in the transaction that writes the changes.
 */
export function createSummaryWriter(statements: Statements) {
  const epochs = new Map<number, EpochSummaries>()
  statements.db.onRollback(() => epochs.clear())
  const insertFresh = statements.inserter(freshRows)
  const insertPage = statements.run('INSERT INTO summary_page (epoch_id, through_revision, texts) VALUES (?, ?, ?)')

  const unsealed = statements.select(unsealedColumns).from(`change WHERE epoch_id = ? AND revision > ? AND revision <= ?
     ORDER BY revision, ordinal LIMIT ${maxChangesPerPage}`)
  const oneRevision = statements
    .select(unsealedColumns)
    .from('change WHERE epoch_id = ? AND revision = ? ORDER BY ordinal')

  function load(epochId: number, cursor: bigint): EpochSummaries {
    const last = statements.select(int.orNull('max(id)')).from('summary_fresh WHERE epoch_id = ?').get(epochId)
    const sealed = sealedThrough(statements, epochId)
    const count = statements
      .select(int('count(*)'))
      .from('(SELECT 1 FROM change WHERE epoch_id = ? AND revision > ? LIMIT ?) AS newest')
      .get(epochId, sealed, changesPerSummaryPage)
    const lastId = Math.max(0, last ?? 0)
    const ids = new Map<string, number>()
    return { ids, buffered: null, nextId: lastId + 1, cursor, sealed, unsealed: count ?? 0 }
  }

  function stateOf(epochId: number): EpochSummaries {
    const epoch = epochs.get(epochId)
    if (epoch === undefined) throw new TypeError('cannot write summaries for an epoch that has not started')
    return epoch
  }

  function idOf(epochId: number, revision: bigint, text: string | null): number | null {
    const epoch = stateOf(epochId)
    if (text === null) return null
    if (revision <= epoch.sealed) return lateIdOf(epochId, text)
    const known = epoch.ids.get(text)
    if (known !== undefined) return known
    const id = epoch.nextId++
    if (epoch.buffered === null) insertFresh([epochId, id, text])
    epoch.ids.set(text, id)
    return id
  }

  function lateIdOf(epochId: number, text: string): number {
    const first = statements.select(int.orNull('min(id)')).from('summary_fresh WHERE epoch_id = ?').get(epochId)
    const id = Math.min(0, first ?? 0) - 1
    insertFresh([epochId, id, text])
    return id
  }

  /** Seals the oldest unsealed changes into a page. Returns false if none remain. */
  function sealPage(epochId: number, epoch: EpochSummaries, through: bigint): boolean {
    const rows = epoch.buffered?.slice(0, maxChangesPerPage) ?? unsealed.all(epochId, epoch.sealed, through)
    if (rows.length === 0) return false
    const isRest = rows.length < maxChangesPerPage
    const page = isRest ? rows : wholeRevisions(epochId, rows)
    const revision = isRest ? through : (page.at(-1)?.revision ?? through)
    insertPage.run(epochId, revision, packSummaries(textsOf(epochId, page)))
    epoch.sealed = revision
    epoch.buffered?.splice(0, page.length)
    return !isRest
  }

  /** A page ends at a revision boundary. A revision that is larger than a page gets its own page. */
  function wholeRevisions(epochId: number, rows: readonly Unsealed[]): readonly Unsealed[] {
    const cut = rows[changesPerSummaryPage]?.revision ?? 0n
    const last = rows.findLastIndex(({ revision }) => revision < cut)
    if (last >= 0) return rows.slice(0, last + 1)
    return stateOf(epochId).buffered?.filter(({ revision }) => revision === cut) ?? oneRevision.all(epochId, cut)
  }

  function textsOf(epochId: number, changes: readonly Unsealed[]): [id: number, text: string][] {
    const ids = new Set<number>()
    for (const { summaryId } of changes) if (summaryId !== null) ids.add(summaryId)
    const epoch = stateOf(epochId)
    if (epoch.buffered !== null) return [...epoch.ids].filter(([, id]) => ids.has(id)).map(([text, id]) => [id, text])
    // Reads the whole ID range and filters it. IDs are sequential, so few rows in it belong to other changes.
    const between = statements
      .select({ id: int, text })
      .from('summary_fresh WHERE epoch_id = ? AND id >= ? AND id <= ? ORDER BY id')
    if (ids.size === 0) return []
    const sorted = [...ids].sort((a, b) => a - b)
    const rows = between.all(epochId, sorted[0], sorted.at(-1))
    return rows.filter(({ id }) => ids.has(id)).map(({ id, text }) => [id, text])
  }

  return {
    /**
     * Call first in each transaction, because another process may have written the epoch since. `appended` is the number
     * of changes that will be added in order before `advance` is called.
     */
    begin(epochId: number, cursor: bigint, appended = 0): void {
      if (epochs.get(epochId)?.cursor !== cursor) epochs.set(epochId, load(epochId, cursor))
      const epoch = stateOf(epochId)
      epoch.buffered = appended >= changesPerSummaryPage && epoch.sealed === cursor ? [] : null
    },
    /** Stores the change's summary and returns its ID. That is negative if a sealed page already covers the revision. */
    add(epochId: number, { revision, summary }: ChangeInput): number | null {
      const { ids, buffered } = stateOf(epochId)
      // Bounds the cache during a resync, which seals nothing until it ends. An evicted summary is just stored twice.
      if (buffered === null && ids.size >= maxRemembered) ids.clear()
      const id = idOf(epochId, revision, summary)
      buffered?.push({ revision, summaryId: id })
      return id
    },
    /** Counts changes that were appended up to `through`, and seals pages once there are enough. */
    advance(epochId: number, through: bigint, changes: number): void {
      const epoch = stateOf(epochId)
      epoch.cursor = through
      epoch.unsealed += changes
      if (epoch.unsealed < changesPerSummaryPage) return
      let more = true
      const maxPages = epoch.buffered === null ? maxPagesPerTransaction : Number.POSITIVE_INFINITY
      for (let pages = 0; more && pages < maxPages; pages++) more = sealPage(epochId, epoch, through)
      if (more) return
      statements.run('DELETE FROM summary_fresh WHERE epoch_id = ? AND id > 0').run(epochId)
      epoch.ids.clear()
      epoch.buffered = null
      epoch.nextId = 1
      epoch.unsealed = 0
    },
    /** Call after a purge, which can have replaced summaries. */
    forgetAll: () => epochs.clear(),
  }
}

/** The last revision that a page covers, or -1 if there are no pages. */
export function sealedThrough(statements: Statements, epochId: number): bigint {
  return (
    statements.select(int64.orNull('max(through_revision)')).from('summary_page WHERE epoch_id = ?').get(epochId) ?? -1n
  )
}
