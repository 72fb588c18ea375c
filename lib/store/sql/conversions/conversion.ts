import type { Clock } from '@/lib/core/clock'
import type { TableLocation } from '../citus/tables'
import type { Statements } from '../engine/statements'

/**
 * The part of a migration that SQL cannot express. It runs before the migration's SQL, so it sees the tables as the
 * previous migration left them (ADR 0160).
 */
export interface Conversion {
  /** What it converts, for the progress messages. */
  readonly subject: string
  readonly tables: TableLocation
  /**
   * Each step runs in its own transaction, and yields the fraction of the work that is done. A kill or another instance
   * can come between any two steps, so the work must be found in the data, and repeating it must change nothing.
   */
  steps(statements: Statements, clock: Clock): Iterator<number, void>
}
