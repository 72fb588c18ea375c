import { operationsIn } from '../../format/changeEntries'
import type { ChangePosition, StoreReader } from '../../store/store'
import { authorsOf } from '../audit/auditItem'
import { changeItem } from '../common/changeItem'
import { mapInBatches } from '../common/mapInBatches'
import { withGrouping } from './grouping'

interface Operation {
  /** The ID of the operation's oldest change among those that were asked for. */
  readonly id: string
  readonly title: string
}

/**
 * Groups changes as History does. The IDs have the form `e1-42` or `e1-42.3`. A change that stands alone, or is no
 * longer stored, is not in the result.
 */
export async function operationsOfChanges(
  { reader, nowMs }: { readonly reader: StoreReader; readonly nowMs: number },
  clusterName: string,
  changeIds: readonly string[],
): Promise<Map<string, Operation>> {
  const cluster = changeIds.length < 2 ? null : await reader.cluster(clusterName)
  if (cluster === null) return new Map()
  const found = await mapInBatches([...new Set(changeIds)], async (id) => {
    const position = positionOf(id)
    if (position === null) return []
    const { epoch, revision, ordinal } = position
    const page = { order: 'asc', limit: 1, after: { ...position, ordinal: ordinal - 1 } } as const
    const [row] = await reader.changes(cluster, { epoch, fromRevision: revision, toRevision: revision }, page)
    return row?.ordinal === ordinal ? [{ ...row, id }] : []
  })
  const rows = found
    .flat()
    .sort((a, b) => b.epoch - a.epoch || Number(b.revision - a.revision) || b.ordinal - a.ordinal)
  const byOf = await authorsOf({ reader }, cluster, rows)
  const items = rows.map((row) => ({ ...changeItem(row, undefined, byOf(row)), id: row.id }))
  const operations = operationsIn(await withGrouping({ reader, nowMs, version: '' }, cluster, items))
  return new Map(
    operations.flatMap((writes) => {
      const operation = { id: writes.at(-1)?.id ?? '', title: writes[0]?.grouping?.operation?.title ?? '' }
      return writes.map(({ id }) => [id, operation] as const)
    }),
  )
}

function positionOf(id: string): ChangePosition | null {
  const [, epoch, revision, ordinal = 0] = /^e(\d+)-(\d+)(?:\.(\d+))?$/.exec(id) ?? []
  return revision === undefined ? null : { epoch: Number(epoch), revision: BigInt(revision), ordinal: Number(ordinal) }
}
