import type { ChangeRecord } from '@/lib/contract/alerts/changeRecord'
import type { NotifiedCopy } from '../../interfaces/purge'
import { text } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** The notifications and alert groups that have a copy of an alert. Each can have copies of other alerts too. */

type StoredCopy = Omit<NotifiedCopy, 'withholdsValues'> & { readonly change?: ChangeRecord }

export interface AlertDocument {
  readonly alerts?: readonly StoredCopy[]
  readonly members?: readonly {
    readonly alert: StoredCopy
    readonly changes?: { readonly recent: readonly ChangeRecord[] }
  }[]
  readonly groupLabels?: Readonly<Record<string, string>>
  readonly withholdsValues?: boolean
}

const sources = [
  ['notification', 'id IN (SELECT notification_id FROM notification_alert WHERE alert_id = ?)'],
  ['notify_group', 'instr(document, ?) > 0'],
] as const

function documentsOf(statements: Statements, alertId: string) {
  return sources.flatMap(([table, where]) =>
    statements
      .select(text('document'))
      .from(`${table} WHERE ${where}`)
      .all(alertId)
      .map((stored) => ({ table, where, stored, document: (JSON.parse(stored) ?? {}) as AlertDocument })),
  )
}

function copiesIn({ alerts = [], members = [] }: AlertDocument, alertId: string): StoredCopy[] {
  return [...alerts, ...members.map(({ alert }) => alert)].filter(({ id }) => id === alertId)
}

export function notifiedCopies(statements: Statements, alertId: string): NotifiedCopy[] {
  return documentsOf(statements, alertId).flatMap(({ document }) =>
    copiesIn(document, alertId).map((copy) => ({ ...copy, withholdsValues: document.withholdsValues ?? false })),
  )
}

export function queuedRecords(statements: Statements, alertId: string): ChangeRecord[] {
  const notes = statements.select(text('note')).from(`alert_transition WHERE alert_id = ? AND kind = 'changes'`)
  const notified = documentsOf(statements, alertId).flatMap(({ document }) => [
    ...copiesIn(document, alertId).flatMap(({ change }) => change ?? []),
    ...(document.members ?? []).flatMap(({ alert, changes }) => (alert.id === alertId && changes?.recent) || []),
  ])
  return [...notes.all(alertId).flatMap((note): ChangeRecord[] => JSON.parse(note)), ...notified]
}

/** `edit` returns the fields to replace. */
export function editDocuments(
  statements: Statements,
  alertId: string,
  edit: (document: AlertDocument) => AlertDocument,
): void {
  for (const { table, where, stored, document } of documentsOf(statements, alertId)) {
    const edited = JSON.stringify({ ...document, ...edit(document) })
    if (edited !== JSON.stringify(document))
      statements.run(`UPDATE ${table} SET document = ? WHERE document = ? AND ${where}`).run(edited, stored, alertId)
  }
}
