import type { Change } from '../../contract'
import type { ChangeRow, ClusterRow } from '../../store/store'
import { authorsOf } from '../audit/auditItem'
import { changeItem } from '../common/changeItem'
import type { Scope } from '../common/scope'
import { withGrouping } from './grouping'

export type GroupedChange = Change & { readonly row: ChangeRow }

/** Adds what `lib/format/changeEntries.ts` needs to group stored changes. The order stays the same. */
export async function groupedChanges(
  scope: Scope,
  cluster: ClusterRow,
  rows: readonly ChangeRow[],
): Promise<GroupedChange[]> {
  const byOf = await authorsOf(scope, cluster, rows)
  const items = rows.map((row) => ({ ...changeItem(row, undefined, byOf(row)), row }))
  return withGrouping(scope, cluster, items)
}

export const newestFirst = (a: ChangeRow, b: ChangeRow): number =>
  b.epoch - a.epoch || Number(b.revision - a.revision) || b.ordinal - a.ordinal
