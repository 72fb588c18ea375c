import type { ChangeRecord, Quote, QuoteSource } from '@/lib/contract'
import type { EarlierSubject } from '../../../interfaces/alerts'
import { int, type RowOf, text } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import type { Conversion } from '../conversion'
import { unlessCorrupt } from '../unlessCorrupt'
import {
  earlierSubjectOf,
  nameInKeyOf,
  type OldState,
  oldAlertColumns,
  plainSummaryOf,
  recordsIn,
  subjectOf,
  type Texts,
  textMover,
  withMovedTexts,
  withoutName,
} from './oldAlert'

const alertsPerStep = 200

/** Moves the texts of alerts and their transitions, and removes the recorded text from their state. */
export const convertAlerts: Conversion = {
  subject: 'the alerts',
  tables: 'coordinator',
  *steps(statements) {
    const total = statements.select(int('count(*)')).from('alert WHERE wordings IS NULL').get() ?? 0
    const page = statements
      .select(oldAlertColumns)
      .from(`alert WHERE id > ? AND wordings IS NULL ORDER BY id LIMIT ${alertsPerStep}`)
    for (let lastId = '', done = 0; ; yield done / total) {
      const alerts = page.all(lastId)
      if (alerts.length === 0) return
      for (const alert of alerts) convertAlert(statements, alert)
      lastId = alerts.at(-1)?.id ?? ''
      done += alerts.length
    }
  },
}

function convertAlert(statements: Statements, alert: RowOf<typeof oldAlertColumns>): void {
  const { id, evaluatedMs } = alert
  const parsed = unlessCorrupt((): [Texts, Texts, OldState | null] => {
    return [JSON.parse(alert.labels), JSON.parse(alert.annotations), JSON.parse(alert.state)]
  })
  if (parsed === undefined) return
  const [labels, annotations, state] = parsed
  const { changeId = annotations.change_id, ...details } = state?.details ?? {}
  const subject = subjectOf(labels, details, changeId)
  const nameInKey = nameInKeyOf(details, labels.name)
  const shownLabels = nameInKey === null ? labels : { ...labels, name: nameInKey }
  const plainOf = (about: EarlierSubject | null) => plainSummaryOf(alert.cluster, alert.rule, shownLabels, about?.key)
  const plain = plainOf(subject)
  const move = textMover(statements, id, alert.activeMs)
  const texts =
    subject === null
      ? { summary: alert.summary, annotations, wordings: {} }
      : withMovedTexts({ summary: alert.summary, annotations }, plain, (text, otherwise) =>
          move(text, subject, evaluatedMs, otherwise),
        )
  const converted = {
    ...state,
    ...(state?.labels && nameInKey !== null && { labels: { ...state.labels, name: nameInKey } }),
  }
  // An alert that ends before its next evaluation is worded from this.
  const [message = details.message] =
    subject && details.message
      ? move(details.message, subject, evaluatedMs, plainSummaryOf('', alert.rule, shownLabels))
      : []
  const groupKey = alert.groupKey.replace(JSON.stringify(['name', labels.name]), () =>
    JSON.stringify(['name', shownLabels.name]),
  )
  statements
    .run(
      'UPDATE alert SET labels = ?, summary = ?, annotations = ?, wordings = ?, group_key = ?, state = ? WHERE id = ?',
    )
    .run(
      JSON.stringify(shownLabels),
      texts.summary,
      JSON.stringify(texts.annotations),
      JSON.stringify(texts.wordings),
      groupKey,
      JSON.stringify({
        ...converted,
        details: { ...detailsOf(details, changeId, 'root' in labels), message },
        changes: changesOf(state, annotations, alert.activeMs),
      }),
      id,
    )
  if (subject === null) return

  const transitions = statements
    .select({ seq: int, kind: text, atMs: int, summary: text, note: text.orNull })
    .from('alert_transition WHERE alert_id = ?')
  for (const { seq, kind, atMs, summary, note } of transitions.all(id)) {
    if (kind === 'changes') {
      const records = unlessCorrupt((): ChangeRecord[] => JSON.parse(note ?? '').map(withoutName)) ?? []
      statements.run('UPDATE alert_transition SET note = ? WHERE seq = ?').run(JSON.stringify(records), seq)
      continue
    }
    const earlier = earlierSubjectOf(subject, labels)
    const wording = move(summary, earlier, atMs, plainOf(earlier))
    statements
      .run('UPDATE alert_transition SET summary = ?, wording = ? WHERE seq = ?')
      .run(plainOf(earlier), JSON.stringify(wording), seq)
  }
  if (nameInKey === null || (alert.phase !== 'firing' && alert.phase !== 'pending')) return
  // The ID of this alert follows from its old label, so the engine could not end it.
  const phase = alert.phase === 'firing' ? 'resolved' : 'cancelled'
  statements
    .run('UPDATE alert SET phase = ?, ends_ms = evaluated_ms, superseded_by = NULL, annotations = ? WHERE id = ?')
    .run(phase, JSON.stringify({ ...texts.annotations, end_reason: 'rule-changed' }), id)
  statements.insert('alert_transition', 'alert_id, kind, at_ms, summary').run(id, phase, evaluatedMs, plain)
}

/** An open alert is written again from these details. Those of a condition are replaced by its next evaluation. */
function detailsOf(old: Texts, changeId: string | undefined, isApplication: boolean): Record<string, string | Quote> {
  const {
    summary,
    gains,
    message,
    safeMessage,
    field,
    changeAt,
    changeAtSource,
    changeIds,
    changeCount,
    counts,
    ...kept
  } = old
  const quote = (source: QuoteSource, otherwise: string, field: Quote['field'] = 'text') => ({
    source,
    field,
    otherwise,
  })
  const nameInKey = nameInKeyOf(old, old.name)
  const id = changeId ?? ''
  return {
    ...kept,
    ...(changeId !== undefined && { changeId }),
    ...(nameInKey !== null && { name: quote({ type: 'change', id }, nameInKey, 'name') }),
    ...(gains !== undefined && {
      gains: quote({ type: 'gains', id }, 'Who gained what is not available.'),
    }),
    ...(field !== undefined && { field: 'a field' }),
    ...(isApplication && old.to !== undefined && { from: 'one leader', to: 'the next' }),
  }
}

/** A condition was stored with `changes: null`. Releases up to 1.5 stored no such field. */
function changesOf(state: OldState | null, annotations: Texts, activeMs: number): OldState['changes'] {
  if (state?.changes === null) return undefined
  if (state?.changes) return { ...state.changes, recent: state.changes.recent.map(withoutName) }
  const recent = recordsIn(annotations, activeMs)
  const counts = state?.details?.counts
  return recent.length === 0 ? undefined : { recent, ...(counts && { counts: JSON.parse(counts) }) }
}
