import type { Cluster } from '../../contract'
import { timeOf } from '../../core/time/instant'
import type { ClusterRow } from '../../store/store'
import { stateCoverage } from '../common/coverage'
import type { RecordedSnapshot } from '../common/recordedSnapshot'

/** A shorter backlog is shown only as the lag. */
const maxCurrentLagMs = 30_000

/** Decides whether the recorded keys still describe the present. Every screen uses this one answer. */
export function freshnessOf(
  row: ClusterRow,
  snapshot: RecordedSnapshot | null,
  state: Cluster['state'],
): Pick<Cluster, 'asOf' | 'writesStopped'> {
  const { lagMs = null, writesStoppedAt } = snapshot?.document ?? {}
  if (state === 'live' && writesStoppedAt !== undefined) return { asOf: writesStoppedAt, writesStopped: true }
  const isRecording = state === 'live' || state === 'backfilling'
  if (isRecording && (lagMs ?? 0) < maxCurrentLagMs) return {}
  const coveredMs = stateCoverage(row, snapshot).at(-1)?.toMs ?? null
  if (coveredMs === null) return {}
  const behindMs = isRecording && snapshot !== null ? snapshot.atMs - (lagMs ?? 0) : coveredMs
  return { asOf: timeOf(Math.min(coveredMs, behindMs)) }
}
