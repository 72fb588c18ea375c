import {
  applicationFailovers,
  applicationLeaderChanges,
  applicationNoPrimarySeconds,
  applicationUnconvergedSeconds,
  unplannedApplicationLeaderChanges,
} from './applicationStates'
import { auditSilentSeconds } from './auditSilence'
import { requestsOf } from './auditStates'
import { etcdAccessWidened } from './authState'
import { backupAgeHours, backupCheckFailed, backupDataAgeHours } from './backupState'
import { outsideWrites, rbacWidened } from './changeStates'
import { controllerStoppedSeconds } from './controllerState'
import { deletionHangsSeconds } from './deletionState'
import { handEditsInEffect } from './driftState'
import { gapRevisions, writerShare } from './historyStates'
import { incidentSeverity } from './incidentState'
import { leaderChanges, unplannedLeaderChanges } from './leaderStates'
import { managerConflictState } from './managerConflictState'
import { problemSeconds } from './problemStates'
import { quotaHoursLeft } from './quotaState'
import {
  alarm,
  appliedLag,
  certificateDaysLeft,
  clusterIdMismatch,
  failuresTolerated,
  hashDivergence,
  membersDown,
  quorumLost,
  recordingLag,
  sourceReachable,
  votingMembers,
} from './sampledStates'
import { secretAgeDays } from './secretState'
import { sizeLimitReached } from './sizeLimitState'
import type { StateTable } from './state'
import { kubernetesSilentSeconds, membersUnobserved, resourceUnreadable } from './statusStates'
import { nodeNotReady, rolloutFailed, workloadUnconvergedSeconds } from './workloadStates'

export const stateTable: StateTable = {
  'leader-changes': leaderChanges,
  'unplanned-leader-changes': unplannedLeaderChanges,
  'recent-leader-changes': unplannedLeaderChanges,
  'application-leader-changes': applicationLeaderChanges,
  'unplanned-application-leader-changes': unplannedApplicationLeaderChanges,
  'application-failovers': applicationFailovers,
  'application-no-primary-seconds': applicationNoPrimarySeconds,
  'application-unconverged-seconds': applicationUnconvergedSeconds,
  'incident-severity': incidentSeverity,
  'voting-members': votingMembers,
  'members-down': membersDown,
  'quorum-lost': quorumLost,
  'cluster-id-mismatch': clusterIdMismatch,
  'backup-age-hours': backupAgeHours,
  'backup-data-age-hours': backupDataAgeHours,
  'backup-check-failed': backupCheckFailed,
  'size-limit-reached': sizeLimitReached,
  'failures-tolerated': failuresTolerated,
  'applied-lag': appliedLag,
  alarm,
  'hash-divergence': hashDivergence,
  'quota-hours-left': quotaHoursLeft,
  'certificate-days-left': certificateDaysLeft,
  'writer-share': writerShare,
  'recording-lag-seconds': recordingLag,
  'gap-revisions': gapRevisions,
  'members-unobserved': membersUnobserved,
  'resource-unreadable': resourceUnreadable,
  'kubernetes-silent-seconds': kubernetesSilentSeconds,
  'controller-stopped-seconds': controllerStoppedSeconds,
  'audit-silent-seconds': auditSilentSeconds,
  'source-reachable': sourceReachable,
  'workload-unconverged-seconds': workloadUnconvergedSeconds,
  'rollout-failed': rolloutFailed,
  'deletion-hangs-seconds': deletionHangsSeconds,
  'writers-fight': managerConflictState,
  'hand-edits-in-effect': handEditsInEffect,
  'node-not-ready': nodeNotReady,
  'problem-service-seconds': problemSeconds('service'),
  'problem-webhook-seconds': problemSeconds('webhook'),
  'problem-drain-seconds': problemSeconds('drain'),
  'problem-release-seconds': problemSeconds('release'),
  'problem-runaway-seconds': problemSeconds('runaway'),
  'problem-route-seconds': problemSeconds('route'),
  'problem-autoscaler-seconds': problemSeconds('autoscaler'),
  'problem-volume-seconds': problemSeconds('volume'),
  'problem-client-seconds': problemSeconds('client'),
  'secret-age-days': secretAgeDays,
  'outside-writes': outsideWrites,
  'rbac-widened': rbacWidened,
  'etcd-access-widened': etcdAccessWidened,
  'requests-refused': requestsOf('refused'),
  'sessions-opened': requestsOf('session'),
  'secrets-read': requestsOf('secret'),
}
