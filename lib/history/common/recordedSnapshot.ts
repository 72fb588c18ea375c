import { clusterSnapshot } from '../../contract'
import { awaitingCollector } from '../../format/overviewSummary'
import { type RecordedSnapshot, snapshotOf } from '../../members/statusDocument'
import type { ClusterRow } from '../../store/store'

export { overloadedStaleAfterMs, type RecordedSnapshot, snapshotOf } from '../../members/statusDocument'

/** Explains why there is no fresh snapshot. Returns null if there is one. */
export function stalenessMessage(row: ClusterRow, snapshot: RecordedSnapshot | null, nowMs: number): string | null {
  if (row.storageError !== undefined) return row.storageError
  if (row.renamedFrom) {
    return `The cluster was renamed. Change "${row.renamedFrom}" to "${row.name}" in the configuration to resume recording.`
  }
  if (snapshot?.fresh) return null
  if (snapshot) {
    const seconds = Math.round((nowMs - snapshot.atMs) / 1000)
    return `No collector has reported for ${ageOf(seconds)}. Showing the last recorded state.`
  }
  if (!row.snapshot) return awaitingCollector
  const where = clusterSnapshot.safeParse(row.snapshot.document).error?.issues[0]?.path.join('.') ?? ''
  return `The collector's state cannot be read (at ${where}). Run the same version of etcdscope for the collector and the web server.`
}

function ageOf(seconds: number): string {
  if (seconds < 120) return `${seconds} s`
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`
  return seconds < 172_800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86_400)} days`
}

/** Whether a cluster was imported or archived, so that it has no present. */
export const isArchived = (row: ClusterRow, nowMs: number): boolean =>
  row.archivedMs != null || snapshotOf(row, nowMs)?.document.state === 'archived'
