import { dayMs, hourMs } from '@/lib/core/time/lengths'
import { dimensionCodes } from '../../../codes'
import { readVarint, varintsOf } from '../../../value/varint'
import type { Statements } from '../../engine/statements'

/**
 * The table `period_sum` has the counts of closed hours and days (ADR 0099). A row is exact, or it is missing and
 * readers count that period themselves. So whatever changes a closed period deletes its rows in the same transaction.
 */

/** Widest first. */
export const periodWidthsMs = [dayMs, hourMs] as const

/** The counts of a label in the bucket that begins at `startMs`. */
export type Tally = Record<'label' | 'startMs' | 'changes' | 'bytes' | 'meaningless', number>

/** Adds rows to the totals of their labels. The totals take over the rows. */
export function addTallies(totals: Map<number, Tally>, rows: Iterable<Tally>): Map<number, Tally> {
  for (const row of rows) {
    const total = totals.get(row.label)
    if (total === undefined) totals.set(row.label, row)
    else {
      total.changes += row.changes
      total.bytes += row.bytes
      total.meaningless += row.meaningless
    }
  }
  return totals
}

/** Four varints for each label, in ascending order. The first is the distance from the label before. */
export function encodeCounts(totals: ReadonlyMap<number, Tally>): Buffer {
  const numbers: number[] = []
  let previous = 0
  for (const { label, changes, bytes, meaningless } of [...totals.values()].sort((a, b) => a.label - b.label)) {
    numbers.push(label - previous, changes, bytes, meaningless)
    previous = label
  }
  return varintsOf(numbers)
}

export function decodeCounts(counts: Uint8Array, startMs: number): Tally[] {
  const rows: Tally[] = []
  let at = 0
  function next(): number {
    const { value, end } = readVarint(counts, at)
    at = end
    return value
  }
  for (let label = 0; at < counts.length;) {
    label += next()
    rows.push({ label, startMs, changes: next(), bytes: next(), meaningless: next() })
  }
  return rows
}

/** The estimated size of a row in SQL, with its primary key. */
export const sumBytesSql = '40 + length(counts)'

/** Listing the dimensions lets the primary key find a range of times. */
export const allDimensionsSql = `dimension IN (${[...dimensionCodes.keys()]})`

/** Deletes the sums of every period that has a time from `firstMs` through `lastMs`. */
export function forgetSums(statements: Statements, clusterId: number, firstMs: number, lastMs = endOfTimeMs): void {
  const remove = statements.run(`DELETE FROM period_sum
    WHERE cluster_id = ? AND width_ms = ? AND ${allDimensionsSql} AND end_ms > ? AND end_ms <= ?`)
  for (const widthMs of periodWidthsMs) remove.run(clusterId, widthMs, firstMs, lastMs + widthMs)
}
const endOfTimeMs = 2 ** 52

/**
 * No sum ends after the newest epoch's last time, which keeps later changes out of closed periods. Only a new epoch can
 * go back in time. Call this when it gets its first times, with the earliest that a counted change can have.
 */
export function forgetSumsOfOverlap(
  statements: Statements,
  clusterId: number,
  before: { readonly epoch: number; readonly lastMs: number | null },
  firstMs: number | null,
): void {
  if (before.epoch > 1 && before.lastMs === null && firstMs !== null) forgetSums(statements, clusterId, firstMs)
}
