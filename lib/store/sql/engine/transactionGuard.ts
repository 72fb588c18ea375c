import { traced } from '@/lib/core/tracing'
import type { Database } from './database'

/**
 * Makes a write transaction fail as a whole. Once a statement has failed, every later one and the commit throw that
 * error, whoever has caught it. Neither engine does this by itself: SQLite runs the later statements, after a full disk
 * even outside the transaction, and PostgreSQL answers the COMMIT of an aborted transaction with success.
 */

export type TransactionGuard = ReturnType<typeof createTransactionGuard>

interface Steps<T> {
  begin(): void
  work(): T
  commit(): void
  /** Also called if `begin` or `commit` fails, so the transaction may already have ended. */
  rollBack(cause: unknown): void
}

export function createTransactionGuard(engine: Database['engine']) {
  const rollbackListeners: (() => void)[] = []
  let isOpen = false
  let failure: { readonly error: unknown } | null = null

  /** Every call that reaches the database must go through this function. A failed read counts too. */
  function statement<T>(run: () => T): T {
    if (failure !== null) throw failure.error
    try {
      return run()
    } catch (error) {
      if (isOpen) failure ??= { error }
      throw error
    }
  }

  function transact<T>({ begin, work, commit, rollBack }: Steps<T>): T {
    if (isOpen) throw new TypeError('A write transaction cannot start inside another one.')
    isOpen = true
    try {
      statement(begin)
      const result = work()
      statement(commit)
      isOpen = false
      return result
    } catch (thrown) {
      // Whatever was thrown after a failed statement is only its consequence.
      const cause = failure === null ? thrown : failure.error
      isOpen = false
      failure = null
      try {
        rollBack(cause)
      } finally {
        for (const forget of rollbackListeners) forget()
      }
      throw cause
    }
  }

  return {
    get isOpen() {
      return isOpen
    },
    statement,
    /** Makes each call of `run` a guarded statement. */
    wrap:
      <Args extends unknown[], T>(run: (...args: Args) => T) =>
      (...args: Args): T =>
        statement(() => run(...args)),
    transaction: <T>(steps: Steps<T>): T =>
      traced('store transaction', { attributes: { 'db.system.name': engine } }, () => transact(steps)),
    onRollback: (forget: () => void): void => void rollbackListeners.push(forget),
  }
}
