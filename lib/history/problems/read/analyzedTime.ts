import { isApplicationResource } from '../../../core/cluster/resourceLabel'
import { minuteMs } from '../../../core/time/lengths'
import { intersect, type TimeSpan } from '../../../core/time/timeSpan'
import type { ProblemProgress } from '../../../store/interfaces/problems'
import type { ClusterRow } from '../../../store/store'
import { stateCoverage, writesRecordedFromMs } from '../../common/coverage'
import { snapshotOf } from '../../common/recordedSnapshot'
import type { Scope } from '../../common/scope'

/** Says for which times the stored incidents are complete. */

/** A search that changes nothing is stored only this often. */
export const progressEveryMs = minuteMs
/** The stored progress is behind by that time, and by the pause between two searches. */
const maxLagMs = progressEveryMs + 45_000

export const recordedUntilMs = (cluster: ClusterRow, nowMs: number): number | null =>
  stateCoverage(cluster, snapshotOf(cluster, nowMs)).at(-1)?.toMs ?? null

/** Any other cluster is never searched, and lacks nothing. */
export const hasKubernetes = async ({ reader }: Pick<Scope, 'reader'>, cluster: ClusterRow): Promise<boolean> =>
  (await reader.resourcesOf(cluster)).some((resource) => !isApplicationResource(resource))

export interface Unanalyzed {
  /** The recorded time before the first analysis. It stays unanalyzed. */
  readonly earlier: TimeSpan | null
  /** The recorded times that a recorder has yet to analyze. */
  readonly pending: TimeSpan[]
}

export function unanalyzedIn(
  cluster: ClusterRow,
  progress: ProblemProgress | null,
  range: TimeSpan,
  nowMs: number,
): Unanalyzed {
  const recorded = { fromMs: writesRecordedFromMs(cluster) ?? Infinity, toMs: recordedUntilMs(cluster, nowMs) ?? 0 }
  const within = (spans: readonly TimeSpan[]) =>
    spans.map((span) => intersect(intersect(span, range), recorded)).filter(({ fromMs, toMs }) => fromMs <= toMs)
  if (progress === null) return { earlier: null, pending: within([recorded]) }
  const { fromMs, throughMs, queued } = progress
  const isBehind = recorded.toMs - throughMs > maxLagMs || progress.isUnfinished
  return {
    earlier: within([{ fromMs: 0, toMs: fromMs - 1 }])[0] ?? null,
    // The search at the end of a queued period has been made.
    pending: within([
      ...queued.map((span) => ({ ...span, toMs: span.toMs - 1 })),
      ...(isBehind ? [{ fromMs: throughMs, toMs: Infinity }] : []),
    ]),
  }
}
