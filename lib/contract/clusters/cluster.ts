import { z } from 'zod'
import { clusterName, hexId, int64, time } from '../api/common'
import { epochKinds, gapKinds } from '../history/kindIds'
import { commandTarget } from './commandTarget'
import { freshness } from './freshness'
import { prometheusStatus } from './prometheus'
import { unreadableResource } from './unreadable'

export const backfill = z.object({
  keys: z
    .object({
      read: z.number().int(),
      total: z.number().int().nullable(),
      resources: z
        .object({ listed: z.number().int(), total: z.number().int() })
        .optional()
        .describe('Present for an API server source.'),
    })
    .nullable()
    .describe('Progress of a full keyspace read. The total is null for an API server source.'),
  heldBack: z
    .object({ latencyMs: z.number(), usualMs: z.number() })
    .nullable()
    .describe(
      'Set while the backfill is throttled because etcd is slow. Contains the current and the lowest read latency.',
    ),
})
export type Backfill = z.infer<typeof backfill>

export const lostSight = z.object({
  members: z.array(z.string()).describe('The names of the members.'),
  cause: z.string(),
})
export type LostSight = z.infer<typeof lostSight>

export const lastObserved = z
  .object({ at: time, summary: z.string() })
  .optional()
  .describe('Present while no member can be observed through the API server. It says what the members did last.')

const overloaded = z
  .boolean()
  .optional()
  .describe('Present while the collector is overloaded. It then polls less often, and the status can be a minute old.')

/** The UI shows these values verbatim. An `archived` cluster was imported or is no longer configured. */
export const collectorState = z.enum(['backfilling', 'live', 'reconnecting', 'stopped', 'archived'])
export type CollectorState = z.infer<typeof collectorState>

export const gap = z.object({
  epoch: z.number().int(),
  fromRevision: int64,
  toRevision: int64,
  kind: z.enum(gapKinds).describe('Use this in scripts, because the wording of the reason can change.'),
  reason: z.string().describe('Why these revisions were not recorded.'),
  keyPrefixes: z
    .array(z.string())
    .optional()
    .describe('Prefixes of the affected keys. If absent, all keys are affected.'),
  at: time.describe('When the gap was detected.'),
  from: time.nullable().describe('Time of the last recorded revision before the gap.'),
  to: time.nullable().describe('Time of the first recorded revision after the gap.'),
})

const names = z.array(z.string()).readonly()
export const recordingScope = z
  .object({ include: names, exclude: names, namespaces: names, excludeNamespaces: names })
  .describe('The key prefixes and namespaces that are recorded. Absent if the whole cluster is recorded.')

export const epoch = z.object({
  epoch: z.number().int(),
  startedAt: time,
  kind: z.enum(epochKinds).describe('Use this in scripts, because the wording of the reason can change.'),
  reason: z.string().nullable().describe('Why the previous epoch ended. Null for the first epoch.'),
  scope: recordingScope.optional(),
})

export const coverage = z.object({ epoch: z.number().int(), fromRevision: int64, toRevision: int64 })

export const alarm = z.object({
  memberId: hexId.describe('0 for a cluster-wide alarm.'),
  type: z.enum(['NOSPACE', 'CORRUPT', 'UNKNOWN']),
})

/** Information that etcdscope cannot read from a cluster, with the reason and the command that would grant access. */
export const restriction = z.object({ what: z.string(), remedy: z.string().nullable() })
export type Restriction = z.infer<typeof restriction>

/** An endpoint of this cluster that responds with a different cluster ID. */
export const foreignEndpoint = z.object({ endpoint: z.string(), clusterId: hexId })
export type ForeignEndpoint = z.infer<typeof foreignEndpoint>

export const clusterLinks = z
  .array(z.object({ title: z.string(), url: z.string(), for: z.enum(['workloads', 'members']) }))
  .optional()
  .describe('Templates of links to other tools, from the configuration.')
export const clusterLabels = z.record(z.string(), z.string())

