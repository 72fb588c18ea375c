import { ScopeError } from '@/lib/core/errors'
import { type TimeClaim, timesInOrder } from '@/lib/core/timesInOrder'
import type { GapInput } from '../../store'
import { wholeOf } from '../chain/chainRows'
import type { EpochState } from '../clusters/epochs'
import { int, int64 } from '../engine/columns'
import type { Statements } from '../engine/statements'
import type { Turns } from './turns'

/** The rows of a re-sync above the cursor, and times for them that never fall as revisions grow. */
export interface Drafts {
  /** Null where there are none. */
  readonly first: { readonly revision: bigint; readonly ms: number } | null
  readonly lastMs: number | null
  /** By a draft's place among them. */
  timeOf(draft: number): number
  /** Stores the times, in the transaction around it. */
  date(): void
}

/** Drafts read in one statement. */
const draftsAStep = 2_000
/** A key's first version carries the time of its creation; later ones may carry one of an earlier write. */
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
  /** Revision and ordinal of each, packed: there may be millions. */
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
  // Where no object tells a time, all that is known is that they were there at the end of the gap.
  const timeOf = (draft: number) => times?.[draft] ?? state.lastMs ?? end.gap?.atMs ?? 0

  return {
    first: claims.length === 0 ? null : { revision: positionOf(0)[0], ms: timeOf(0) },
    lastMs: claims.length === 0 ? null : timeOf(claims.length - 1),
    timeOf,
    date() {
      // The revisions once more alone: PostgreSQL ends its walk of an index by them.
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
