import { byteText } from '@/lib/core/byteText'
import { codeOf, significanceCodes } from '../../codes'
import { packFilter } from '../../summary/textFilter'
import { bigOf, bytesOf, numberOf, numberOrNull, type Row, type Statements } from '../engine/statements'
import { unpacked } from './summaryReader'

/** The filters beside the pages of summaries: written with each page, and afterwards for pages of earlier versions. */

const pagesAtOnce = 32
/** Set once no page of an earlier version is left without one. */
const addedMark = 'summary-filters'
const meant = [codeOf(significanceCodes, 'spec'), codeOf(significanceCodes, 'metadata')]

export interface FilteredChange {
  readonly keyId: number
  readonly summaryId: number | null
  readonly isMeant: boolean
}

/** What {@link filteredOf} reads. */
export const filteredColumns = 'key_id, summary_id, significance'

export function filteredOf([keyId, summaryId, significance]: Row): FilteredChange {
  return {
    keyId: numberOf(keyId),
    summaryId: numberOrNull(summaryId ?? null),
    isMeant: meant.includes(numberOf(significance)),
  }
}

/** `texts` by id, of these changes; `atHand`: keys by id, as far as they are known. */
export function putFilter(
  statements: Statements,
  epochId: number,
  through: bigint,
  changes: readonly FilteredChange[],
  texts: ReadonlyMap<number, string>,
  atHand: ReadonlyMap<number, string> = new Map(),
): void {
  const missing = changes.map(({ keyId }) => keyId).filter((id) => !atHand.has(id))
  const among = statements.raw('SELECT id, key FROM key WHERE id IN (SELECT CAST(value AS INTEGER) FROM json_each(?))')
  const rows = missing.length === 0 ? [] : among.all(JSON.stringify(missing))
  const read = new Map(rows.map((row) => [numberOf(row[0]), byteText(bytesOf(row[1]))]))
  const filterOf = (of: readonly FilteredChange[]) => {
    const ownKeys = new Set(of.map(({ keyId }) => keyId))
    const ownTexts = new Set(of.map(({ summaryId }) => summaryId ?? 0))
    return packFilter([
      Buffer.from([...ownKeys].map((id) => atHand.get(id) ?? read.get(id)).join('\n'), 'latin1'),
      Buffer.from([...ownTexts].map((id) => texts.get(id)).join('\n')),
    ])
  }
  const every = filterOf(changes)
  const meantOnes = changes.filter(({ isMeant }) => isMeant)
  statements
    .run(
      `INSERT INTO summary_filter (epoch_id, through_revision, every, meant) VALUES (?, ?, ?, ?)
       ON CONFLICT (epoch_id, through_revision) DO UPDATE SET every = excluded.every, meant = excluded.meant`,
    )
    .run(epochId, through, every, meantOnes.length === changes.length ? every : filterOf(meantOnes))
}

export function dropFilter(statements: Statements, epochId: number, through: bigint): void {
  statements.run('DELETE FROM summary_filter WHERE epoch_id = ? AND through_revision = ?').run(epochId, through)
}

/** For some pages that have none, in the transaction around it; false when every page has one. */
export function addFilters(statements: Statements): boolean {
  if (statements.raw('SELECT 1 FROM upkeep WHERE name = ?').get(addedMark) !== undefined) return false
  const pages = statements
    .big(
      `SELECT p.epoch_id, p.through_revision, p.texts,
         (SELECT coalesce(max(b.through_revision), -1) FROM summary_page AS b
          WHERE b.epoch_id = p.epoch_id AND b.through_revision < p.through_revision)
       FROM summary_page AS p
       WHERE NOT EXISTS (SELECT 1 FROM summary_filter AS f
                         WHERE f.epoch_id = p.epoch_id AND f.through_revision = p.through_revision)
       ORDER BY p.epoch_id, p.through_revision LIMIT ${pagesAtOnce}`,
    )
    .all()
  const changes = statements.raw(
    `SELECT ${filteredColumns} FROM change WHERE epoch_id = ? AND revision > ? AND revision <= ?`,
  )
  for (const [epoch, end, texts, after] of pages) {
    const [epochId, through] = [numberOf(epoch), bigOf(end)]
    const rows = changes.all(epochId, after, through).map(filteredOf)
    putFilter(statements, epochId, through, rows, unpacked(bytesOf(texts), through).texts())
  }
  if (pages.length === pagesAtOnce) return true
  statements.run('INSERT INTO upkeep (name, value) VALUES (?, 1) ON CONFLICT DO NOTHING').run(addedMark)
  return false
}
