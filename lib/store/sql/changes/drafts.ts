import { ScopeError } from '@/lib/core/errors'
import { type TimeClaim, timesInOrder } from '@/lib/core/timesInOrder'
import type { GapInput } from '../../store'
import { wholeOf } from '../chain/chainRows'
import type { EpochState } from '../clusters/epochs'
import { int, int64 } from '../engine/columns'
import type { Statements } from '../engine/statements'
import type { Turns } from './turns'

/** The rows that a resync staged above the cursor, with times that never decrease as revisions increase. */
export interface Drafts {
  /** Null if no rows are staged. */
  readonly first: { readonly revision: bigint; readonly ms: number } | null
  readonly lastMs: number | null
  /** The time of the staged row at this index. */
  timeOf(draft: number): number
  /** Stores the times, in the caller's transaction. */
  date(): void
}

const draftsAStep = 2_000
/** A key's first version has its creation time. Later versions can show an earlier write's time, so they weigh less. */
const weights = { first: 4, later: 1 } as const

export async function readDrafts(
  statements: Statements,
  state: EpochState,
  end: { readonly through: bigint; readonly gap: GapInput | null },
  turns: Turns,
): Promise<Drafts> {
  const select = statements
    .select({ revision: int64, ordinal: int64, atMs: int, version: int64 })
    .from(`change WHERE epoch_id = ? AND (revision, ordinal) > (?, ?)
     ORDER BY revision, ordinal LIMIT ${draftsAStep}`)
  const claims: (TimeClaim | null)[] = []
  /** The revision and ordinal of each row, in typed arrays because there can be millions. */
  const steps: BigInt64Array[] = []
  const positionOf = (draft: number): [revision: bigint, ordinal: number] => {
    const [step, at] = [steps[Math.floor(draft / draftsAStep)], 2 * (draft % draftsAStep)]
    return [step?.[at] ?? 0n, Number(step?.[at + 1])]
  }
  const cursor = wholeOf(state.cursor)
  for (let after = [cursor.revision, cursor.ordinal]; ; after = positionOf(claims.length - 1)) {
    const rows = select.all(state.id, ...after)
    steps.push(BigInt64Array.from(rows.flatMap(({ revision, ordinal }) => [revision, ordinal])))
    for (const { atMs, version } of rows) {
      claims.push(atMs === 0 ? null : { ms: atMs, weight: version === 1n ? weights.first : weights.later })
    }
    if (rows.length < draftsAStep) break
    await turns.next()
  }
  const [newest] = positionOf(claims.length - 1)
  if (newest > end.through) {
    throw new ScopeError(
      'INTERNAL',
      `A resync through revision ${end.through} contains a row at the later revision ${newest}.`,
    )
  }
  const times = timesInOrder(claims, state.lastMs)
  // If no object has a timestamp, it is only known that the objects existed at the end of the gap.
  const timeOf = (draft: number) => times?.[draft] ?? state.lastMs ?? end.gap?.atMs ?? 0

  return {
    first: claims.length === 0 ? null : { revision: positionOf(0)[0], ms: timeOf(0) },
    lastMs: claims.length === 0 ? null : timeOf(claims.length - 1),
    timeOf,
    date() {
      // The separate revision bounds are redundant, but PostgreSQL needs them to end its index scan.
      const update = statements.run(
        `UPDATE change SET at_ms = ? WHERE epoch_id = ? AND at_ms <> ? AND revision >= ? AND revision <= ?
         AND (revision, ordinal) >= (?, ?) AND (revision, ordinal) <= (?, ?)`,
      )
      for (let draft = 0; draft < claims.length; draft++) {
        const ms = timeOf(draft)
        if (ms === (claims[draft]?.ms ?? 0)) continue
        const from = positionOf(draft)
        const last = Math.min(claims.length, draft + draftsAStep) - 1
        while (draft < last && timeOf(draft + 1) === ms) draft++
        const to = positionOf(draft)
        update.run(ms, state.id, ms, from[0], to[0], ...from, ...to)
      }
    },
  }
}
