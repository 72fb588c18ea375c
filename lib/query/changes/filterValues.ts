import type { AnswerOf, InputOf } from '../../contract'
import { changeFilter } from '../../history/changes/changeFilter'
import { clusterOf, type Scope } from '../../history/common/scope'
import { readsChanges } from '../caveats/readsChanges'

/** Suggests values for a filter. It counts changes, because the stored totals cannot be limited to a viewer's namespaces. */
export async function filterValues(scope: Scope, input: InputOf<'filterValues'>): Promise<AnswerOf<'filterValues'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const filter = await changeFilter(scope, cluster, input)
  await readsChanges(scope, cluster, filter)
  const totals = new Map<string, number>()
  for (const { [input.by]: value, changes } of await scope.reader.countChanges(cluster, filter, { by: [input.by] }))
    if (value) totals.set(value, (totals.get(value) ?? 0) + changes)
  const items = [...totals].map(([value, changes]) => ({ value, changes }))
  return { items: items.sort((a, b) => b.changes - a.changes || a.value.localeCompare(b.value)) }
}
