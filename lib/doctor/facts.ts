import type { Cluster, DistributionId, EtcdLoad, UnreadableResource } from '../contract'
import type { JsonObject } from '../core/json/jsonObject'
import type { ContextTarget } from '../format/clusterCommands'
import type { Settings, StartSettings } from './settings'

/** What the checks know about a cluster. A survey, the history and saved files each supply a part of it. */

/** A fact that is absent or undefined is unknown. */
type IfKnown<T> = { readonly [Name in keyof T]?: T[Name] | undefined }

export interface Latency {
  readonly p99Seconds: number
  /** The worst p99 of any ten minutes. Only the history knows it. */
  readonly peakSeconds?: number
  /** Completes a sentence, such as "since it started". */
  readonly period: string
}

/** A percentile of fewer observations is decided by one or two of them. */
export const minObservations = 200

export type MemberFacts = {
  /** A member that has not started has no name, so this is its ID. */
  readonly name: string
  readonly clientUrls: readonly string[]
  readonly peerUrls: readonly string[]
} & IfKnown<
  StartSettings & {
    /** The settings in its saved configuration, which can have changed since its start. */
    savedSettings: Settings
    /** The keys of its configuration file whose values have the wrong type. `expected` completes "must be". */
    mistypedKeys: readonly { readonly key: string; readonly expected: string }[]
    /** The error with which it rejected its settings at its last logged start. */
    startError: string
    id: string
    /** The URLs at which the survey reached it. */
    respondedAt: readonly string[]
    isLeader: boolean
    isLearner: boolean
    isUnstarted: boolean
    isHealthy: boolean
    /** Whether the recovery plan relies on its data. Unknown while nothing casts doubt on it. */
    hasTrustedData: boolean
    /** Completes a sentence about the member, such as "has no leader". */
    problem: string
    version: string
    /** The minor version at which this member says that the cluster works. */
    clusterVersion: string
    startedMs: number
    /** The member list according to this member. */
    listed: readonly { readonly id: string; readonly name: string }[]
    dbSizeBytes: number
    dbSizeInUseBytes: number
    /** Negative if the quota is disabled. */
    quotaBytes: number
    /** How many fsyncs its histogram has, even if they are too few for `fsync`. */
    fsyncCount: number
    fsync: Latency
    commit: Latency
    /** The median to the most distant peer. */
    roundTripSeconds: number
    /** Whether a read without a certificate and a password succeeds. */
    allowsAnonymous: boolean
  }
>

export type Facts = {
  readonly nowMs: number
  readonly origin: 'etcd' | 'apiserver' | 'files'
  readonly members: readonly MemberFacts[]
  /** Sentences about faults that belong to no single member. */
  readonly problems: readonly string[]
  /** What could not be read. */
  readonly notes: readonly string[]
} & IfKnown<{
  /** Whether `members` has every member. */
  isComplete: boolean
  isKubernetes: boolean
  distribution: DistributionId
  commandTarget: ContextTarget
  /** Whether the cluster uses its distribution's design with two voters and fencing. */
  isFenced: boolean
  /** Whether a member responds but is slow or behind. */
  isDegraded: boolean
  /** Whether the survey had a connection to an API server. */
  hasKubeconfig: boolean
  alarms: readonly Cluster['alarms'][number]['type'][]
  /** True if the etcd user may not read the alarms. Absent without a direct connection. */
  areAlarmsDenied: boolean
  /** The incidents about etcd that are open. Only the history has them. */
  incidents: readonly {
    readonly id: string
    readonly title: string
    readonly isCritical: boolean
    readonly nextStep: string
  }[]
  /** Endpoints at which another cluster responds. */
  foreign: readonly string[]
  /** The IDs of members that the leader fails to reach, and that no source describes. */
  unreachable: readonly string[]
  /** The database according to the API server. */
  storage: {
    readonly dbSizeBytes: number
    readonly quotaBytes: number | null
    readonly quotaAssumed: boolean
    readonly quotaGuessed?: boolean | undefined
  }
  /** `idleSinceMs` is the time since which no compaction has run. */
  compaction: { readonly revision: number; readonly compactRevision: number; readonly idleSinceMs: number | undefined }
  /** Calls of the Snapshot API. `lastMs` is known only from the history. */
  snapshots: { readonly sinceMs: number; readonly wasServed: boolean; readonly lastMs?: number | undefined }
  /** What `check-backup` reported. `outdatedSinceMs` is null if the backup lacks no change. */
  goodBackup: { readonly file: string; readonly outdatedSinceMs: number | null }
  badBackup: string
  certificates: readonly { readonly name: string; readonly expiryMs: number }[]
  /** The TLS ports whose certificates could not be read. */
  unreadCertificates: readonly string[]
  secrets: { readonly arePlain: boolean; readonly evidence: string }
  load: EtcdLoad
  /** The Kubernetes resources that cannot be listed or watched. */
  unreadable: readonly Omit<UnreadableResource, 'since'>[]
}>

