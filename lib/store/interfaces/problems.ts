import type { ProblemSymptom } from '../../contract'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { ClusterRef } from './identity'

/**
 * The incidents of Kubernetes objects (ADR 0036). They have keys, names, revisions and etcdscope's own words, but no
 * recorded text. That is read from the history, so that masking, purges and access limits apply to it.
 */

export interface StoredPoint {
  readonly revision: string
  readonly atMs: number
}

/** A change of an object, or a state that the object entered. */
export interface StoredStep extends StoredPoint {
  readonly key: string
  readonly kind: string
  readonly namespace: string | null
  readonly name: string
  /** Present for a state. It is empty unless the state is a cause, such as "is not ready". */
  readonly state?: string
}

export interface Blame {
  /** The chain from the root cause to the symptom. Empty unless the cause is proven. */
  readonly causes: readonly StoredStep[]
  /** The most likely first. */
  readonly suspects: readonly StoredStep[]
  /** Explaining the object at this point gives the words for these steps. */
  readonly point: StoredPoint
  /** Names the operation, or else the object, that is behind the symptom. Alerts with the same one share a message. */
  readonly problemId: string
  /** Episodes with the same group are one incident, unless they are far apart. */
  readonly group: string
}

/** An uninterrupted period in which one object had one symptom. */
export interface Episode
  extends Pick<ProblemSymptom, 'type' | 'key' | 'kind' | 'namespace' | 'name' | 'unavailable' | 'rolloutFailed'> {
  readonly epoch: number
  /** Set for a run, whose successors continue its episode. */
  readonly series?: string
  /** One word, such as PodsUnschedulable. */
  readonly reason: string
  /** The summary of a symptom that no diagnosis can repeat. It has only names and numbers. */
  readonly text?: string
  readonly fromMs: number
  /** Null while it lasts. */
  readonly toMs: number | null
  /** The revision at which it began. */
  readonly revision: string
  /** The last stored point at which the object is known to have had the symptom. */
  readonly point: StoredPoint
  /** Set if nothing was available at some time. */
  readonly isOutage?: true
  /** The share of a workload's desired replicas that was available. */
  readonly availableShare?: number
  /** Set if Kubernetes does not continue by itself, even if the cause is reverted. */
  readonly isBlocked?: true
  /** Set if it can have begun earlier. */
  readonly isStartUnseen?: true
  /** Set if `toMs` is only when it was last known, or when it stopped being looked at. */
  readonly isEndUnseen?: true
  /** Set if it ended because another failure of the object followed. */
  readonly isReplaced?: true
  readonly blame: Blame
  /** The change that ended it. Without `isProven`, it is only the last edit of an object that was involved. */
  readonly fix?: StoredStep & { readonly isProven: boolean; readonly isDeletion: boolean }
}

export interface ProblemRecord {
  readonly id: string
  /** Oldest first. There is at least one. */
  readonly episodes: readonly Episode[]
  /** The ID of the incident that this one turned out to be a part of. */
  readonly mergedInto: string | null
  /** The IDs of the incidents that were merged into this one. Their notes count as its own. */
  readonly absorbed?: readonly string[]
}

/** Returns when an incident or an episode began and ended. An open one ends at `nowMs`. */
export function spanOfEpisodes(episodes: readonly Episode[], nowMs = Number.POSITIVE_INFINITY): TimeSpan {
  return {
    fromMs: Math.min(...episodes.map(({ fromMs }) => fromMs)),
    toMs: Math.max(...episodes.map(({ fromMs, toMs }) => toMs ?? Math.max(fromMs, nowMs))),
  }
}

/** Denials and creations leave no state that could be examined, so they last until the last one. */
export const isStateless = ({ type, text }: Episode): boolean => text !== undefined && type !== 'controller'

/** A client counts as denied for this long after its requests, unless its permission is restored. */
export const denialWindowMs = 5 * 60_000

export const isOpenEpisode = ({ toMs }: Episode): boolean => toMs === null

export interface ProblemProgress {
  readonly version: number
  /** The time from `fromMs` to `throughMs` is analyzed or queued. */
  readonly fromMs: number
  readonly throughMs: number
  /** The periods that no recorder saw, and that are not analyzed yet. Oldest first. */
  readonly queued: readonly TimeSpan[]
  /** Set if the last search left out objects, because there were too many. */
  readonly isTruncated: boolean
  /** Set if the next search continues the last one. */
  readonly isUnfinished: boolean
}

export interface ProblemReader {
  /** The incidents that overlap the range or are open at its start, newest first. Merged ones are left out. */
  problems(cluster: ClusterRef, range: TimeSpan, limit: number): Promise<ProblemRecord[]>
  problem(cluster: ClusterRef, id: string): Promise<ProblemRecord | null>
  /** Null before the first search. */
  problemProgress(cluster: ClusterRef): Promise<ProblemProgress | null>
}

export interface ProblemWriter {
  /** Writes nothing and returns false if the stored version is not that of `progress`. A write increases it by 1. */
  saveProblems(cluster: ClusterRef, progress: ProblemProgress, records: readonly ProblemRecord[]): Promise<boolean>
}
