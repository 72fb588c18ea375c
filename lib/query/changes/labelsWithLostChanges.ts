import type { TimeSpan } from '../../core/time/timeSpan'
import { coarseGrainMs } from '../../history/changes/countedRange'
import { derivedFromMs } from '../../history/common/pruned'
import { cacheFor } from '../../history/common/readerCache'
import type { Scope } from '../../history/common/scope'
import type { ClusterRow } from '../../store/store'

const allLabels = Number.MAX_SAFE_INTEGER
/** It counts every kept change of the span, and an open tab asks twice a minute. */
const cachedLabels = cacheFor<ReadonlySet<string>>(coarseGrainMs)

/**
 * Returns whether retention removed a change of a resource or namespace in a span. A key that was removed entirely
 * leaves no row, so the only evidence is that the totals exceed the kept changes.
 */
export async function labelsWithLostChanges(
  { reader, nowMs }: Scope,
  cluster: ClusterRow,
  by: 'resource' | 'namespace',
  span: TimeSpan,
): Promise<(label: string) => boolean> {
  const fromMs = Math.floor(span.fromMs / coarseGrainMs) * coarseGrainMs
  const toMs = Math.ceil(span.toMs / coarseGrainMs) * coarseGrainMs
  if (fromMs < derivedFromMs(cluster)) return () => true
  const labels = await cachedLabels(
    reader,
    { id: `${cluster.id} ${by}` },
    `${fromMs} ${span.toMs}`,
    nowMs,
    async () => {
      const written = await reader.topWriters(cluster, { by, fromMs, toMs, limit: allLabels })
      const keptCounts = new Map<string, number>()
      for (const count of await reader.countChanges(cluster, { fromMs, toMs: toMs - 1, origin: 'watch' }, { by: [by] }))
        keptCounts.set(count[by] ?? '', (keptCounts.get(count[by] ?? '') ?? 0) + count.changes)
      return new Set(written.flatMap(({ label, changes }) => (changes > (keptCounts.get(label) ?? 0) ? [label] : [])))
    },
  )
  return (label) => labels.has(label)
}
