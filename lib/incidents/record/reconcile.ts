import { isDeepStrictEqual } from 'node:util'
import { contains, lengthOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { presentOf } from '../../members/presentOf'
import type { ClusterRef, IncidentRecord, IncidentUpdate } from '../../store'
import { chunkMs, settleMs } from '../../store/interfaces/incidents'
import type { AnalysisScope, Analyzer } from '../analyzer'
import { comparisonOf, maxChartedMs } from '../comparison'
import { diagnose } from '../diagnose'
import { faultsOf } from '../faults'
import { recurrenceMs } from '../groupIncidents'
import { idAt } from '../incidentIds'
import { milderPartOf, overAfterMs, quietSince, remainderOf } from '../present'
import { withDistinctNames } from '../timeline/distinctNames'
import { signals } from '../timeline/signals'
import { heldFaultsOf, heldOpen } from './heldOpen'
import { keptLogLines } from './keptLogLines'
import { presentCaution } from './presentCaution'
import { developed, isWorse, logEvidenceOf, newRecord, reassessed } from './revisions'
import {
  followFaults,
  hasSameCause,
  isDeletion,
  isUnexplained,
  matchRecords,
  mayContinue,
  type Sighting,
  sightingsIn,
  withObservedEnds,
} from './sightings'
import { withLogGroups } from './withLogGroups'

export interface Pass extends AnalysisScope {
  readonly cluster: ClusterRef
  readonly analyzer: Analyzer
  readonly range: TimeSpan
  /** False if the range comes from the queue, which means that it has new data. */
  readonly isLive: boolean
  /** True if an import queued the range, which was probably analyzed before. */
  readonly isImport?: boolean
  /** True if no stored incident is open. A live pass that finds nothing then has none to read. */
  readonly isAllEnded?: boolean
  readonly storedOperations?: ReadonlyMap<number, string>
}

const maxRecords = 5_000
/** A late sample can move an end by this much, which does not mean that the incident has returned. */
const jitterMs = 10_000

/** Raw samples expire after a day. A stored result is never replaced by one that comes from rollups. */
export const hasRawSamples = (atMs: number, nowMs: number) => nowMs - atMs < 23 * 3_600_000

/** Analyzes a range, and returns the changes to its stored incidents. */
export async function reconcile(pass: Pass) {
  const { reader, cluster, range, nowMs, isLive } = pass
  const { analysis, read, observedMs, ...sighted } = await sightingsIn(pass.analyzer, range, nowMs)
  const records = sighted.all.length === 0 && pass.isAllEnded ? [] : await reader.incidents(cluster, read, maxRecords)
  const isRecent = ({ toMs }: TimeSpan) => read.toMs >= nowMs && observedMs - toMs < recurrenceMs + settleMs
  // A problem that outlasts a finished incident is a new incident, so that it notifies.
  const fits = (sighting: Sighting, record: IncidentRecord) =>
    record.isOpen ||
    !record.hasEnd ||
    isRecent(record) ||
    sighting.toMs <= record.toMs + (hasRawSamples(record.toMs, nowMs) ? recurrenceMs : chunkMs)
  // A restart loop reaches back over incidents that have ended. Their critical causes must not notify a second time.
  const withoutFinished = (sighting: Sighting): Sighting => {
    const finished = records.filter((one) => one.diagnosis.severity === 'critical' && !fits(sighting, one))
    const isNew = ({ toMs }: TimeSpan) => !finished.some((one) => contains(widened(one, jitterMs), toMs))
    return (finished.length > 0 && milderPartOf(sighting, isNew)) || sighting
  }
  const separate = sighted.all.map(withoutFinished)
  const wanted = separate.filter((_, at) => sighted.wanted.some((one) => one === sighted.all[at]))
  const matches = matchRecords(separate, records, fits)
  const all = followFaults(separate, records, matches)
  const hasOpen = [...all, ...records].some(({ isOpen }) => isOpen)
  const present = isLive && hasOpen ? presentOf(await reader.cluster(cluster.name), nowMs) : null
  const incidents: IncidentUpdate[] = []

  async function unusedId(atMs: number): Promise<string> {
    const id = idAt(atMs)
    const isUsed = incidents.some(({ record }) => record.id === id) || (await reader.incident(cluster, id)) !== null
    return isUsed ? unusedId(atMs + 1_000) : id
  }

  async function revise(seen: Sighting, record: IncidentRecord | undefined): Promise<IncidentRecord | undefined> {
    // Trouble that lasts needs an open incident that still has it, whatever an earlier one has said.
    const covers = (other: IncidentRecord) =>
      !seen.isOpen ||
      seen.toMs < observedMs - overAfterMs ||
      (other.isOpen && hasSameCause(seen, { assessments: [other.diagnosis] }))
    const repeats = (other: IncidentRecord) =>
      covers(other) &&
      overlaps(seen, other) &&
      fits(seen, other) &&
      (hasSameCause(seen, other) || (!other.isOpen && isUnexplained(seen) && !isDeletion(other.diagnosis)))
    if (record === undefined ? records.some(repeats) : isLive && !record.isOpen && !isRecent(record) && record.hasEnd)
      return record
    const around = widened(seen, chunkMs)
    const states = withDistinctNames(await reader.memberStates(cluster, around.fromMs, around.toMs))
    const sighting = withObservedEnds(seen, states)
    const faults = faultsOf(sighting, { states, observedMs }, record?.isOpen ? record.diagnosis.faults : [])
    const found = { ...(await diagnose(reader, cluster, sighting, analysis)), faults }
    const stored = hasRawSamples(sighting.fromMs, nowMs) ? 'raw' : await samplesAt(pass, sighting.fromMs)
    const isRaw = stored === 'raw'
    if (record === undefined) {
      // Rollups blur a problem into the minutes around it, so they must not add to what raw samples showed.
      const wasAnalyzed =
        pass.isImport || records.some((one) => one.assessments[0]?.basis === 'live' && overlaps(one, around))
      if (
        stored === 'rollups' &&
        !isDeletion(found) &&
        wasAnalyzed &&
        logEvidenceOf(found.causes.slice(0, 1)).length === 0
      )
        return undefined
      return newRecord(await unusedId(sighting.fromMs), sighting, found, nowMs)
    }
    const marginMs = isRaw ? jitterMs : chunkMs
    const isDeveloping =
      (record.isOpen && isRaw) ||
      (isRecent(record) && isWorse(found, record.diagnosis)) ||
      ((isRecent(record) || !record.hasEnd) && sighting.toMs > record.toMs + marginMs) ||
      (!record.hasStart && sighting.fromMs < record.fromMs - marginMs)
    if (isDeveloping) return developed(record, sighting, found, nowMs)
    const next = seen.hasStart ? reassessed(record, found, isRaw, nowMs) : record
    return { ...next, isOpen: false }
  }

  /** An incident that has ended keeps its remainder, because its alert stays open for a while at that severity. */
  async function withPresent(record: IncidentRecord, sighting: Sighting): Promise<IncidentRecord> {
    const { remainder: known, quietSince: _, caution: _caution, ...diagnosis } = record.diagnosis
    if (!record.isOpen) return { ...record, diagnosis: { ...diagnosis, ...(known && { remainder: known }) } }
    // The critical part can be older than the analyzed period, or later evidence can have withdrawn it.
    const isPast = diagnosis.severity === 'critical' && sighting.severity !== 'critical'
    const rest = isPast ? sighting : remainderOf(sighting, observedMs)
    const found = rest && (await diagnose(reader, cluster, rest, analysis))
    const since = quietSince(sighting, observedMs)
    const remainder = found && {
      severity: found.severity,
      title: found.title,
      impact: found.impact,
      causes: found.causes,
    }
    const pauses = [...diagnosis.causes, ...(found?.causes ?? [])].some(({ pausesMember }) => pausesMember)
    const caution = pauses ? await presentCaution(reader, cluster) : null
    return {
      ...record,
      diagnosis: {
        ...diagnosis,
        ...(remainder && { remainder }),
        ...(since && { quietSince: since }),
        ...(caution && { caution }),
      },
    }
  }

  for (const sighting of all) {
    const record = matches.get(sighting)
    if (!wanted.includes(sighting) && !(isLive && record?.isOpen)) continue
    // The past says nothing about a fault that lasts.
    if (!isLive && heldFaultsOf(record).length > 0) continue
    const revised = await revise(sighting, record)
    if (revised === undefined) continue
    const current = heldOpen(await withPresent(revised, sighting), record, present, nowMs)
    const isFinal = isLive && revised === record && !record.isOpen
    const next = isFinal ? current : await withLogGroups(pass, cluster, current, record)
    matches.set(sighting, next)
    if (!isDeepStrictEqual(next, record)) incidents.push(await withEvidence(pass, next, record))
  }
  const matched = new Set([...matches.values()].map(({ id }) => id))
  for (const record of records) {
    if (incidents.some((one) => one.record.id === record.id)) continue
    if (isLive && record.isOpen && !matched.has(record.id)) {
      const mergedInto = [...matches].find(([one]) => hasAbsorbed(one, record))?.[1].id ?? null
      const next = heldOpen({ ...record, isOpen: false, mergedInto }, record, present, nowMs)
      incidents.push(await withEvidence(pass, next, record))
    } else if (!isLive && overlaps(record, range)) {
      incidents.push({ record, logLineIds: await keptLogLines(reader, cluster, record) })
    }
  }
  const isAllEnded = [...records, ...incidents.map(({ record }) => record)].every(({ isOpen }) => !isOpen)
  return { incidents, analysis, read, isAllEnded }
}

/** Imported samples do not expire. */
async function samplesAt({ reader, cluster }: Pass, atMs: number): Promise<'raw' | 'rollups' | 'none'> {
  const metrics = Object.values(signals).map(({ metric }) => metric)
  const found = await reader.samples(cluster, { metrics, afterMs: atMs - chunkMs / 2, toMs: atMs + chunkMs / 2 })
  if (found.length === 0) return 'none'
  return found.some(({ samples }) => samples[0]?.bucket === undefined) ? 'raw' : 'rollups'
}

const hasAbsorbed = (sighting: Sighting, record: IncidentRecord) =>
  overlaps(sighting, record) &&
  mayContinue(sighting, record) &&
  !sighting.causes[0]?.detector.isChronic &&
  !isWorse(record.diagnosis, sighting)

/** Copies the metrics when an incident ends. An open one is copied now and then, in case the process stops. */
async function withEvidence(pass: Pass, record: IncidentRecord, before?: IncidentRecord): Promise<IncidentUpdate> {
  const { reader, cluster, nowMs } = pass
  const isComplete = record.capturedMs > record.fromMs + maxChartedMs
  const isEarlier = before === undefined || record.fromMs < before.fromMs
  const isDue = record.isOpen
    ? !isComplete && nowMs - record.capturedMs >= Math.max(30_000, lengthOf(record) / 10)
    : before?.isOpen || before?.toMs !== record.toMs
  if (record.isOpen && !isDue && !isEarlier) return { record }
  const logLineIds = await keptLogLines(reader, cluster, record)
  if (!isEarlier && !(isDue && hasRawSamples(record.fromMs, nowMs))) return { record, logLineIds }
  return { record: { ...record, capturedMs: nowMs }, logLineIds, metrics: await comparisonOf(pass, cluster, record) }
}
