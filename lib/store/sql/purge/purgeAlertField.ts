import type { FieldReplacement } from '../../interfaces/purge'
import { int } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** Whether the alert is open or still has to be sent. Its labels and group key then identify it to its receivers. */
export function isAlertInUse(statements: Statements, alertId: string): boolean {
  const uses = [
    `alert WHERE id = ? AND phase IN ('pending', 'firing')`,
    'alert_transition WHERE alert_id = ? AND seq > (SELECT max(cursor) FROM notify_state)',
    'notify_group WHERE instr(document, ?) > 0',
    'notification WHERE ended_ms IS NULL AND id IN (SELECT notification_id FROM notification_alert WHERE alert_id = ?)',
  ]
  return uses.some((use) => statements.select(int('1')).from(`${use} LIMIT 1`).get(alertId) !== undefined)
}

const insideJsonString = (text: string) => JSON.stringify(text).slice(1, -1)

/** Replaces the text of one field wherever the alert is stored. Other fields keep it, even if they have the same text. */
export function replaceAlertField(statements: Statements, alertId: string, replacement: FieldReplacement): void {
  const { field, before, after } = replacement
  const replace = (table: string, column: string, texts: readonly string[], where: string) =>
    statements
      .run(`UPDATE ${table} SET ${column} = replace(${column}, ?, ?) WHERE instr(${column}, ?) > 0 AND ${where}`)
      .run(...texts, texts[0], alertId)
  const inDocument = 'instr(document, ?) > 0'
  const asMember = [before, after].map((text) => JSON.stringify({ [field]: text }).slice(1, -1))
  for (const column of ['labels', 'annotations', 'state']) replace('alert', column, asMember, 'id = ?')
  replace('alert_transition', 'note', asMember, `kind = 'changes' AND alert_id = ?`)
  for (const table of ['notification', 'notify_group']) replace(table, 'document', asMember, inDocument)
  if (field === 'summary') {
    statements.run('UPDATE alert SET summary = ? WHERE id = ? AND summary = ?').run(after, alertId, before)
    statements
      .run('UPDATE alert_transition SET summary = ? WHERE alert_id = ? AND summary = ?')
      .run(after, alertId, before)
  }
  if (!replacement.isInGroupKey) return
  // A channel's group key has the alert's group key as a string, and a document has the channel's.
  let asPair = [before, after].map((text) => JSON.stringify([field, text]))
  replace('alert', 'group_key', asPair, 'id = ?')
  for (let depth = 0; depth < 4; depth++) {
    for (const column of ['group_key', 'document']) replace('notification', column, asPair, inDocument)
    asPair = asPair.map(insideJsonString)
  }
}
