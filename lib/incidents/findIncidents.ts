import type { Incident } from '../contract'
import { timeOf } from '../core/time/instant'
import type { TimeSpan } from '../core/time/timeSpan'
import { severitiesDescending } from '../format/severity'
import type { ClusterRef, IncidentRecord } from '../store'
import { chunkMs } from '../store/interfaces/incidents'
import { type AnalysisScope, presentStartOf } from './analyzer'
import { withHarmOfCause } from './impact/harms'
import { asOfNow, ledByQuotation } from './present'
import { withCaution } from './withCaution'

/** Reads stored incidents for the API, the overview and the alert rule. */

export function incidentOf({ id, fromMs, toMs, isOpen, diagnosis }: IncidentRecord): Incident {
  const to = isOpen ? null : timeOf(toMs)
  // An incident also ends if it becomes part of another, or if the cluster is no longer observed.
  const faults = diagnosis.faults?.map((fault) => (to && !fault.to ? { ...fault, to, isEndUnseen: true } : fault))
  const impact = withHarmOfCause(diagnosis)
  return withCaution(ledByQuotation({ id, from: timeOf(fromMs), to, ...diagnosis, impact, ...(faults && { faults }) }))
}

/** Returns up to `limit` incidents that overlap a range or are open at its start, newest first. */
export async function findIncidents(
  { reader }: AnalysisScope,
  cluster: ClusterRef,
  range: TimeSpan,
  limit: number,
): Promise<Incident[]> {
  return (await reader.incidents(cluster, range, limit)).map(incidentOf)
}

/** Returns what is left of the incidents that are open now, most severe first. */
export async function openIncidents(scope: AnalysisScope, cluster: ClusterRef): Promise<Incident[]> {
  const recent = (await findIncidents(scope, cluster, { fromMs: scope.nowMs, toMs: scope.nowMs }, 20)).map(asOfNow)
  return severitiesDescending.flatMap((level) => recent.filter(({ to, severity }) => to === null && severity === level))
}

/** Whether the range has data that the engine has not analyzed yet. */
export async function isAnalyzing({ reader, nowMs }: AnalysisScope, cluster: ClusterRef, range: TimeSpan) {
  const { throughMs, queued } = await reader.analysisProgress(cluster, range)
  if (queued.length > 0) return true
  const isBehind = throughMs < Math.min(range.toMs, presentStartOf(nowMs) - chunkMs)
  return isBehind && (await reader.memberStates(cluster, Math.max(range.fromMs, throughMs), range.toMs)).length > 0
}
