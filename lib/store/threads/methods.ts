import type { AccessStore } from '../interfaces/access'
import type { AuditStore } from '../interfaces/audit'
import type { ClusterRef } from '../interfaces/identity'
import type { OperatorWriter } from '../interfaces/operator'
import { metadataReads } from '../metadata/metadataReader'
import type { AsyncReader } from '../store'
import type { StoreName } from './messages'
import type { ThreadWriter } from './threadWriter'

/** Lists the store methods that run in other threads. Each list is a route, which selects the thread (ADR 0033). */

type Method<Store> = Exclude<keyof Store, 'close'> & string
/** A cluster's thread is selected by the first argument, so that argument must name the cluster. */
export type ClusterArgument = ClusterRef | { readonly cluster: ClusterRef }
type ClusterMethod<Store> = {
  [Name in Method<Store>]: Store[Name] extends (first: infer First, ...rest: never[]) => unknown
    ? First extends ClusterArgument
      ? Name
      : never
    : never
}[Method<Store>]

interface Routes<Store> {
  /** Blocking SQL. The main process runs it in the thread pool, and the collector in its `general` thread. */
  readonly general?: readonly Method<Store>[]
  /** Prisma's calls do not block each other, so they share one thread. */
  readonly prisma?: readonly Method<Store>[]
  /** A cluster always uses the same thread, because the writer caches its keys and values. */
  readonly cluster?: readonly ClusterMethod<Store>[]
  /** Short calls that get their own thread, so that a long history transaction cannot delay them. */
  readonly status?: readonly Method<Store>[]
  /** Lease calls get their own thread. With many clusters, leases would expire while queued behind metric samples. */
  readonly lease?: readonly Method<Store>[]
}

export type ThreadRoute = keyof Routes<unknown>
export interface MethodTable<Store> {
  readonly store: StoreName
  readonly routes: Routes<Store>
}

type Unlisted<Store, Listed extends Routes<Store>> = Exclude<
  Method<Store>,
  NonNullable<Listed[ThreadRoute & keyof Listed]>[number]
>
/** Causes a compile error that names the store methods missing from the table. */
type Complete<Missing> = [Missing] extends [never] ? unknown : { readonly missingMethods: Missing }

export const methodTable =
  <Store>(store: StoreName) =>
  <const Listed extends Routes<Store>>(routes: Listed & Complete<Unlisted<Store, Listed>>): MethodTable<Store> => ({
    store,
    routes,
  })

// biome-ignore format: One name per line would make the table hard to scan.
export const readerMethods = methodTable<AsyncReader>('reader')({
  prisma: metadataReads,
  general: [
    'sizeBytes', 'usage', 'clusters', 'cluster', 'leaderChanges', 'revisionAt', 'timeOf', 'unobserved', 'chainHead', 'changes',
    'keysAt', 'findKeys', 'namedKeys', 'growth', 'treeAt', 'valueAt', 'differences', 'valueWritten', 'history',
    'activity', 'topWriters', 'resourcesOf', 'storedNames', 'storedValues', 'horizons', 'prunedRanges', 'retentionCost', 'storedSizes',
    'uiPolicy', 'retentionState', 'metricNames', 'series', 'samples', 'alerts', 'alert', 'alertCounts', 'alertHistory',
    'alertTransitionsAfter', 'earlierTexts', 'alertEngine', 'auditSpan', 'authorsOf', 'notableRequests', 'clientLoads', 'verifyAudit',
    'lastAuditMs', 'auditCoverage', 'auditPeriods', 'commitMark', 'authorNames', 'countChanges', 'purgeCount',
    'logEntries', 'logCounts', 'logSources', 'outboxCounts', 'notifiedOf', 'messagesAbout', 'notifyState', 'derivedThrough',
    'notifyGroups', 'memberStates', 'incidents', 'incident', 'incidentNotes', 'analysisResults', 'analysisProgress',
    'isRebuilding', 'trackedAt', 'trackedStep', 'findTracked', 'workloadSteps', 'troubledLanes', 'rolloutsWithin',
    'trackedPage', 'provisionalPage', 'workloadDeltas', 'deadlineLanes', 'terminatingPods', 'usedSpace', 'latestRollouts',
    'sealOf', 'sealKeyIds', 'lastSealKey', 'sealingSinceMs', 'firstFingerprintKey', 'trackedVersions', 'topicCounters', 'changeKinds', 'failedRuns', 'lastSuccessMs',
    'rollouts', 'ownedBy', 'lastVersions', 'podSteps', 'keyNames', 'apiResources', 'changeCounters', 'writeError', 'verify',
    'authChanges', 'authState', 'problems', 'problem', 'problemProgress',
  ],
})

