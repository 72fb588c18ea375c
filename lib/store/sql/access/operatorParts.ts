import type { Clock } from '@/lib/core/clock'
import { AppError } from '@/lib/core/errors'
import { createChangeCounterWriter } from '../clusters/changeCounters'
import type { Database } from '../engine/database'
import { databaseErrorKindOf } from '../engine/databaseError'
import { storeError } from '../engine/openDatabase'
import { createStatements } from '../engine/statements'

export type OperatorParts = ReturnType<typeof operatorParts>

/** The dependencies that the SQL writers for alerts, notifications and audit events share. */
export function operatorParts(db: Database, path: string, clock: Clock) {
  const statements = createStatements(db)
  return {
    engine: db.engine,
    statements,
    counters: createChangeCounterWriter(statements),
    clock,
    /** The current time for leases. It comes from the database server if there is one, because host clocks differ. */
    leaseMs: () => db.serverMs() ?? clock.nowMs(),
    write<T>(work: () => T, cluster?: number): T {
      try {
        return db.writeTransaction(work, cluster)
      } catch (error) {
        if (isBusy(error)) throw new AppError('UNREACHABLE', 'The database is busy; try again.', { cause: error })
        throw storeError(path, error)
      }
    },
  }
}

function isBusy(error: unknown): boolean {
  return databaseErrorKindOf(error) === 'busy'
}
