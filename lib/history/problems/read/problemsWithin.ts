import { hullOf, type TimeSpan } from '../../../core/time/timeSpan'
import { formatUtc } from '../../../format/units'
import type { ProblemRecord } from '../../../store/interfaces/problems'
import type { ClusterRow } from '../../../store/store'
import { addCaveat } from '../../common/caveats'
import type { Scope } from '../../common/scope'
import { hasKubernetes, unanalyzedIn } from './analyzedTime'

export const examiningText = 'More objects are being examined for problems.'
export const unexaminedText = 'Some objects that may have a problem were not examined.'

/** Returns the stored incidents that overlap a range, newest first, and the recorded times that are not analyzed. */
export async function problemsWithin(
  scope: Scope,
  cluster: ClusterRow,
  range: TimeSpan,
  limit: number,
): Promise<{ readonly records: ProblemRecord[]; readonly unanalyzed: TimeSpan[] }> {
  const { reader, nowMs } = scope
  const [progress, records] = await Promise.all([
    reader.problemProgress(cluster),
    reader.problems(cluster, range, limit),
  ])
  const { earlier, pending } = unanalyzedIn(cluster, progress, range, nowMs)
  if (progress?.isTruncated) addCaveat(scope, 'limit', unexaminedText)
  const unanalyzed = earlier === null ? pending : [earlier, ...pending]
  if (unanalyzed.length === 0 || !(await hasKubernetes(scope, cluster))) return { records, unanalyzed: [] }
  if (earlier !== null) {
    const text = `The time before ${formatUtc(earlier.toMs + 1)} was not analyzed for Kubernetes problems.`
    addCaveat(scope, 'scope', text, null, earlier.toMs + 1)
  }
  if (pending.length > 0) {
    const { fromMs, toMs } = hullOf(pending)
    const text = 'Part of this period is still being analyzed, so Kubernetes problems may be missing.'
    addCaveat(scope, 'unfinished', text, fromMs, toMs)
  }
  return { records, unanalyzed }
}
