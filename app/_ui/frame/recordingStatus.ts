import { formatLag, plural } from '@/app/_client/format'
import { serverNowMs } from '@/app/_client/serverClock'
import type { Cluster } from '@/lib/contract'
import { noDataSince } from '@/lib/format/clusterHealth'
import { backfillProgress, formatBacklog, remainingLists } from '@/lib/format/clusterStatus'
import { awaitingCollector } from '@/lib/format/overviewSummary'
import type { StatusTone } from '../StatusMark'

/** The recording status in two short lines, for the bottom of the sidebar. */
export interface RecordingStatus {
  readonly tone: StatusTone
  readonly title: string
  readonly detail: string
}

const toneOf = {
  live: 'ok',
  backfilling: 'progress',
  reconnecting: 'warn',
  stopped: 'critical',
  archived: 'unknown',
} as const
const titleOf = {
  live: 'Recording',
  backfilling: 'Backfilling',
  reconnecting: 'Reconnecting…',
  stopped: 'Not recording',
  archived: 'Archived',
} as const

function statusOfCluster(cluster: Cluster): RecordingStatus {
  const { state, lagMs, backfill, storedRevision, error } = cluster
  if (error === awaitingCollector) return { tone: 'unknown', title: 'Connecting…', detail: error }
  if (state === 'archived') {
    return { tone: toneOf[state], title: titleOf[state], detail: `up to revision ${storedRevision ?? 0}` }
  }
  const lag = lagMs === null ? 'Lag unknown' : `Lag ${formatLag(lagMs)}`
  const remaining = state === 'live' || state === 'backfilling' ? remainingLists(cluster) : null
  const behind = remaining ?? (state === 'backfilling' ? backfillProgress(cluster) : null) ?? lag
  return {
    tone: formatBacklog(cluster) === null && remaining === null ? toneOf[state] : 'progress',
    title: backfill?.heldBack ? 'Throttled' : titleOf[state],
    detail: state === 'live' || state === 'backfilling' ? behind : (noDataSince(cluster, serverNowMs()) ?? error ?? ''),
  }
}

export function recordingStatus(clusters: readonly Cluster[], chosen: string | null): RecordingStatus {
  const one = clusters.find((cluster) => cluster.name === chosen) ?? (clusters.length === 1 ? clusters[0] : undefined)
  if (one !== undefined) return statusOfCluster(one)
  const watched = clusters.filter((cluster) => cluster.state !== 'archived')
  const recording = watched.filter((cluster) => cluster.state === 'live' || cluster.state === 'backfilling')
  const notRecording = watched.filter((cluster) => !recording.includes(cluster))
  if (notRecording.length === 0) {
    const lag = Math.max(0, ...watched.map((cluster) => cluster.lagMs ?? 0))
    return {
      tone: 'ok',
      title: `Recording ${plural(watched.length, 'cluster')}`,
      detail: `Lag ${formatLag(lag)}`,
    }
  }
  return {
    tone: 'warn',
    title: `Recording ${recording.length} of ${watched.length}`,
    detail: `${notRecording.map((cluster) => cluster.name).join(', ')} not recorded`,
  }
}
