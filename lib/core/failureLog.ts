import { AppError, errorMessage } from './errors'
import type { Log } from './log'

/**
 * Logs recurring failures without flooding the log. A failure is logged when it begins, changes and ends. A cause that
 * affects several operations, such as a full disk, is logged once.
 */
export class FailureLog {
  readonly #log: Log
  /** The current failure message of each failing operation. */
  readonly #open = new Map<string, string>()

  constructor(log: Log) {
    this.#log = log
  }

  /** Reports a failure. The message is prefixed with `operation`, except for a self-explanatory AppError. */
  failed(operation: string, error: unknown): void {
    const isExpected = error instanceof AppError
    const message = isExpected ? error.message : `${operation}: ${errorMessage(error)}`
    const isLogged = this.#isOpen(message)
    this.#open.set(operation, message)
    if (isLogged) return
    this.#log(message, 'warn')
    // The error is unexpected, so its stack is useful.
    if (!isExpected && error instanceof Error && error.stack !== undefined) this.#log(error.stack, 'warn')
  }

  /** Call this whenever the operation succeeds. It logs only if the operation was failing. */
  succeeded(operation: string): void {
    const message = this.#open.get(operation)
    if (message === undefined) return
    this.#open.delete(operation)
    if (!this.#isOpen(message)) this.#log(`resolved: ${message}`)
  }

  /** Runs an operation and logs its failure instead of throwing it. */
  async run(operation: string, work: () => Promise<unknown>): Promise<void> {
    try {
      await work()
      this.succeeded(operation)
    } catch (error) {
      this.failed(operation, error)
    }
  }

  #isOpen(message: string): boolean {
    return [...this.#open.values()].includes(message)
  }
}
