import { isAboutObject } from '@/lib/contract/alerts/objectAlert'
import { int, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

interface NotifiedCopy {
  readonly id: string
  readonly cluster: string
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}

const rowsPerRead = 200

/**
 * Removes the explanations of failing objects from stored notifications that may quote values. An explanation does not
 * identify the changes and errors that it quotes, and it words them differently than the alert (ADR 0003).
 */
export function purgeExplanations(statements: Statements, field: 'id' | 'cluster', value: string): void {
  const page = statements.select({ id: int, document: text }).from(`notification WHERE id > ?
    AND instr(document, ?) > 0 AND instr(document, '"withholdsValues":true') = 0 ORDER BY id LIMIT ${rowsPerRead}`)
  const update = statements.run('UPDATE notification SET document = ? WHERE id = ?')
  const withoutExplanation = (alert: NotifiedCopy) =>
    alert[field] === value && isAboutObject(alert) ? { ...alert, surroundings: undefined, brief: undefined } : alert
  const rowsAfter = (lastId = 0) => page.all(lastId, JSON.stringify(value))
  for (let rows = rowsAfter(); rows.length > 0; rows = rowsAfter(rows.at(-1)?.id)) {
    for (const { id, document } of rows) {
      const notification: { alerts?: NotifiedCopy[] } = JSON.parse(document)
      const purged = JSON.stringify({ ...notification, alerts: notification.alerts?.map(withoutExplanation) })
      if (purged !== document) update.run(purged, id)
    }
  }
}
