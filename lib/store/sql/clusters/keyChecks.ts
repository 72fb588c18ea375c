import { int } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** Recognizes keys by a short hash. The keys themselves are never in the database. */

const [firstName, lastName, sealName] = ['fingerprint key', 'last fingerprint key', 'seal key']

const noteOnce = (statements: Statements, name: string, value: number) =>
  statements.run('INSERT INTO upkeep (name, value) VALUES (?, ?) ON CONFLICT DO NOTHING').run(name, value)

const checkNamed = (statements: Statements, name: string) =>
  statements.select(int('value')).from('upkeep WHERE name = ?').get(name) ?? null

export const firstKeyCheck = (statements: Statements): number | null => checkNamed(statements, firstName)

export const lastSealKey = (statements: Statements): number | null => checkNamed(statements, sealName)

export function noteSealKey(statements: Statements, write: <T>(work: () => T) => T, id: number): void {
  if (lastSealKey(statements) !== id) write(() => statements.upsert('upkeep', 'name', 'value').run(sealName, id))
}

export function noteKeyCheck(statements: Statements, write: <T>(work: () => T) => T, check: number) {
  const [first, last] = [firstKeyCheck(statements), checkNamed(statements, lastName)]
  if (first !== null && (last ?? first) === check) return { first, isNew: false }
  return write(() => {
    noteOnce(statements, firstName, check)
    statements.upsert('upkeep', 'name', 'value').run(lastName, check)
    return { first: firstKeyCheck(statements) ?? check, isNew: first !== null }
  })
}

/** Stands for a key that nobody has. */
const lostKeyCheck = 0

export function noteLostKey(statements: Statements, write: <T>(work: () => T) => T): void {
  const hasHistory = statements.select(int('id')).from('cluster LIMIT 1').get() !== undefined
  if (hasHistory && firstKeyCheck(statements) === null) noteKeyCheck(statements, write, lostKeyCheck)
}
