import { int } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** Tells a writer which of its cached rows a sweep or a purge may have deleted. */
export interface SweepState {
  /** The sweep's number. It increases with each sweep. */
  readonly sweepId: number
  /** The running sweep may delete values with an ID up to this one. It is 0 if no sweep is running. */
  readonly through: number
  /** Increases with each transaction of a purge, which replaces summaries that a writer may have cached. */
  readonly purges: number
}

const [sweepIdName, throughName, untilName] = ['sweep', 'sweep through', 'sweep until']
const purgesName = 'purges'
const leaseTtlMs = 180_000

const upkeepValue = (name: string) => `(SELECT value FROM upkeep WHERE name = '${name}')`
const counter = (name: string) => int(`coalesce(${upkeepValue(name)}, 0)`)
/** The columns of a SweepState. Adding them to a transaction's first query saves a round trip. */
export const sweepState = { sweepId: counter(sweepIdName), through: counter(throughName), purges: counter(purgesName) }

export function countPurge(statements: Statements): void {
  statements
    .run('INSERT INTO upkeep (name, value) VALUES (?, 1) ON CONFLICT (name) DO UPDATE SET value = upkeep.value + 1')
    .run(purgesName)
}

/**
 * A lease that lets one process at a time sweep (delete unused values) while others keep writing. Writers read its
 * state together with their cluster lease, to learn what may have been deleted. See `ValueWriter.applySweepState`.
 */
export function createSweepLease(statements: Statements) {
  const select = statements.selectExpressions({ sweepId: counter(sweepIdName), untilMs: counter(untilName) })
  const upsert = statements.upsert('upkeep', 'name', 'value')
  const current = () => select.get() ?? { sweepId: 0, untilMs: 0 }
  return {
    /** Returns the sweep's number, or null while another process has the lease. All methods need a transaction. */
    begin(through: number, nowMs: number): number | null {
      const { sweepId, untilMs } = current()
      if (untilMs > nowMs) return null
      upsert.run(sweepIdName, sweepId + 1)
      upsert.run(throughName, through)
      upsert.run(untilName, nowMs + leaseTtlMs)
      return sweepId + 1
    },
    /** Throws if another process has taken the lease, which happens after a long stall. */
    renew(sweepId: number, nowMs: number): void {
      if (current().sweepId !== sweepId) throw new SweepEnded()
      upsert.run(untilName, nowMs + leaseTtlMs)
    },
    end(sweepId: number): void {
      if (current().sweepId !== sweepId) return
      upsert.run(throughName, 0)
      upsert.run(untilName, 0)
    },
  }
}

export class SweepEnded extends Error {
  constructor() {
    super('Another process has taken over deleting unused values.')
  }
}

/** The name of an `upkeep` row that exists from the removal of changes until their values have been swept. */
export const unsweptMark = 'unswept'

export const hasUnsweptValues = (statements: Statements): boolean =>
  statements.select(int('value')).from('upkeep WHERE name = ?').get(unsweptMark) !== undefined
