import {
  type ClusterSnapshot,
  type Freshness,
  isClusterProblem,
  isUnfinishedList,
  type Outdated,
  type OutdatedResource,
} from '../../contract'
import { timeOf } from '../../core/time/instant'
import type { ClusterRow, LogSourceRow } from '../../store'
import { stateCoverage } from './coverage'
import { logSourceState } from './logSourceState'
import { type RecordedSnapshot, snapshotOf, stalenessMessage } from './recordedSnapshot'

/** A log can be silent for this long. */
const maxLogSilenceMs = 30_000

/**
 * The one answer to "until when is this known?" (ADR 0074). It reads nothing. Without `logSources`, the logs are
 * outdated only while no collector runs.
 */
export function freshnessOf(row: ClusterRow, nowMs: number, logSources: readonly LogSourceRow[] = []): Freshness {
  const snapshot = snapshotOf(row, nowMs)
  const state =
    snapshot !== null && stalenessMessage(row, snapshot, nowMs) === null ? snapshot.document.state : 'stopped'
  const keys = keysOf(row, snapshot, state)
  if (snapshot === null) return { ...(keys && { keys }) }

  const { document } = snapshot
  const ended: Outdated | undefined =
    state === 'stopped' || state === 'archived' ? { asOf: timeOf(snapshot.atMs), reason: reasons[state] } : undefined
  const resources = resourcesOf(document)
  const members = observedPart(document, 'members', ended)
  const metrics = observedPart(document, 'metrics', ended)
  const isCutOff = keys !== undefined && (members !== undefined || document.members.length === 0)
  const logs = document.readsLog && (logsOf(logSources, nowMs, isCutOff ? keys : undefined) ?? ended)
  return {
    ...(keys && { keys }),
    ...(document.writesStoppedAt && { kubernetes: { asOf: document.writesStoppedAt, reason: 'writes-stopped' } }),
    ...(resources.length > 0 && { resources }),
    ...(members && { members }),
    ...(metrics && { metrics }),
    ...(logs && { logs }),
  }
}

/** Whether the recording has caught up, or is an archive. Resources that are not read can still be missing. */
export function hasCaughtUp(row: ClusterRow, nowMs: number): boolean {
  const { keys, resources = [] } = freshnessOf(row, nowMs)
  if (keys !== undefined) return keys.reason === 'archived'
  const snapshot = snapshotOf(row, nowMs)
  const isLive = snapshot?.fresh === true && ['live', 'archived'].includes(snapshot.document.state)
  return isLive && resources.every(({ reason }) => reason !== 'behind')
}

const reasons = {
  live: 'behind',
  backfilling: 'behind',
  reconnecting: 'not-recording',
  stopped: 'not-recording',
  archived: 'archived',
} as const

function keysOf(row: ClusterRow, snapshot: RecordedSnapshot | null, state: keyof typeof reasons): Outdated | undefined {
  const reason = reasons[state]
  const confirmed = snapshot?.document.confirmed?.keys
  const behindSince = snapshot?.document.behindSince
  if (reason === 'behind' && behindSince === undefined && !confirmed?.isOverdue) return undefined
  // An import, an archive and the status document of an earlier release have no confirmation.
  const knownMs = confirmed ? Date.parse(confirmed.at) : (stateCoverage(row, snapshot).at(-1)?.toMs ?? null)
  if (knownMs === null) return undefined
  return { asOf: timeOf(Math.min(knownMs, behindSince === undefined ? knownMs : Date.parse(behindSince))), reason }
}

/** A resource that the cluster fails to serve, or that is not listed yet, counts even if it was never recorded, because its objects are missing. */
function resourcesOf({ outdatedResources = [], unreadable = [] }: ClusterSnapshot): OutdatedResource[] {
  const others = unreadable
    .filter((one) => isClusterProblem(one) || isUnfinishedList(one))
    .filter((one) => !outdatedResources.some(({ resource }) => resource === one.resource))
    .map(({ resource, since, reason: cause }) => ({ resource, cause, asOf: since, reason: 'unreadable' as const }))
  return [...outdatedResources, ...others]
}

function observedPart(document: ClusterSnapshot, part: 'members' | 'metrics', ended?: Outdated): Outdated | undefined {
  if (document.confirmed === undefined) return document.members.length > 0 ? ended : undefined
  const confirmed = document.confirmed[part]
  if (confirmed === undefined || (ended === undefined && !confirmed.isOverdue)) return undefined
  return { asOf: confirmed.at, reason: ended?.reason ?? 'not-observed' }
}

/** `cutOff` is set while nothing else arrives from the cluster. The silent stream of a Pod then proves nothing. */
function logsOf(sources: readonly LogSourceRow[], nowMs: number, cutOff: Outdated | undefined): Outdated | undefined {
  const followed = sources.filter((one) => logSourceState(one, nowMs) !== 'received')
  const running = followed.filter((one) => logSourceState(one, nowMs) !== 'stopped')
  const knownMs = ({ type, error, lastLineMs }: LogSourceRow): number[] => {
    if (error !== null) return lastLineMs === null ? [] : [lastLineMs]
    if (type !== 'pod' || cutOff === undefined) return []
    const heardMs = Math.max(lastLineMs ?? 0, Date.parse(cutOff.asOf))
    return nowMs - heardMs < maxLogSilenceMs ? [] : [heardMs]
  }
  // A source that has stopped while others are read belongs to a replaced Pod or an earlier configuration.
  const interruptedMs = running.flatMap(knownMs)
  const isAnyRead = running.some(({ error }) => error === null)
  const untilMs =
    interruptedMs.length > 0 || isAnyRead ? Math.min(...interruptedMs) : Math.max(...followed.map(lastHeardMs))
  return Number.isFinite(untilMs) ? { asOf: timeOf(untilMs), reason: 'not-observed' } : undefined
}

const lastHeardMs = ({ error, lastLineMs, updatedMs }: LogSourceRow) =>
  error === null ? updatedMs : (lastLineMs ?? Number.NEGATIVE_INFINITY)
