import { maxBigInt, minBigInt } from '../../core/int64'
import type { ClusterRow, RecordReader } from '../../store/store'
import { stateCoverage } from '../common/coverage'
import { snapshotOf } from '../common/recordedSnapshot'
import type { Place } from './applicationKeys'
import type { Span } from './leadership'

/** Splits a time range into spans without gaps, oldest first. Holder changes must not be derived across a gap. */
export async function spansWithin(
  reader: RecordReader,
  cluster: ClusterRow,
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
  nowMs: number,
): Promise<{ readonly place: Place; readonly span: Span }[]> {
  // A gap in some Kubernetes resources does not concern applications.
  const gaps = cluster.gaps.filter(({ keyPrefixes }) => keyPrefixes === undefined)
  const stretches = stateCoverage({ ...cluster, gaps }, snapshotOf(cluster, nowMs))
  const spans = await Promise.all(
    stretches.map(async (stretch) => {
      const { epoch, fromRevision } = stretch
      if (stretch.fromMs === null || stretch.fromMs > toMs) return []
      const endMs = stretch.toMs ?? stretch.fromMs
      if (endMs < fromMs && stretch !== stretches.at(-1)) return []
      const [before, end] = await Promise.all([fromMs, toMs].map((atMs) => reader.revisionAt(cluster, epoch, atMs)))
      // The first revision after a gap is a keyspace read, so its rows are the initial state and not changes.
      const base = gaps.some((gap) => gap.epoch === epoch && gap.toRevision === fromRevision) ? fromRevision : 0n
      const revision = minBigInt(maxBigInt(before ?? 0n, base), stretch.toRevision)
      const from = { revision, atMs: Math.max(fromMs, stretch.fromMs), isEstimated: false }
      const toRevision =
        toMs >= endMs ? stretch.toRevision : minBigInt(maxBigInt(end ?? 0n, revision), stretch.toRevision)
      return [{ place: { reader, cluster, epoch }, span: { from, toRevision, toMs: Math.min(toMs, endMs) } }]
    }),
  )
  return spans.flat()
}
