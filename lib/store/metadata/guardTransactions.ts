import type { SqlDriverAdapter, SqlQuery, Transaction } from '@prisma/driver-adapter-utils'

/** Applies the rule of ../sql/engine/transactionGuard.ts to Prisma's transactions, which are asynchronous. */
export const guardTransactions = (adapter: SqlDriverAdapter): SqlDriverAdapter => ({
  ...adapter,
  startTransaction: async (level) => guarded(await adapter.startTransaction(level)),
})

function guarded(transaction: Transaction): Transaction {
  let failure: { readonly error: unknown } | null = null
  async function statement<T>(query: SqlQuery, run: (query: SqlQuery) => Promise<T>): Promise<T> {
    if (failure === null || query.sql === 'ROLLBACK') {
      return run(query).catch((error: unknown) => {
        failure ??= { error }
        throw error
      })
    }
    // Prisma sends no ROLLBACK after a rejected COMMIT, and would return the open transaction to its pool.
    if (query.sql === 'COMMIT') await Promise.allSettled([run({ ...query, sql: 'ROLLBACK' })])
    throw failure.error
  }
  return {
    ...transaction,
    queryRaw: (query) => statement(query, transaction.queryRaw),
    executeRaw: (query) => statement(query, transaction.executeRaw),
  }
}
