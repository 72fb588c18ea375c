import type { CauseKind } from '../../contract'
import type { Detector, Finder } from '../finding'
import { applyStall } from './applyStall'
import { authLoad } from './authLoad'
import { authRequired } from './authRequired'
import { certificateExpired } from './certificateExpired'
import { clockDrift } from './clockDrift'
import { compaction } from './compaction'
import { corruption } from './corruption'
import { cpuStarvation } from './cpuStarvation'
import { defragmentation } from './defragmentation'
import { diskFull } from './diskFull'
import { droppedConnections } from './droppedConnections'
import { expensiveReads } from './expensiveReads'
import { failedStart } from './failedStart'
import { fdExhaustion } from './fdExhaustion'
import { forcedCluster } from './forcedCluster'
import { largeValues } from './largeValues'
import { lateHeartbeats } from './lateHeartbeats'
import { lateVoter } from './lateVoter'
import { leaderPlacement } from './leaderPlacement'
import { leaseExpiry } from './leaseExpiry'
import { linkCut } from './linkCut'
import { lostTolerance } from './lostTolerance'
import { massDeletion } from './massDeletion'
import { memberCrash } from './memberCrash'
import { downAfterRestart, memberDown } from './memberDown'
import { memberIsolated } from './memberIsolated'
import { memberRejoin } from './memberRejoin'
import { memberStopped } from './memberStopped'
import { clusterMismatch, membershipChange } from './membership'
import { memoryGrowth } from './memoryGrowth'
import { neverFormed } from './neverFormed'
import { peerLatency } from './peerLatency'
import { quorumLost, quorumLostInCrashes } from './quorumLost'
import { quotaExceeded } from './quotaExceeded'
import { rejectedRequests } from './rejectedRequests'
import { restartLoop, unverifiedTurns } from './restartLoop'
import { restore } from './restore'
import { hungDisk, slowDisk } from './slowDisk'
import { slowScrapes } from './slowScrapes'
import { slowWatchers } from './slowWatchers'
import { snapshotTransfer } from './snapshotTransfer'
import { stall } from './stall'
import { storageFailure } from './storageFailure'
import { clientTls, peerTls, rejectedClients } from './tlsFailures'
import { trafficDrop } from './trafficDrop'
import { unreachable } from './unreachable'
import { unstartedLearner } from './unstartedLearner'
import { dataLoss } from './unusableData'
import { watcherLeak } from './watcherLeak'
import { withoutMetrics } from './withoutMetrics'
import { writeFlood } from './writeFlood'

/** The record of each cause. Findings with equal scores are ranked in this order. */
export const detectorOf: Readonly<Record<Exclude<CauseKind, 'unknown'>, Detector>> = {
  restore: restore,
  'apply-stall': applyStall,
  'auth-load': authLoad,
  'clock-drift': clockDrift,
  compaction: compaction,
  corruption: corruption,
  'data-loss': dataLoss,
  'never-formed': neverFormed,
  'certificate-expired': certificateExpired,
  'auth-required': authRequired,
  'cpu-starvation': cpuStarvation,
  defragmentation: defragmentation,
  'disk-full': diskFull,
  'expensive-reads': expensiveReads,
  'failed-start': failedStart,
  'fd-exhaustion': fdExhaustion,
  'large-values': largeValues,
  'lease-expiry': leaseExpiry,
  'link-cut': linkCut,
  'member-crash': memberCrash,
  'member-down': memberDown,
  'member-isolated': memberIsolated,
  'member-rejoin': memberRejoin,
  'member-stopped': memberStopped,
  'memory-growth': memoryGrowth,
  'peer-latency': peerLatency,
  'quorum-lost': quorumLost,
  'quota-exceeded': quotaExceeded,
  'restart-loop': restartLoop,
  'slow-disk': slowDisk,
  'slow-watchers': slowWatchers,
  'snapshot-transfer': snapshotTransfer,
  'peer-tls': peerTls,
  'client-tls': clientTls,
  'watcher-leak': watcherLeak,
  'write-flood': writeFlood,
  'leader-placement': leaderPlacement,
  'membership-change': membershipChange,
  'cluster-mismatch': clusterMismatch,
  'rejected-requests': rejectedRequests,
  'dropped-connections': droppedConnections,
  'traffic-drop': trafficDrop,
  'storage-failure': storageFailure,
  stall,
  unreachable,
  'mass-deletion': massDeletion,
}

/** The others find a cause of `detectorOf` by other evidence. */
export const detectors: readonly Finder[] = [
  ...Object.values(detectorOf),
  downAfterRestart,
  unverifiedTurns,
  rejectedClients,
  hungDisk,
  forcedCluster,
  lateVoter,
  lostTolerance,
  unstartedLearner,
  slowScrapes,
  lateHeartbeats,
  quorumLostInCrashes,
  ...withoutMetrics,
]
