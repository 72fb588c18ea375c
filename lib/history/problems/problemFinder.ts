import type { ProblemSymptom } from '../../contract'
import { AppError } from '../../core/errors'
import { hourMs } from '../../core/time/lengths'
import { listedBy } from '../../explain/objectHistory'
import type { ClusterRow } from '../../store/store'
import { historyFor } from '../common/historyFor'
import type { Scope } from '../common/scope'
import { type CandidateSource, type Look, type ProblemCandidate, type SymptomFinding, storedPoint } from './candidate'
import { ChangeTails } from './changeTails'
import { clientCandidates } from './clientCandidates'
import { controllerCandidates } from './controllerCandidates'
import { hasSymptom } from './hasSymptom'
import {
  drainCandidates,
  nodeCandidates,
  releaseCandidates,
  serviceCandidates,
  workloadCandidates,
} from './objectCandidates'
import { followsStart, startingKeys, waitsForPods } from './ordinaryWork'
import { runawayCandidates } from './runawayCandidates'
import {
  autoscalerCandidates,
  deletionCandidates,
  portCandidates,
  routeCandidates,
  volumeCandidates,
} from './screenedCandidates'

const sources: readonly CandidateSource[] = [
  serviceCandidates,
  drainCandidates,
  releaseCandidates,
  workloadCandidates,
  runawayCandidates,
  clientCandidates,
  routeCandidates,
  portCandidates,
  autoscalerCandidates,
  volumeCandidates,
  deletionCandidates,
  nodeCandidates,
  controllerCandidates,
]

const maxCandidatesPerSource = 200
/** Concurrent examinations share round trips to the store, but each holds its objects in memory. */
const examinedAtOnce = 4
/** A limited search also ends once it has read this many objects (mostly Nodes) to build lists. */
const maxListedReads = 2_500
/** A new result is rechecked after this time, because Events and audit data arrive late. The interval then doubles. */
const firstRecheckMs = 15_000
const maxRecheckMs = 120_000

/** The marker of these types changes with their health. */
const tracked: readonly ProblemSymptom['type'][] = ['workload', 'node', 'service']
/** Other symptoms can end through any object, so each search checks this many of them without their causes. */
const maxProbes = 20

interface Examined {
  readonly marker: string
  readonly finding: SymptomFinding | null
  readonly atMs: number
  readonly recheckMs: number
}

export interface FoundSymptoms {
  readonly findings: readonly SymptomFinding[]
  /** True if a source had too many candidates. */
  readonly isTruncated: boolean
  /** True if the search reached its limit before it had examined every new candidate. */
  readonly isUnfinished: boolean
}

/** Finds a cluster's symptoms. Results are cached, so successive searches must move forward within one epoch. */
export class ProblemFinder {
  readonly #tails: ChangeTails
  #examined = new Map<string, Examined>()

  constructor(reader: Scope['reader'], cluster: ClusterRow) {
    this.#tails = new ChangeTails(reader, cluster)
  }

  /** `isUnchanged` says that no write since the last search can have ended a symptom. */
  async find(look: Look, maxExamined = Number.POSITIVE_INFINITY, isUnchanged = false): Promise<FoundSymptoms> {
    const { atMs } = look.point
    const search = { ...look, tails: this.#tails }
    const lists = await Promise.all(sources.map((source) => source(search)))
    const candidates = lists.flatMap((list) => list.slice(0, maxCandidatesPerSource))
    const starting = candidates.length === 0 ? new Set<string>() : await startingKeys(search)
    const examined = new Map<string, Examined>()
    const due: { candidate: ProblemCandidate; dueMs: number; recheckMs: number }[] = []
    let probes = 0
    const isOutdated = async (finding: SymptomFinding | null) => {
      if (
        finding?.waitsForPods &&
        !['workload', 'node'].includes(finding.symptom.type) &&
        !followsStart(finding, starting)
      )
        return true
      if (isUnchanged || !finding?.isDiagnosed || tracked.includes(finding.symptom.type) || ++probes > maxProbes)
        return false
      const history = historyFor(look.scope, look.cluster, look.point, finding.symptom.key ?? '')
      return !(await hasSymptom(history, { ...finding.symptom, ...finding, point: storedPoint(finding.point) }))
    }
    for (const candidate of candidates) {
      const last = this.#examined.get(candidate.id)
      if (last !== undefined) examined.set(candidate.id, last)
      if (last?.marker !== candidate.marker || (await isOutdated(last.finding)))
        due.push({ candidate, dueMs: last?.atMs ?? 0, recheckMs: firstRecheckMs })
      else if (atMs >= last.atMs + last.recheckMs) {
        due.push({
          candidate,
          dueMs: last.atMs + last.recheckMs,
          recheckMs: Math.min(maxRecheckMs, 2 * last.recheckMs),
        })
      }
    }
    const queue = due.sort((a, b) => a.dueMs - b.dueMs).slice(0, maxExamined)
    const maxReads = Number.isFinite(maxExamined) ? listedBy(look.scope).reads + maxListedReads : maxExamined
    while (queue.length > 0 && listedBy(look.scope).reads < maxReads) {
      await Promise.all(
        queue.splice(0, examinedAtOnce).map(async ({ candidate, recheckMs }) => {
          const found = await candidate.examine().catch(nullIfNotRecorded)
          const finding =
            found && (await waitsForPods(look, found, starting)) ? { ...found, waitsForPods: true as const } : found
          const kept = finding && withStablePoint(finding, examined.get(candidate.id)?.finding)
          examined.set(candidate.id, { marker: candidate.marker, finding: kept, atMs, recheckMs })
        }),
      )
      // The alert rules share this thread, and its reads do not yield.
      if (queue.length > 0) await new Promise(setImmediate)
    }
    this.#examined = examined
    return {
      findings: candidates.flatMap(({ id }) => examined.get(id)?.finding ?? []),
      isTruncated: lists.some(({ length }) => length > maxCandidatesPerSource),
      isUnfinished: candidates.some(({ id }) => !examined.has(id)),
    }
  }
}

/** A new point rewrites the incident, and costs each of its readers a diagnosis. An old one could expire. */
function withStablePoint(finding: SymptomFinding, last: SymptomFinding | null | undefined): SymptomFinding {
  const gist = ({ symptom, revision, causes, suspects }: SymptomFinding) =>
    [symptom.summary, revision, ...[...causes, ...suspects].map((step) => step.revision)].join()
  const isSame = last?.isDiagnosed && gist(last) === gist(finding) && finding.point.atMs - last.point.atMs < hourMs
  return isSame ? { ...finding, point: last.point } : finding
}

/** One object whose history was pruned must not hide the problems of the others. */
function nullIfNotRecorded(error: unknown): null {
  if (error instanceof AppError && (error.code === 'NOT_FOUND' || error.code === 'NOT_COVERED')) return null
  throw error
}
