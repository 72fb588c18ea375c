import type { Incident } from '../contract'
import { timeOf } from '../core/time/instant'
import { hullOf, overlaps, type TimeSpan, widened } from '../core/time/timeSpan'
import type { ClusterRef } from '../store/store'
import { type AnalysisScope, analysisOf, cacheOf, chunkMs, maxRangeMs } from './analysisCache'
import { diagnose } from './diagnose'
import { groupIncidents, type IncidentGroup, recurrenceMs } from './groupIncidents'
import { withIds } from './incidentIds'

/** The entry point of the incident engine, for the API, the overview and the alert rule. */

/** An incident stays open for this long if observation stops, because nothing shows that it has ended. */
const unobservedMs = 10 * 60_000

/** Returns up to `limit` incidents that overlap a range or are open at its start, newest first. */
export async function findIncidents(
  scope: AnalysisScope,
  cluster: ClusterRef,
  range: TimeSpan,
  limit: number,
): Promise<Incident[]> {
  const { nowMs } = scope
  let read = widened(range, recurrenceMs)
  // The range grows until it contains both ends of every incident.
  for (let marginMs = chunkMs; ; marginMs *= 2) {
    const analysis = await analysisOf(scope, cluster, read)
    const observedMs = hullOf(analysis.observed).toMs
    const isOpen = ({ quietAtMs }: IncidentGroup) => quietAtMs > observedMs && nowMs - observedMs < unobservedMs
    const all = groupIncidents(analysis)
    const isWanted = (one: IncidentGroup) => overlaps(isOpen(one) ? { ...one, toMs: nowMs } : one, range)
    const needed = widened(hullOf(all.filter(isWanted)), recurrenceMs)
    const [isCutBefore, isCutAfter] = [needed.fromMs < read.fromMs, needed.toMs > read.toMs && read.toMs < nowMs]
    if ((isCutBefore || isCutAfter) && marginMs < maxRangeMs / 2) {
      read = widened(read, isCutBefore ? marginMs : 0, isCutAfter ? marginMs : 0)
      continue
    }
    const found = withIds(all.filter(isWanted), cacheOf(scope.reader, cluster).issuedIds).reverse().slice(0, limit)
    const items: Incident[] = []
    for (const incident of found) {
      const to = read.toMs >= nowMs && isOpen(incident) ? null : timeOf(incident.toMs)
      const diagnosis = await diagnose(scope.reader, cluster, incident, analysis)
      items.push({ id: incident.id, from: timeOf(incident.fromMs), to, ...diagnosis })
    }
    return items
  }
}

/** Returns the incidents that are open now, most severe first. */
export async function openIncidents(scope: AnalysisScope, cluster: ClusterRef): Promise<Incident[]> {
  const recent = await findIncidents(scope, cluster, { fromMs: scope.nowMs, toMs: scope.nowMs }, 20)
  return (['critical', 'warning', 'info'] as const).flatMap((level) =>
    recent.filter(({ to, severity }) => to === null && severity === level),
  )
}
