import { type ChangeMark, changeMarks, type Holders } from '@/lib/contract/history/kindIds'
import { unpackSummaries } from '../../summary/page'
import { encodeMarks } from '../changes/markColumns'
import { blob, int, int64, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import type { Conversion } from './conversion'
import { unlessCorrupt } from './unlessCorrupt'

/**
 * Before format 12, only its summary said what a change did. This stores the marks that the summary implies. It works
 * downwards from `epoch.unmarked_through`, one summary page at a time, and lowers that column as it goes.
 */
export const fillMarks: Conversion = {
  subject: 'the oldest changes',
  tables: 'cluster',
  *steps(statements) {
    const pending = statements
      .select({ id: int, through: int64('unmarked_through'), first: int64('coalesce(first_revision, 0)') })
      .from('epoch WHERE unmarked_through IS NOT NULL ORDER BY id')
    let total: number | undefined
    for (let epochs = pending.all(); epochs[0] !== undefined; epochs = pending.all()) {
      const left = epochs.reduce((sum, { through, first }) => sum + Math.max(1, Number(through - first)), 0)
      total ??= left
      const { id } = epochs[0]
      let { through } = epochs[0]
      for (let page = 0; page < pagesPerStep && through >= 0n; page++) through = markPage(statements, id, through)
      statements.run('UPDATE epoch SET unmarked_through = ? WHERE id = ?').run(through < 0n ? null : through, id)
      yield 1 - left / total
    }
  },
}

const pagesPerStep = 8

/** The phrases that those releases wrote. */
const patterns: Readonly<Partial<Record<ChangeMark, RegExp>>> = {
  'deletion-requested': /deletion requested/,
  'grace-period-shortened': /grace period shortened/,
  'value-removed': /\u2192 (unset|"")|\] removed/,
  'outside-write': /^written outside the apiserver/,
  'holder-changed': /^holder (.*) \u2192 (.*)$/s,
  'number-changed': /^\d+ \u2192 \d+$/,
  'cordon-changed': /unschedulable/,
  uncordoned: /unschedulable true \u2192/,
  'target-port-changed': /targetPort/,
}

export function marksInSummary(summary: string): { marks: ChangeMark[]; holders: Holders | undefined } {
  const found = patterns['holder-changed']?.exec(summary)
  const holder = (name = '') => (name === '' || name === 'nobody' ? null : name)
  return {
    marks: changeMarks.filter((mark) => patterns[mark]?.test(summary)),
    holders: found ? { from: holder(found[1]), to: holder(found[2]) } : undefined,
  }
}

/** Marks the changes up to `through` in the page that covers it. Returns the end of the previous page, or -1. */
function markPage(statements: Statements, epochId: number, through: bigint): bigint {
  const after =
    statements
      .select(int64('through_revision'))
      .from('summary_page WHERE epoch_id = ? AND through_revision < ? ORDER BY through_revision DESC LIMIT 1')
      .get(epochId, through) ?? -1n
  const marked = new Map<number, ReturnType<typeof encodeMarks>>()
  for (const [id, summary] of summariesAt(statements, epochId, after, through)) {
    const found = marksInSummary(summary)
    if (found.marks.length > 0) marked.set(id, encodeMarks(found))
  }
  if (marked.size === 0) return after
  const changes = statements
    .select({ revision: int64, ordinal: int, summaryId: int })
    .from(`change WHERE epoch_id = ? AND revision > ? AND revision <= ? AND marks IS NULL
      AND summary_id ${statements.dialect.inIntegers}`)
    .all(epochId, after, through, JSON.stringify([...marked.keys()]))
  const update = statements.run(
    'UPDATE change SET marks = ?, holders = ? WHERE epoch_id = ? AND revision = ? AND ordinal = ?',
  )
  for (const { revision, ordinal, summaryId } of changes) {
    const { markBits = 0, holdersJson = null } = marked.get(summaryId) ?? {}
    update.run(markBits, holdersJson, epochId, revision, ordinal)
  }
  return after
}

/** A summary is a row if no page covers it yet, or if a resync added it to a closed page, which gives it a negative ID. */
function summariesAt(statements: Statements, epochId: number, after: bigint, through: bigint): [number, string][] {
  const page = statements
    .select({ texts: blob, late: int })
    .from('summary_page WHERE epoch_id = ? AND through_revision >= ? ORDER BY through_revision LIMIT 1')
    .get(epochId, through)
  const packed = [...((page && unlessCorrupt(() => unpackSummaries(page.texts).texts())) ?? [])]
  if (page?.late === 0) return packed
  const rows = statements
    .select({ id: int, text })
    .from(`summary_fresh WHERE epoch_id = ? AND id ${page ? '<' : '<>'} 0 AND id IN
      (SELECT summary_id FROM change WHERE epoch_id = ? AND revision > ? AND revision <= ?)`)
    .all(epochId, epochId, after, through)
  return [...packed, ...rows.map(({ id, text }): [number, string] => [id, text])]
}
