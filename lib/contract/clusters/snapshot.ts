import { z } from 'zod'
import { int64, time } from '../api/common'
import { profile } from '../applications/profile'
import {
  alarm,
  backfill,
  clusterLabels,
  clusterLinks,
  collectorState,
  foreignEndpoint,
  lastObserved,
  lostSight,
  restriction,
} from './cluster'
import { corrections } from './corrections'
import { confirmations, outdatedResource } from './freshness'
import { member, memberUrls } from './member'
import { prometheusCursor, prometheusStatus } from './prometheus'
import { unreadableResource } from './unreadable'

export const writeSilenceMetric = 'etcdscope_kubernetes_silence_seconds'
export const unobservedMembersMetric = 'etcdscope_members_unobserved'

const urls = memberUrls.readonly()

/** What the collector needs to find the cluster again after a restart. */
const storedMembership = z.object({
  configured: urls,
  clusterId: z.string().nullable(),
  members: z
    .array(z.object({ id: z.string(), name: z.string(), peerUrls: urls, clientUrls: urls, isLearner: z.boolean() }))
    .readonly(),
  reached: z.record(z.string(), z.string().nullable()),
})
export type StoredMembership = z.infer<typeof storedMembership>

/** The collector's view of a cluster, for the web processes. It is normally written at least every two seconds. */
export const clusterSnapshot = z.object({
  state: collectorState,
  since: time,
  error: z.string().nullable(),
  version: z.string().nullable(),
  clusterId: z.string().nullable(),
  leader: z.object({ memberId: z.string(), name: z.string(), since: time.nullable() }).nullable(),
  raftTerm: int64.nullable(),
  revision: int64.nullable(),
  compactRevision: int64.nullable(),
  storedRevision: int64.nullable(),
  lagMs: z.number().nullable(),
  /** For each recent epoch, when the recording last had every write, and the newest revision then. */
  lastSeen: z.array(z.object({ epoch: z.number().int(), at: time, revision: int64 })).optional(),
  /** The time of the last write of Kubernetes. Set only while it has stopped renewing its Leases. */
  writesStoppedAt: time.optional(),
  /** What the next collector needs to notice that the writes have stopped. It holds only for the same scope. */
  kubernetesWrites: z
    .object({ writtenMs: z.number(), renewedMs: z.number(), renewals: z.number(), scope: z.string() })
    .optional(),
  /** The evidence from which `freshnessOf` answers. Each collector continues that of its predecessor. */
  confirmed: confirmations.optional(),
  /** Set as soon as the keys are known for less long than in a working recording. */
  behindSince: time.optional(),
  /** The recorded resources that are known for less long than the other keys. */
  outdatedResources: z.array(outdatedResource).optional(),
  backfill: backfill.optional(),
  /** Set while the collector is overloaded. Its next snapshot can then be late. */
  overloaded: z.boolean().optional(),
  lastObserved,
  lostSight: lostSight.optional(),
  /** The time of a recent request that needed a quorum. Set only while some member is not known to be healthy. */
  servedAt: time.optional(),
  readsLog: z.boolean().optional(),
  /** Set if the members' metrics ports or a Prometheus server are configured, whether or not they respond. */
  readsMemberMetrics: z.boolean().optional(),
  commandContext: z.string().nullish(),
  /** The setting, followed by the authors that are marked. Retention reads the setting, and never this. */
  automation: z.array(z.string()).optional(),
  corrections: corrections.optional(),
  links: clusterLinks,
  peopleClients: z.array(z.string()).optional(),
  /** The factor by which the interval between snapshots is longer than usual. Absent at the usual interval. */
  intervalFactor: z.number().optional(),
  eventsPerSecond: z.number().nullable(),
  healthy: z.boolean().nullable().describe('Whether a linearizable read succeeded. Null if unknown.'),
  members: z.array(member),
  /** Set while `members` is empty, as before the first poll, so that their last known facts survive. */
  formerMembers: z.array(member).optional(),
  foreign: z.array(foreignEndpoint).optional(),
  alarms: z.array(alarm),
  alarmsKnown: z.boolean().default(true),
  endpoint: z.string().nullable().describe('The endpoint that the watch reads from.'),
  // Snapshots written by earlier etcdscope releases lack this field.
  restrictions: z.array(restriction).default([]),
  unreadable: z.array(unreadableResource).optional(),
  /** The database size and quota of a cluster whose source is the API server. */
  storage: z
    .object({
      dbSizeBytes: z.number(),
      quotaBytes: z.number().nullable(),
      quotaAssumed: z.boolean(),
      quotaGuessed: z.boolean().optional(),
    })
    .optional(),
  membership: storedMembership.optional(),
  /** Until when the recorded users and roles of etcd are confirmed, and why their last read failed. */
  auth: z.object({ knownUntilMs: z.number().nullable(), problem: z.string().nullable() }).optional(),
  prometheus: prometheusStatus.optional(),
  prometheusCursor: prometheusCursor.optional(),
  /** The configured application profiles. With them, every reader interprets the keys as the collector did. */
  profiles: z.array(profile).readonly().optional(),
  labels: clusterLabels.default({}),
})
export type ClusterSnapshot = z.infer<typeof clusterSnapshot>