/** Reads any one object of a Kubernetes resource. The result is undefined if there is none, or if it cannot be read. */
export type ReadObject = (resource: {
  readonly group: string
  readonly plural: string
}) => Promise<JsonObject | undefined>

export const withoutUnknown = <T extends object>(facts: T) =>
  Object.fromEntries(Object.entries(facts).filter(([, value]) => value !== undefined)) as T

/** The survey is newer, so it takes precedence. The history adds what has happened over time. */
export function withHistory(survey: Facts, history: Facts): Facts {
  const members = survey.members.map((now) => {
    const past = history.members.find(({ id, name }) => (id && now.id ? id === now.id : name === now.name))
    if (past === undefined) return now
    // The line that an earlier process logged at its start says nothing about this one.
    const isSameProcess = Math.abs((now.startedMs ?? 0) - (past.startedMs ?? 0)) < 2_000 || !now.startedMs
    return {
      ...past,
      ...withoutUnknown(now),
      problem: now.isHealthy === undefined ? past.problem : now.problem,
      settings: { ...(isSameProcess && past.settings), ...now.settings },
      fsync: past.fsync ?? now.fsync,
      commit: past.commit ?? now.commit,
    }
  })
  const [now, past] = [survey.compaction, history.compaction]
  const idleTimes = [now?.idleSinceMs, past?.idleSinceMs].filter((ms) => ms !== undefined)
  const isStillIdle = now !== undefined && now.compactRevision === past?.compactRevision && idleTimes.length > 0
  const hasSurveyedMembers = members.some(({ id }) => id !== undefined) || history.members.length === 0
  return {
    ...history,
    ...withoutUnknown(survey),
    members: hasSurveyedMembers ? members : history.members,
    isComplete: hasSurveyedMembers ? survey.isComplete : history.isComplete,
    // The history has more signs of a distribution, unless its scope leaves out the Nodes.
    distribution: history.distribution === 'plain' ? survey.distribution : history.distribution,
    problems: [...new Set([...survey.problems, ...history.problems])],
    // A survey that cannot read the alarms finds none, which must not hide a recorded one.
    alarms: [...(survey.alarms ?? []), ...(history.alarms ?? [])],
    areAlarmsDenied: survey.areAlarmsDenied ?? history.areAlarmsDenied,
    compaction: isStillIdle ? { ...now, idleSinceMs: Math.min(...idleTimes) } : (now ?? past),
    snapshots: longerObserved(survey.snapshots, history.snapshots),
  }
}

/** Only the history knows when a snapshot was served, but the members may have run for longer than it. */
function longerObserved(survey: Facts['snapshots'], history: Facts['snapshots']): Facts['snapshots'] {
  if (survey === undefined || history === undefined) return survey ?? history
  return history.wasServed || history.sinceMs < survey.sinceMs ? history : survey
}

/** Turns the `endpoint` label of a certificate into the subject of a sentence. */
export const certificateName = (endpoint: string) =>
  /^(CA|client certificate) /.test(endpoint) ? `The ${endpoint}` : `The certificate of ${endpoint}`
