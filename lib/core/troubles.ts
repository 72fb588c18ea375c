import { ScopeError, sentenceOf } from './errors'
import type { Log } from './log'

/**
 * What fails again at every try, in a log that stays readable: each trouble is said when it begins, when it changes and
 * when it is over. One cause that several parts suffer from, as a full disk, is said once.
 */
export class Troubles {
  readonly #log: Log
  /** By the part that fails. */
  readonly #open = new Map<string, string>()

  constructor(log: Log) {
    this.#log = log
  }

  /** `part` is what does not happen, in words: of an error that explains itself only its own sentence is said. */
  failed(part: string, error: unknown): void {
    const isExplained = error instanceof ScopeError
    const sentence = isExplained ? error.message : `${part}: ${sentenceOf(error)}`
    const isSaid = this.#isOpen(sentence)
    this.#open.set(part, sentence)
    if (isSaid) return
    this.#log(sentence, 'warn')
    // Nobody expected it, so the place in our code matters.
    if (!isExplained && error instanceof Error && error.stack !== undefined) this.#log(error.stack, 'warn')
  }

  /** Call it when the part has done what it failed to do, however often it does. */
  over(part: string): void {
    const sentence = this.#open.get(part)
    if (sentence === undefined) return
    this.#open.delete(part)
    if (!this.#isOpen(sentence)) this.#log(`resolved: ${sentence}`)
  }

  /** Does the part's work, whose failure is said and swallowed. */
  async during(part: string, work: () => Promise<unknown>): Promise<void> {
    try {
      await work()
      this.over(part)
    } catch (error) {
      this.failed(part, error)
    }
  }

  #isOpen(sentence: string): boolean {
    return [...this.#open.values()].includes(sentence)
  }
}
