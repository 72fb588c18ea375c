import type { Explanation, ProblemSymptom } from '../../contract'
import type { ExplainPoint } from '../../explain/objectHistory'
import type { StoredPoint } from '../../store/interfaces/problems'
import type { ClusterRow } from '../../store/store'
import type { Scope } from '../common/scope'
import { explainAt } from '../explain/explainAt'
import type { ChangeTails } from './changeTails'

/** Problems are found in two phases. Cheap reads list suspect objects (candidates), which are then examined. */

export interface Look {
  readonly scope: Scope
  readonly cluster: ClusterRow
  readonly point: ExplainPoint
}

export const storedPoint = ({ revision, atMs }: ExplainPoint): StoredPoint => ({ revision: String(revision), atMs })

export interface Search extends Look {
  readonly tails: ChangeTails
}

export interface SymptomFinding extends Pick<Explanation, 'causes' | 'evidence' | 'suspects'> {
  readonly symptom: ProblemSymptom
  readonly reason: string
  /** The revision at which the symptom began. */
  readonly revision: bigint
  /** Where the object had the symptom. */
  readonly point: ExplainPoint
  /** Set if a diagnosis at the point gives the summary. Any other summary has only names and numbers. */
  readonly isDiagnosed?: true
  /** The series of a run. */
  readonly series?: string
  /** Set if the symptom follows from Pods that are only starting. */
  readonly waitsForPods?: true
  /** The share of a workload's desired replicas that is available. */
  readonly availableShare?: number
}

export interface ProblemCandidate {
  readonly id: string
  /** Identifies the candidate's state, such as its revision. If it changes, the cached `examine` result is renewed. */
  readonly marker: string
  /** Resolves to null if the candidate has no problem. */
  examine(): Promise<SymptomFinding | null>
}

/** Returns the most recent candidates first. */
export type CandidateSource = (search: Search) => Promise<ProblemCandidate[]>

/** Maps the reason of a symptom to its problem type, for objects other than workloads. */
const typesByReason: Readonly<Record<string, ProblemSymptom['type']>> = {
  NoEndpoints: 'service',
  WebhookUnavailable: 'webhook',
  DrainBlocked: 'drain',
  ReleaseAbandoned: 'release',
  RunawayReplicaSets: 'runaway',
}

/** A symptom's summary is shown without its object's page, so it must name the namespace. */
export const withNamespace = (summary: string, namespace: string | null): string =>
  namespace === null || summary.includes(`${namespace}/`) ? summary : `${summary} (namespace ${namespace})`

/** Builds a candidate for an object. `otherType` is the problem type for reasons that `typesByReason` lacks. */
export function objectCandidate(
  { scope, cluster, point }: Search,
  keyBytes: Uint8Array,
  marker: string,
  otherType?: ProblemSymptom['type'],
): ProblemCandidate {
  const key = Buffer.from(keyBytes).toString()
  return {
    id: key,
    marker,
    async examine() {
      const { state, symptom, kind, namespace, name, causes, evidence, suspects } = await explainAt(
        // The result is cached for other requests.
        { ...scope, caveats: undefined },
        cluster,
        point,
        key,
      )
      if (state !== 'problem' || symptom === null) return null
      const type = typesByReason[symptom.reason] ?? otherType
      const { since, reason } = symptom
      const summary = withNamespace(symptom.summary, namespace)
      if (type === undefined) return null
      const found = { reason, revision: BigInt(symptom.revision), point, causes, evidence, suspects }
      return { symptom: { type, key, kind, namespace, name, summary, since }, isDiagnosed: true, ...found }
    },
  }
}
