import { ScopeError, sentenceOf } from './errors'
import type { Log } from './log'

/**
 * Logs recurring failures without flooding the log. A failure is logged when it begins, changes and ends. A cause that
 * affects several operations, such as a full disk, is logged once.
 */
export class Troubles {
  readonly #log: Log
  /** The current failure message of each failing operation. */
  readonly #open = new Map<string, string>()

  constructor(log: Log) {
    this.#log = log
  }

  /** `operation` is the prefix of the log message. It is omitted for a ScopeError, whose message is self-contained. */
  failed(part: string, error: unknown): void {
    const isExplained = error instanceof ScopeError
    const sentence = isExplained ? error.message : `${part}: ${sentenceOf(error)}`
    const isSaid = this.#isOpen(sentence)
    this.#open.set(part, sentence)
    if (isSaid) return
    this.#log(sentence, 'warn')
    // The error is unexpected, so its stack is useful.
    if (!isExplained && error instanceof Error && error.stack !== undefined) this.#log(error.stack, 'warn')
  }

  /** Call this whenever the operation succeeds. It logs only if the operation was failing. */
  over(part: string): void {
    const sentence = this.#open.get(part)
    if (sentence === undefined) return
    this.#open.delete(part)
    if (!this.#isOpen(sentence)) this.#log(`resolved: ${sentence}`)
  }

  /** Runs an operation and logs its failure instead of throwing it. */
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
