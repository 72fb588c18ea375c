import { hash } from 'node:crypto'
import { LRUCache } from 'lru-cache'

/** Long enough for a user to notice the lost response and to try again. */
const keptMs = 15 * 60_000

const answers = new LRUCache<string, Promise<string>>({ max: 200, ttl: keptMs })

/**
 * Runs a write once for each `identity`, and gives a repetition the first answer (ADR 0200). A write that failed can be
 * repeated. The answer can contain a new token, so it stays in memory. `writeId` is the same on every instance.
 */
export function writeOnce(identity: readonly unknown[], write: (writeId: string) => Promise<string>): Promise<string> {
  const id = hash('sha256', JSON.stringify(identity)).slice(0, 32)
  const answer = answers.get(id) ?? write(id)
  answers.set(id, answer)
  answer.catch(() => answers.delete(id))
  return answer
}
