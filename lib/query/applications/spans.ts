import type { ClusterRow, RecordReader } from '../../store/store'
import { stateCoverage } from '../common/coverage'
import { snapshotOf } from '../common/recordedSnapshot'
import type { Place } from './applicationKeys'
import type { Span } from './leadership'

/** The recorded part of a time range in each epoch, oldest first. */
export async function spansWithin(
  reader: RecordReader,
  cluster: ClusterRow,
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
  nowMs: number,
): Promise<{ readonly place: Place; readonly span: Span }[]> {
  const stretches = stateCoverage(cluster, snapshotOf(cluster, nowMs))
  const spans = await Promise.all(
    cluster.epochs.map(async ({ epoch, storedRevision }, at) => {
      const own = stretches.filter((stretch) => stretch.epoch === epoch)
      const [first, last] = [own[0], own.at(-1)]
      const isNewest = at === cluster.epochs.length - 1
      if (first?.fromMs == null || last === undefined || first.fromMs > toMs) return []
      const endMs = last.toMs ?? first.fromMs
      if (endMs < fromMs && !isNewest) return []
      const [before, end] = await Promise.all([fromMs, toMs].map((atMs) => reader.revisionAt(cluster, epoch, atMs)))
      // After a gap, the first revision of a stretch is a state that was read, not a change.
      const base = cluster.gaps.some((gap) => gap.epoch === epoch && gap.toRevision === first.fromRevision)
        ? first.fromRevision
        : 0n
      const revision = before != null && before > base ? before : base
      const from = { revision, atMs: Math.max(fromMs, first.fromMs), isEstimated: false }
      const toRevision = toMs >= endMs ? storedRevision : end != null && end > revision ? end : revision
      return [{ place: { reader, cluster, epoch }, span: { from, toRevision, toMs: Math.min(toMs, endMs) } }]
    }),
  )
  return spans.flat()
}
