import { packSummaries } from '../../summary/page'
import { blob, int, int64 } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { pruneSummaries } from '../retention/pruneSummaries'
import { unpackSummaryPage } from '../summaries/summaryReader'
import { sealedThrough } from '../summaries/summaryWriter'

interface NewSummary {
  readonly revision: bigint
  readonly ordinal: number
  readonly summary: string | null
}

/**
 * Gives changes new summaries, and removes unused texts from summary pages. A new text gets a new
 * ID, because readers cache pages. Call it inside a transaction, with `changes` in ascending order of revision.
 */
export function replaceSummaries(statements: Statements, epochId: number, changes: readonly NewSummary[]): void {
  const here = 'epoch_id = ? AND revision = ? AND ordinal = ?'
  const setId = statements.run(`UPDATE change SET summary_id = ? WHERE ${here}`)
  const sealed = sealedThrough(statements, epochId)
  const pages = new Map<bigint, Map<number, string>>()
  let pageEnd = -1n

  function addToPage(revision: bigint, text: string): number {
    if (revision > pageEnd) {
      const page = statements
        .select({ through: int64('through_revision'), texts: blob })
        .from('summary_page WHERE epoch_id = ? AND through_revision >= ? ORDER BY through_revision LIMIT 1')
        .get(epochId, revision)
      if (page === undefined) throw new TypeError(`no summary page covers revision ${revision}`)
      pageEnd = page.through
      pages.set(pageEnd, new Map(unpackSummaryPage(page.texts, pageEnd).texts()))
    }
    const texts = pages.get(pageEnd) ?? new Map<number, string>()
    const id = [...texts.keys()].reduce((highest, one) => Math.max(highest, one), 0) + 1
    texts.set(id, text)
    return id
  }

  function addFresh(text: string): number {
    const highest = statements.select(int.orNull('max(id)')).from('summary_fresh WHERE epoch_id = ?').get(epochId)
    const id = Math.max(0, highest ?? 0) + 1
    statements.run('INSERT INTO summary_fresh (epoch_id, id, text) VALUES (?, ?, ?)').run(epochId, id, text)
    return id
  }

  for (const { revision, ordinal, summary } of changes) {
    const id =
      statements.select(int.orNull('summary_id')).from(`change WHERE ${here}`).get(epochId, revision, ordinal) ?? 0
    if (summary === null) continue
    // A negative ID marks a summary that a resync added later. No other change shares it, so it is updated in place.
    if (id < 0)
      statements.run('UPDATE summary_fresh SET text = ? WHERE epoch_id = ? AND id = ?').run(summary, epochId, id)
    else setId.run(revision > sealed ? addFresh(summary) : addToPage(revision, summary), epochId, revision, ordinal)
  }
  for (const [end, texts] of pages) {
    statements
      .run('UPDATE summary_page SET texts = ? WHERE epoch_id = ? AND through_revision = ?')
      .run(packSummaries([...texts]), epochId, end)
  }
  const removed = changes.map(({ revision }) => ({ revision, summaryId: null }))
  pruneSummaries(statements, epochId, removed)
  statements
    .run(
      `DELETE FROM summary_fresh WHERE epoch_id = ? AND id > 0 AND id NOT IN
         (SELECT summary_id FROM change WHERE epoch_id = ? AND revision > ? AND summary_id IS NOT NULL)`,
    )
    .run(epochId, epochId, sealed)
}