/** Omits `objectsAt`, because the iterator that it returns cannot be sent to another thread. */
export type RemoteWriter = Omit<ThreadWriter, 'objectsAt'>

// biome-ignore format: One name per line would make the table hard to scan.
export const writerMethods = methodTable<RemoteWriter>('writer')({
  lease: [
    'renew', 'heartbeatCollector',
  ],
  status: [
    'cursor', 'observeMembers', 'recordLeaderChange', 'newestLeader', 'writeSamples', 'writeStatusDocument',
    'snapshotDocument', 'ruleDocuments', 'roleAcceptedMs',
  ],
  cluster: [
    'acquire', 'release', 'setEpochClusterId', 'openEpoch', 'changeScope', 'append', 'appendResync', 'finishResync', 'liveKeys',
    'keysAround', 'lastChanged', 'newest', 'resourceCursors', 'saveResourceCursors', 'saveApiResources', 'retain', 'nextRemoval',
    'retentionState', 'takeCensus',
    'writeRetentionState', 'keepRawSamples', 'importSamples', 'importMemberStates', 'finishMetricImport',
    'firstSampleMs', 'derivation', 'derivationResumeState', 'objectChanges', 'writeDerived', 'rewindDerived',
    'checkpointPage', 'addProvisional', 'beginFirstRead', 'renewSeals', 'noteDefaults', 'authState', 'recordAuth',
    'unreadGaps', 'fillGap', 'markGapsRead', 'cursors', 'continueEpoch',
  ],
  general: [
    'ensureCluster', 'applyClusterList', 'eraseDeletedClusters', 'noteFingerprintKey', 'noteLostFingerprintKey', 'noteSealKey', 'sweepValues', 'uiPolicies',
    'setUndecidedClasses', 'maintainSamples', 'usage', 'underived', 'removableBytes',
  ],
})

// biome-ignore format: One name per line would make the table hard to scan.
export const auditMethods = methodTable<AuditStore>('audit')({
  general: [
    'append', 'requestsOf', 'openPages', 'closePages', 'requestsWithin', 'saveAttributions', 'drop',
    'appendLog', 'updateLogSource', 'removeLogSource', 'trimLog', 'saveBackupCheck',
  ],
})

// biome-ignore format: One name per line would make the table hard to scan.
export const operatorMethods = methodTable<Omit<OperatorWriter, 'as'>>('operator')({
  prisma: [
    'saveUser', 'deleteUser', 'endSessions', 'addLink', 'useLink', 'createToken', 'deleteToken', 'saveAlertRule',
    'saveTogether', 'deleteAlertRule', 'acknowledgeAlert', 'renameCluster', 'archiveCluster', 'deleteCluster', 'saveSilence',
    'deleteSilence', 'saveChannel', 'resealChannel', 'deleteChannel', 'recordChannelTest', 'setRetentionPolicy',
    'addIncidentNote', 'acceptRole', 'recordUnsealing', 'recordConnection',
  ],
})

// biome-ignore format: One name per line would make the table hard to scan.
export const accessMethods = methodTable<AccessStore>('access')({
  prisma: [
    'users', 'user', 'userNamed', 'userOfSubject', 'sessions', 'sessionOf', 'startSession', 'touchSession',
    'endSession', 'isLink', 'tokens', 'tokenOf', 'touchToken',
  ],
})
