import { operationsIn } from '../../format/changeEntries'
import { versionsOfOperation } from '../../format/operationOrder'
import { forMessage } from '../../kubernetes/redact/forMessage'
import type { StoreReader } from '../../store/store'
import { changeIdOf, changesWithIds } from './changeWithId'
import { groupedChanges, newestFirst } from './groupedChanges'

interface Operation {
  /** The ID of the operation's oldest change among those that were asked for. */
  readonly id: string
  readonly title: string
  /** These describe the one change, as in `grouping`. */
  readonly rank?: number | undefined
  readonly lead?: string | undefined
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
  const rows = [...(await changesWithIds(reader, cluster, changeIds)).values()].sort(newestFirst)
  const operations = operationsIn(await groupedChanges({ reader, nowMs, version: '' }, cluster, rows))
  return new Map(
    operations.flatMap((writes) => {
      const versions = versionsOfOperation(writes.map(({ grouping }) => grouping?.operation))
      // A title can be the name of a field manager.
      const title = forMessage('words', [writes[0]?.grouping?.operation?.title, versions].filter(Boolean).join(', '))
      const id = writes.map(({ row }) => changeIdOf(row)).at(-1) ?? ''
      return writes.map(({ row, grouping }) => {
        const { rank, lead } = grouping?.operation ?? {}
        return [changeIdOf(row), { id, title, rank, lead }] as const
      })
    }),
  )
}
