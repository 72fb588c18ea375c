import type { StoreReader } from '../store'

/**
 * The reads that `maskedReader` passes on as they are. A new read does not compile until it is masked or listed here.
 * Add one only if it returns no value, summary, status message or name that a profile took from a value.
 */
// biome-ignore format: One name per line would make the list hard to scan.
export const unmaskedReads = [
  // The state of the database and of the recording.
  'sizeBytes', 'usage', 'usedSpace', 'writeError', 'onCommit', 'changeCounters', 'topicCounters', 'close', 'clusters',
  'cluster', 'revisionAt', 'timeOf', 'unobserved', 'commitMark', 'chainHead', 'verify', 'horizons', 'prunedRanges',
  'uiPolicy', 'retentionState', 'retentionCost', 'storedSizes', 'apiResources',
  // Keys, resources and counts. Rules do not cover keys.
  'changeKinds', 'keysAt', 'treeAt', 'namedKeys', 'resourcesOf', 'activity', 'topWriters', 'growth',
  // Workloads without their messages. The names of Kubernetes objects are part of their keys.
  'derivedThrough', 'isRebuilding', 'trackedVersions', 'provisionalPage', 'findTracked', 'troubledLanes', 'failedRuns',
  'lastSuccessMs', 'workloadDeltas', 'deadlineLanes', 'ownedBy', 'podSteps', 'terminatingPods', 'keyNames',
  // Members, metrics, etcd's log and incidents, which are scrubbed before they are stored.
  'metricNames', 'series', 'samples', 'memberStates', 'leaderChanges', 'logEntries', 'logCounts', 'logSources',
  'incidents', 'incident', 'incidentNotes', 'analysisResults', 'analysisProgress',
  // etcd's users and roles consist of names and keys.
  'authChanges', 'authState',
  // Audit events are stored without their bodies.
  'auditSpan', 'lastAuditMs', 'auditPeriods', 'auditCoverage', 'authorsOf', 'authorNames', 'notableRequests',
  'clientLoads', 'verifyAudit',
  // What users configured, and the state of the alert engine.
  'alertRules', 'ruleErrors', 'ruleTextChanges', 'alertEngine', 'alertCounts', 'silences', 'silence', 'channels', 'channel',
  'channelHealth', 'outboxCounts', 'notifiedOf', 'messagesAbout', 'notifyState', 'operatorLog', 'verifyOperatorLog',
  // The inputs of redaction itself. A seal is encrypted.
  'storedNames', 'storedValues', 'sealOf', 'sealKeyIds', 'lastSealKey', 'sealingSinceMs', 'firstFingerprintKey',
  // Alerts, messages and problems only refer to recorded text.
  'alerts', 'alert', 'alertHistory', 'alertTransitionsAfter', 'notifyGroups', 'problems', 'problem', 'problemProgress',
] as const satisfies readonly (keyof StoreReader)[]

type UnmaskedRead = (typeof unmaskedReads)[number]
export type MaskedReads = Omit<StoreReader, UnmaskedRead | 'engine'>

/** Each call looks up its method again, because the reader replaces its methods after a failover. */
export function passedOn(reader: StoreReader): Pick<StoreReader, UnmaskedRead> {
  const forward = (name: UnmaskedRead) => [name, (...args: unknown[]) => Reflect.apply(reader[name], reader, args)]
  return Object.fromEntries(unmaskedReads.map(forward))
}
