import type { Clock } from '@/lib/core/clock'
import { ScopeError } from '@/lib/core/errors'
import { createPulseWriter, type PulseWriter } from '../clusters/pulses'
import type { Database } from '../engine/database'
import { storeError } from '../engine/openDatabase'
import { sqliteCodeOf } from '../engine/sqlite'
import { createStatements, type Statements } from '../engine/statements'

/** What the verbs of an operator are made of; each capability's file takes these and returns its verbs. */
export interface OperatorParts {
  readonly statements: Statements
  readonly pulses: PulseWriter
  readonly clock: Clock
  /** The moment by which leases go: machines' clocks differ. */
  leaseMs(): number
  /** Runs `work` as `Database.immediately` does; rejects with UNREACHABLE when the database stays busy. */
  write<T>(work: () => T, cluster?: number): T
}

export function operatorParts(db: Database, path: string, clock: Clock): OperatorParts {
  const statements = createStatements(db)
  return {
    statements,
    pulses: createPulseWriter(statements),
    clock,
    leaseMs: () => db.serverMs() ?? clock.nowMs(),
    write<T>(work: () => T, cluster?: number): T {
      try {
        return db.immediately(work, cluster)
      } catch (error) {
        if (isBusy(error)) throw new ScopeError('UNREACHABLE', 'The database is busy; try again.', { cause: error })
        throw storeError(path, error)
      }
    },
  }
}

function isBusy(error: unknown): boolean {
  return sqliteCodeOf(error) === 'SQLITE_BUSY'
}
