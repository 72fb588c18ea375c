import { type AuditRequest, type AuthorName, unnamedUser } from '../../interfaces/audit'
import { int, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

/**
 * Each row of `audit_match` refers to a row of `audit_word` that names the candidate authors of a change. The word
 * outlives the requests. It has no newline, unlike the `clientText` strings in the same table.
 */

export const candidateMark = '\x1e'

type Sender = Pick<AuditRequest, 'actingAs' | 'user' | 'agent' | 'from'>

export function authorWord(candidates: readonly Sender[]): string {
  const fieldsOf = ({ actingAs, user, agent, from }: Sender) =>
    [actingAs, user, agent, ...from].map((field) => field.replace(/\p{Cc}/gu, '\ufffd')).join('\t')
  return candidates.map((request) => candidateMark + fieldsOf(request)).join('')
}

export const unnamedPerson = authorWord([{ user: unnamedUser, actingAs: '', agent: '', from: [] }])

/** Splits a word into the words of its single candidates. */
export const candidatesInWord = (word: string): string[] =>
  word
    .split(candidateMark)
    .slice(1)
    .map((candidate) => candidateMark + candidate)

export function namesInWord(word: string): AuthorName[] {
  return candidatesInWord(word).map((candidate) => {
    const [actingAs = '', user = '', agent = ''] = candidate.slice(candidateMark.length).split('\t')
    return { user, actingAs, agent }
  })
}

const wordsPerRead = 256

/** Returns a function that reads a word by its ID. Use it for one query only, because an unused ID is given out again. */
export function createAuthorWordReader(statements: Statements): (id: number) => string {
  const ranges = new Map<number, Map<number, string>>()
  const read = (range: number) =>
    new Map(
      statements
        .select({ id: int, text })
        .from(`audit_word WHERE id >= ? AND id < ? AND instr(text, '\n') = 0`)
        .all(range * wordsPerRead, (range + 1) * wordsPerRead)
        .map(({ id, text }) => [id, text]),
    )
  return (id) => (id === 0 ? '' : (ranges.getOrInsertComputed(Math.floor(id / wordsPerRead), read).get(id) ?? ''))
}

const isUsed = 'EXISTS (SELECT 1 FROM audit_match AS m WHERE m.who_id = audit_word.id)'

export function allAuthorWords(statements: Statements): { id: number; text: string }[] {
  return statements.select({ id: int, text }).from(`audit_word WHERE ${isUsed}`).all()
}

export function deleteUnusedAuthorWords(statements: Statements): void {
  statements.run(`DELETE FROM audit_word WHERE instr(text, '\n') = 0 AND NOT ${isUsed}`).run()
}
