import type { FieldReplacement } from '../../interfaces/purge'
import { int, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { editDocuments } from './alertDocuments'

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

/** Replaces the texts of fields wherever the alert is stored. Other fields and other alerts keep the same text. */
export function replaceAlertFields(
  statements: Statements,
  alertId: string,
  replacements: readonly FieldReplacement[],
): void {
  const afterOf = new Map(replacements.map(({ field, before, after }) => [JSON.stringify([field, before]), after]))
  const reviver = (field: string, value: unknown) =>
    (typeof value === 'string' ? afterOf.get(JSON.stringify([field, value])) : undefined) ?? value
  const replaced = <Part>(part: Part): Part => JSON.parse(JSON.stringify(part), reviver)
  const inJson = (json: string) => JSON.stringify(JSON.parse(json, reviver))
  const inSummary = (summary: string) => `${reviver('summary', summary)}`
  function replaceColumn(table: string, column: string, where: string, replace: (stored: string) => string): void {
    const update = statements.run(`UPDATE ${table} SET ${column} = ? WHERE ${column} = ? AND ${where}`)
    for (const stored of statements.select(text(column)).from(`${table} WHERE ${where}`).all(alertId)) {
      const after = replace(stored)
      if (after !== stored) update.run(after, stored, alertId)
    }
  }
  for (const column of ['labels', 'annotations', 'state']) replaceColumn('alert', column, 'id = ?', inJson)
  replaceColumn('alert', 'summary', 'id = ?', inSummary)
  replaceColumn('alert_transition', 'summary', 'alert_id = ?', inSummary)
  replaceColumn('alert_transition', 'note', `kind = 'changes' AND alert_id = ?`, inJson)

  const ofGroup = replacements.filter(({ isInGroupKey }) => isInGroupKey)
  editDocuments(statements, alertId, ({ alerts, members, groupLabels }) => ({
    ...(groupLabels && { groupLabels: ofGroup.length > 0 ? replaced(groupLabels) : groupLabels }),
    ...(alerts && { alerts: alerts.map((copy) => (copy.id === alertId ? replaced(copy) : copy)) }),
    ...(members && { members: members.map((member) => (member.alert.id === alertId ? replaced(member) : member)) }),
  }))
  for (const replacement of ofGroup) replaceInGroupKeys(statements, alertId, replacement)
}

function replaceInGroupKeys(statements: Statements, alertId: string, { field, before, after }: FieldReplacement): void {
  const replace = (table: string, column: string, texts: readonly string[], where: string) =>
    statements
      .run(`UPDATE ${table} SET ${column} = replace(${column}, ?, ?) WHERE instr(${column}, ?) > 0 AND ${where}`)
      .run(...texts, texts[0], alertId)
  // A channel's group key has the alert's group key as a string, and a document has the channel's.
  let asPair = [before, after].map((text) => JSON.stringify([field, text]))
  replace('alert', 'group_key', asPair, 'id = ?')
  for (let depth = 0; depth < 4; depth++) {
    for (const column of ['group_key', 'document']) replace('notification', column, asPair, 'instr(document, ?) > 0')
    asPair = asPair.map(insideJsonString)
  }
}
