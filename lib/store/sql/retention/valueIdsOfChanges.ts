import { int, int64 } from '../engine/columns'
import type { Statements } from '../engine/statements'

export const changesPerPage = 4_000

/** Reads the value ID of every change of the epochs, one page at a time. */
export function* valueIdsOfChanges(statements: Statements, epochIds: readonly number[]): Generator<(number | null)[]> {
  const page = statements
    .select({ revision: int64, ordinal: int, valueId: int.orNull })
    .from(`change WHERE epoch_id = ? AND (revision, ordinal) > (?, ?)
     ORDER BY revision, ordinal LIMIT ${changesPerPage}`)
  for (const epochId of epochIds) {
    let after: { revision: bigint; ordinal: number } | undefined = { revision: -1n, ordinal: 0 }
    while (after !== undefined) {
      const rows = page.all(epochId, after.revision, after.ordinal)
      yield rows.map(({ valueId }) => valueId)
      after = rows[changesPerPage - 1]
    }
  }
}
