import { AppError } from '@/lib/core/errors'
import { type TimeClaim, timesInOrder } from '@/lib/core/time/timesInOrder'
import { OP_DELETE } from '../../../codes'
import type { GapInput } from '../../../store'
import { endOfRevision } from '../../chain/chainRows'
import type { EpochState } from '../../clusters/epochs'
import { int, int64 } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import type { Yielder } from '../../engine/yielder'

/** The rows that a resync stored above the last recorded revision. Their times never decrease as revisions increase. */
export interface StagedRows {
  /** Null if no rows are staged. */
  readonly first: { readonly revision: bigint; readonly ms: number } | null
  readonly lastMs: number | null
  readonly hasDeletions: boolean
  timeOf(index: number): number
  /** Stores the times, in the caller's transaction. */
  storeTimes(): void
}

const rowsPerBatch = 2_000
/**
 * How much a row's timestamp is trusted. The first version of an object has its creation time, which is reliable.
 * The timestamp in a later version can be outdated.
 */
const weights = { first: 4, later: 1 } as const

export async function readStagedRows(
  statements: Statements,
  state: EpochState,
  end: { readonly through: bigint; readonly gap: GapInput | null },
  yielder: Yielder,
): Promise<StagedRows> {
  const select = statements
    .select({ revision: int64, ordinal: int64, atMs: int, version: int64, op: int })
    .from(`change WHERE epoch_id = ? AND (revision, ordinal) > (?, ?)
     ORDER BY revision, ordinal LIMIT ${rowsPerBatch}`)
  const claims: (TimeClaim | null)[] = []
  /** The revision and ordinal of each row, in typed arrays because there can be millions. */
  const batches: BigInt64Array[] = []
  const positionOf = (index: number): [revision: bigint, ordinal: number] => {
    const [batch, at] = [batches[Math.floor(index / rowsPerBatch)], 2 * (index % rowsPerBatch)]
    return [batch?.[at] ?? 0n, Number(batch?.[at + 1])]
  }
  let hasDeletions = false
  const cursor = endOfRevision(state.cursor)
  for (let after = [cursor.revision, cursor.ordinal]; ; after = positionOf(claims.length - 1)) {
    const rows = select.all(state.id, ...after)
    batches.push(BigInt64Array.from(rows.flatMap(({ revision, ordinal }) => [revision, ordinal])))
    for (const { atMs, version } of rows) {
      claims.push(atMs === 0 ? null : { ms: atMs, weight: version === 1n ? weights.first : weights.later })
    }
    hasDeletions ||= rows.some(({ op }) => op === OP_DELETE)
    if (rows.length < rowsPerBatch) break
    await yielder.next()
  }
  const [newest] = positionOf(claims.length - 1)
  if (newest > end.through) {
    throw new AppError(
      'INTERNAL',
      `A resync through revision ${end.through} contains a row at the later revision ${newest}.`,
    )
  }
  const times = timesInOrder(claims, state.lastMs)
  // If no object and no earlier change has a time, the gap's end is used, because the objects existed by then.
  const timeOf = (index: number) => times?.[index] ?? state.lastMs ?? end.gap?.atMs ?? 0

  return {
    first: claims.length === 0 ? null : { revision: positionOf(0)[0], ms: timeOf(0) },
    lastMs: claims.length === 0 ? null : timeOf(claims.length - 1),
    hasDeletions,
    timeOf,
    storeTimes() {
      // The separate revision bounds are redundant, but PostgreSQL needs them to end its index scan.
      const update = statements.run(
        `UPDATE change SET at_ms = ? WHERE epoch_id = ? AND at_ms <> ? AND revision >= ? AND revision <= ?
         AND (revision, ordinal) >= (?, ?) AND (revision, ordinal) <= (?, ?)`,
      )
      for (let index = 0; index < claims.length; index++) {
        const ms = timeOf(index)
        if (ms === (claims[index]?.ms ?? 0)) continue
        const from = positionOf(index)
        const last = Math.min(claims.length, index + rowsPerBatch) - 1
        while (index < last && timeOf(index + 1) === ms) index++
        const to = positionOf(index)
        update.run(ms, state.id, ms, from[0], to[0], ...from, ...to)
      }
    },
  }
}