/** A cluster as shown in lists and the cluster switcher. Unknown values are null, but `quotaBytes` can be a guess. */
export const cluster = z.object({
  name: clusterName,
  clusterId: hexId.nullable(),
  epoch: z.number().int(),
  source: z.enum(['etcd', 'apiserver']),
  demo: z.boolean(),
  labels: clusterLabels.describe('Labels from the configuration.'),
  links: clusterLinks,
  notConfiguration: z.array(z.string()).optional().describe('Marked prefixes, which lists of edits leave out.'),
  commandTarget: commandTarget.optional(),
  version: z.string().nullable().describe('The lowest server version among the members.'),
  state: collectorState,
  error: z.string().nullable().describe('The current error, if any.'),
  since: time.describe('When the current state began.'),
  freshness: freshness.optional(),
  leader: z.object({ memberId: hexId, name: z.string(), since: time.nullable() }).nullable(),
  raftTerm: int64.nullable(),
  quorum: z.object({
    state: z.enum(['available', 'lost', 'unknown']),
    servedAt: time
      .optional()
      .describe(
        'Present if the members do not show a quorum, but a write or a consistent read at this recent time does.',
      ),
    voters: z.number().int(),
    isPartial: z
      .literal(true)
      .optional()
      .describe('Present if etcd denies the member list. The counts then cover only the members that were found.'),
    healthy: z.number().int().describe('Voting members that respond and have a leader, including degraded ones.'),
    unknown: z.number().int().describe('Voting members whose health is unknown.'),
    responding: z.number().int().describe('Voting members that respond, with or without a leader.'),
    needed: z.number().int(),
    tolerates: z
      .number()
      .int()
      .describe('Number of additional member failures that quorum can survive. 0 if quorum is already lost.'),
  }),
  revision: int64.nullable().describe('Head revision reported by the members.'),
  compactRevision: int64.nullable(),
  storedRevision: int64.nullable(),
  lagMs: z
    .number()
    .nullable()
    .describe('Age of the oldest revision that is not stored yet. 0 if recording is up to date.'),
  backfill: backfill.optional().describe('Present only while the state is backfilling.'),
  overloaded,
  isCollectorSilent: z.boolean().optional().describe('Present if the collector has stopped reporting.'),
  lastObserved,
  lostSight: lostSight.optional().describe('Present while members that were observed no longer are.'),
  readsLog: z.boolean().optional().describe("Present if the collector is configured to read etcd's log."),
  historyUnavailable: z
    .boolean()
    .optional()
    .describe("Present while the cluster's Citus worker is down. Other requests for this cluster then fail."),
  prometheus: prometheusStatus.optional().describe('Present while a collector uses Prometheus for this cluster.'),
  firstTime: time.nullable().describe('Time of the first recorded revision in this epoch.'),
  recordedSince: time
    .optional()
    .describe('When the recording of writes began in this epoch. Keys that already existed can have earlier times.'),
  epochs: z.array(epoch).describe('Oldest first. A restore, a replacement or a change of scope starts a new epoch.'),
  scope: recordingScope.optional(),
  contents: z.object({
    kubernetes: z.boolean().nullable().describe('Whether Kubernetes objects are recorded. Null before the first read.'),
    applications: z.boolean().describe('Whether there are leaders, locks or instances outside Kubernetes.'),
  }),
  coverage: z.array(coverage),
  gaps: z.array(gap),
  minorGaps: z
    .array(gap)
    .optional()
    .describe(
      'Ranges that can lack only objects that were both created and deleted in them. Absent if there are none.',
    ),
  unreadable: z
    .array(unreadableResource)
    .optional()
    .describe('Kubernetes resources that the API server serves, but that are not recorded. Absent if there are none.'),
  dbSizeBytes: z
    .number()
    .nullable()
    .describe('This, dbSizeInUseBytes and quotaBytes describe the member that uses the largest share of its quota.'),
  dbSizeInUseBytes: z.number().nullable(),
  quotaBytes: z.number().nullable(),
  quotaAssumed: z
    .boolean()
    .optional()
    .describe('True if quotaBytes is an assumption. An API server does not report the quota of its etcd.'),
  quotaGuessed: z
    .boolean()
    .optional()
    .describe(
      "True if the assumed quota is only a default of etcd, not a provider's limit. It is then never critical.",
    ),
  noQuota: z
    .boolean()
    .describe('True if the quota is disabled. Otherwise, a null quotaBytes means that the quota is unknown.'),
  quota: z.object({
    fullAt: time.nullable(),
    growthBytesPerDay: z.number().nullable(),
    mainPrefix: z.string().nullable(),
    reclaimableBytes: z.number().nullable(),
    mostlyFree: z
      .object({
        member: z.string(),
        share: z.number(),
        caution: z
          .string()
          .nullable()
          .describe('What to heed first, if the cluster has no member to spare or the version has a bug.'),
      })
      .optional()
      .describe("Present if free pages are more than half of a healthy member's large file."),
    liveBytes: z
      .number()
      .optional()
      .describe('The size of the recorded live values. Present only during a NOSPACE alarm.'),
  }),
  alarms: z.array(alarm),
  restrictions: z
    .array(restriction)
    .describe('Information that etcdscope cannot read from this cluster, with the reasons.'),
  alarmsKnown: z.boolean().describe('False if there may be alarms that the etcd user cannot read.'),
  foreign: z.array(foreignEndpoint).describe('Endpoints that respond with a different cluster ID.'),
  backup: z
    .object({
      lastSnapshotAt: time.nullable().describe('When a member last served a snapshot. Null if none was observed.'),
      observedSince: time.describe('Start of the period that was searched for snapshots.'),
    })
    .nullable()
    .describe('Null if no member metrics are recorded.'),
  degraded: z
    .array(z.object({ memberId: hexId, name: z.string(), reason: z.string() }))
    .optional()
    .describe('Voting members that serve their clients badly. Absent if there are none.'),
  diverged: z
    .array(z.object({ memberId: hexId, name: z.string() }))
    .describe('Members whose data differs from that of a majority of the voters.'),
  disputed: z
    .array(z.object({ memberId: hexId, name: z.string() }))
    .optional()
    .describe('Present if these members have different data, and no majority shows which is right.'),
})
export type Cluster = z.infer<typeof cluster>

export const health = z.object({
  status: z.enum(['ok', 'degraded']),
  version: z.string(),
  store: z.object({
    engine: z.enum(['sqlite', 'postgresql']),
    sizeBytes: z.number().describe('0 for a caller who is limited to namespaces.'),
    error: z.string().nullable().optional().describe('Why the database cannot be written to, such as a full disk.'),
  }),
  collectors: z.array(
    z.object({
      cluster: clusterName,
      state: collectorState,
      storedRevision: int64.nullable(),
      headRevision: int64.nullable(),
      overloaded,
      lagRevisions: int64.nullable(),
      lagMs: z.number().nullable(),
      eventsPerSecond: z.number().nullable().describe('Recent ingestion rate during a backfill.'),
      error: z.string().nullable(),
    }),
  ),
})
export type Health = z.infer<typeof health>
