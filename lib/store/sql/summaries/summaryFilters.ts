import { byteText } from '@/lib/core/text/byteText'
import { codeOf, significanceCodes } from '../../codes'
import { packFilter } from '../../summary/textFilter'
import { blob, int, int64, type RowOf } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { pageStart, unpackSummaryPage } from './summaryReader'

/**
 * Each summary page gets a Bloom filter for text search when it is written. Older releases wrote pages without one,
 * so `addFilters` adds those filters later, in batches.
 */

const pagesPerBatch = 32
/** The `upkeep` row that is written once every page has a filter. */
const addedMark = 'summary-filters'
const specOrMetadata = [codeOf(significanceCodes, 'spec'), codeOf(significanceCodes, 'metadata')]

export const filteredColumns = { keyId: int, summaryId: int.orNull, significance: int }
export type FilteredChange = RowOf<typeof filteredColumns>

/** Stores a page's filter. `texts` maps summary IDs to texts. Keys missing from `cachedKeys` are read by ID. */
export function putFilter(
  statements: Statements,
  epochId: number,
  through: bigint,
  changes: readonly FilteredChange[],
  texts: ReadonlyMap<number, string>,
  cachedKeys: ReadonlyMap<number, string> = new Map(),
): void {
  const missing = changes.map(({ keyId }) => keyId).filter((id) => !cachedKeys.has(id))
  const among = statements.select({ id: int, key: blob }).from(`key WHERE id ${statements.dialect.inIntegers}`)
  const rows = missing.length === 0 ? [] : among.all(JSON.stringify(missing))
  const read = new Map(rows.map(({ id, key }) => [id, byteText(key)]))
  const filterOf = (of: readonly FilteredChange[]) => {
    const ownKeys = new Set(of.map(({ keyId }) => keyId))
    const ownTexts = new Set(of.map(({ summaryId }) => summaryId ?? 0))
    return packFilter([
      Buffer.from([...ownKeys].map((id) => cachedKeys.get(id) ?? read.get(id)).join('\n'), 'latin1'),
      Buffer.from([...ownTexts].map((id) => texts.get(id)).join('\n')),
    ])
  }
  const every = filterOf(changes)
  const specOrMetadataChanges = changes.filter(({ significance }) => specOrMetadata.includes(significance))
  const meant = specOrMetadataChanges.length === changes.length ? every : filterOf(specOrMetadataChanges)
  statements.upsert('summary_filter', 'epoch_id, through_revision', 'every, meant').run(epochId, through, every, meant)
}

export function dropFilter(statements: Statements, epochId: number, through: bigint): void {
  statements.run('DELETE FROM summary_filter WHERE epoch_id = ? AND through_revision = ?').run(epochId, through)
}

/** Adds filters to one batch of pages, in the caller's transaction. Returns false when every page has one. */
export function addFilters(statements: Statements): boolean {
  if (statements.select(int('1')).from('upkeep WHERE name = ?').get(addedMark) !== undefined) return false
  const pages = statements
    .select({
      epochId: int('p.epoch_id'),
      through: int64('p.through_revision'),
      texts: blob('p.texts'),
      after: pageStart,
    })
    .from(`summary_page AS p
       WHERE NOT EXISTS (SELECT 1 FROM summary_filter AS f
                         WHERE f.epoch_id = p.epoch_id AND f.through_revision = p.through_revision)
       ORDER BY p.epoch_id, p.through_revision LIMIT ${pagesPerBatch}`)
    .all()
  const changes = statements
    .select(filteredColumns)
    .from('change WHERE epoch_id = ? AND revision > ? AND revision <= ?')
  for (const { epochId, through, texts, after } of pages) {
    const rows = changes.all(epochId, after, through)
    putFilter(statements, epochId, through, rows, unpackSummaryPage(texts, through).texts())
  }
  if (pages.length === pagesPerBatch) return true
  statements.run('INSERT INTO upkeep (name, value) VALUES (?, 1) ON CONFLICT DO NOTHING').run(addedMark)
  return false
}
