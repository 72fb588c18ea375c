import type { NotifiedCopy } from '../../interfaces/purge'
import { text } from '../engine/columns'
import type { Statements } from '../engine/statements'

type StoredCopy = Omit<NotifiedCopy, 'withholdsValues'>

interface StoredDocument {
  readonly alerts?: readonly StoredCopy[]
  readonly members?: readonly { readonly alert: StoredCopy }[]
  readonly withholdsValues?: boolean
}

export function notifiedCopies(statements: Statements, alertId: string): NotifiedCopy[] {
  const sources = [
    'notification WHERE id IN (SELECT notification_id FROM notification_alert WHERE alert_id = ?)',
    'notify_group WHERE instr(document, ?) > 0',
  ]
  return sources
    .flatMap((source) => statements.select(text('document')).from(source).all(alertId))
    .flatMap((document) => {
      const { alerts = [], members = [], withholdsValues = false }: StoredDocument = JSON.parse(document) ?? {}
      const copies = [...alerts, ...members.map(({ alert }) => alert)]
      return copies.filter(({ id }) => id === alertId).map((copy) => ({ ...copy, withholdsValues }))
    })
}
