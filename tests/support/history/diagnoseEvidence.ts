import type { Incident } from '../../../lib/contract'
import type { Analysis } from '../../../lib/incidents/analyze'
import { Analyzer } from '../../../lib/incidents/analyzer'
import { diagnose } from '../../../lib/incidents/diagnose'
import { incidentOf } from '../../../lib/incidents/findIncidents'
import { groupIncidents } from '../../../lib/incidents/groupIncidents'
import { reconcile } from '../../../lib/incidents/record/reconcile'
import type { IncidentRecord } from '../../../lib/store'
import { type Evidence, readerOf } from './faultEvidence'

/** Runs the incident engine on evidence in memory. Only the storage of its results is replaced. */

/** Returns a function that analyzes the evidence up to a time, and revises the incidents of its earlier calls. */
function liveEngine(evidence: Evidence): (nowMs: number) => Promise<Incident[]> {
  const { cluster, truth } = evidence
  const records = new Map<string, IncidentRecord>()
  const unmerged = () => [...records.values()].filter(({ mergedInto }) => mergedInto === null)
  let clockMs = 0
  const reader = {
    ...readerOf(evidence, () => clockMs),
    incidents: async () => unmerged().sort((a, b) => b.fromMs - a.fromMs),
    incident: async (_cluster, id: string) => (records.has(id) ? { record: records.get(id) } : null),
  }
  const real = new Analyzer(reader, cluster)
  // The time before the recording has no data, so it is not analyzed.
  const analyzer = { analysisOf: async () => real.analysisOf({ fromMs: truth.fromMs, toMs: clockMs }, clockMs) }
  return async (nowMs) => {
    clockMs = nowMs
    const range = { fromMs: truth.fromMs, toMs: nowMs }
    const { incidents } = await reconcile({ reader, cluster, analyzer, nowMs, range, isLive: true })
    for (const { record } of incidents) records.set(record.id, record)
    return unmerged().map(incidentOf)
  }
}

/** Returns what the engine said every five seconds, and at the end of the recording. */
export async function replayLive(evidence: Evidence) {
  const { fromMs, toMs } = evidence.truth
  const engine = liveEngine(evidence)
  const moments: { nowMs: number; incidents: Incident[] }[] = []
  for (let atMs = fromMs + 5_000; atMs < toMs + 5_000; atMs += 5_000) {
    const nowMs = Math.min(atMs, toMs)
    moments.push({ nowMs, incidents: await engine(nowMs) })
  }
  return moments
}

export function analysisOf(evidence: Evidence): Promise<Analysis> {
  const { cluster, truth } = evidence
  const reader = readerOf(evidence, () => truth.toMs)
  return new Analyzer(reader, cluster).analysisOf(truth, truth.toMs)
}

/** Groups, ranks and describes an analysis, which may be made of several. It leaves out the quotations of the log. */
export function incidentsOf({ cluster, truth, stored }: Evidence, analysis: Analysis): Promise<Incident[]> {
  return Promise.all(
    groupIncidents(analysis).map(async (group) => ({
      id: '',
      from: new Date(group.fromMs).toISOString(),
      to: group.toMs < truth.toMs ? new Date(group.toMs).toISOString() : null,
      ...(await diagnose(stored, cluster, group, analysis)),
    })),
  )
}
