import { z } from 'zod'
import { clusterName, hexId, int64, time } from './common'

/** Where a cluster's collector is: each word is shown as it is. `archived`: imported from snapshots, never collected. */
export const backfill = z.object({
  keys: z
    .object({ read: z.number().int(), total: z.number().int().nullable() })
    .nullable()
    .describe('while the keyspace is read whole; an apiserver tells no total'),
  heldBack: z
    .object({ latencyMs: z.number(), usualMs: z.number() })
    .nullable()
    .describe('while it pauses because etcd is slow: what a read took, and the least that one has taken'),
})
export type Backfill = z.infer<typeof backfill>

export const collectorState = z.enum(['backfilling', 'live', 'reconnecting', 'stopped', 'archived'])
export type CollectorState = z.infer<typeof collectorState>

export const gap = z.object({
  epoch: z.number().int(),
  fromRevision: int64,
  toRevision: int64,
  reason: z.string().describe('one sentence: why these revisions are not in the record'),
  keyPrefixes: z
    .array(z.string())
    .optional()
    .describe('what the keys begin with whose changes are missing; all keys when absent'),
  at: time.describe('when the gap was found'),
  from: time.nullable().describe('time of the last recorded revision before the gap'),
  to: time.nullable().describe('time of the first recorded revision after it'),
})

export const epoch = z.object({
  epoch: z.number().int(),
  startedAt: time,
  reason: z.string().nullable().describe('why the record could not go on in the epoch before; null of the first'),
})

export const coverage = z.object({ epoch: z.number().int(), fromRevision: int64, toRevision: int64 })

export const alarm = z.object({
  memberId: hexId.describe('0 when it is the whole cluster'),
  type: z.enum(['NOSPACE', 'CORRUPT', 'UNKNOWN']),
})

/** Something that this cluster does not let us see: what and why in words, and the command that would show it. */
export const restriction = z.object({ what: z.string(), remedy: z.string().nullable() })
export type Restriction = z.infer<typeof restriction>

/** An endpoint of this cluster that responds with a different cluster ID. */
export const foreignEndpoint = z.object({ endpoint: z.string(), clusterId: hexId })
export type ForeignEndpoint = z.infer<typeof foreignEndpoint>

/** What the settings call a cluster by: `environment: production`. */
export const clusterLabels = z.record(z.string(), z.string())

/** One watched cluster as the lists and the switcher show it. Unknown is null, never a guess. */
export const cluster = z.object({
  name: clusterName,
  clusterId: hexId.nullable(),
  epoch: z.number().int(),
  source: z.enum(['etcd', 'apiserver']),
  demo: z.boolean(),
  labels: clusterLabels.default({}).describe('as the settings name them'),
  version: z.string().nullable().describe("the members' lowest server version"),
  state: collectorState,
  error: z.string().nullable().describe('one sentence while something is wrong'),
  since: time.describe('since when the state holds'),
  leader: z.object({ memberId: hexId, name: z.string(), since: time.nullable() }).nullable(),
  raftTerm: int64.nullable(),
  quorum: z.object({
    state: z.enum(['available', 'lost', 'unknown']).default('unknown'),
    voters: z.number().int(),
    healthy: z.number().int(),
    unknown: z.number().int().default(0).describe('Voting members whose health is unknown.'),
    responding: z.number().int().default(0).describe('Voting members that respond, with or without a leader.'),
    needed: z.number().int(),
    tolerates: z.number().int().describe('further member failures until quorum is lost; 0 when it already is'),
  }),
  revision: int64.nullable().describe('head revision, as the members report it'),
  compactRevision: int64.nullable(),
  storedRevision: int64.nullable(),
  lagMs: z.number().nullable().describe('age of the oldest revision not yet stored; 0 when none'),
  backfill: backfill.optional().describe('only while the state is backfilling'),
  firstTime: time.nullable().describe('time of the first recorded revision of this epoch'),
  epochs: z.array(epoch).default([]).describe('a restored or replaced cluster begins a new one; oldest first'),
  coverage: z.array(coverage),
  gaps: z.array(gap),
  dbSizeBytes: z.number().nullable(),
  dbSizeInUseBytes: z.number().nullable(),
  quotaBytes: z.number().nullable(),
  noQuota: z.boolean().default(false).describe('the quota is switched off; otherwise quotaBytes null means unknown'),
  quota: z.object({
    fullAt: time.nullable(),
    growthBytesPerDay: z.number().nullable(),
    mainPrefix: z.string().nullable(),
    reclaimableBytes: z.number().nullable(),
  }),
  alarms: z.array(alarm),
  restrictions: z.array(restriction).default([]).describe('what is not visible of this cluster, and why'),
  alarmsKnown: z.boolean().default(true).describe('false while there may be alarms that this user cannot see'),
  foreign: z.array(foreignEndpoint).default([]).describe('Endpoints that respond with a different cluster ID.'),
  backup: z
    .object({
      lastSnapshotAt: time.nullable().describe('When a member last served a snapshot. Null if none was observed.'),
      observedSince: time.describe('Start of the period that was searched for snapshots.'),
    })
    .nullable()
    .default(null)
    .describe('Null if no member metrics are recorded.'),
  diverged: z
    .array(z.object({ memberId: hexId, name: z.string() }))
    .default([])
    .describe('members that do not hold what the others hold'),
})
export type Cluster = z.infer<typeof cluster>

export const health = z.object({
  status: z.enum(['ok', 'degraded']),
  version: z.string(),
  store: z.object({
    engine: z.enum(['sqlite', 'postgresql']),
    sizeBytes: z.number(),
    error: z.string().nullable().optional().describe('why nothing can be stored at present, such as a full disk'),
  }),
  collectors: z.array(
    z.object({
      cluster: clusterName,
      state: collectorState,
      storedRevision: int64.nullable(),
      headRevision: int64.nullable(),
      lagRevisions: int64.nullable(),
      lagMs: z.number().nullable(),
      eventsPerSecond: z.number().nullable().describe('while back-filling: rate of the last seconds'),
      error: z.string().nullable(),
    }),
  ),
})
export type Health = z.infer<typeof health>
