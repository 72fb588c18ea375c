import { z } from 'zod'
import { withoutUserInfo } from '../../core/text/withoutUserInfo'
import { hexId, int64, time } from '../api/common'
import { incidentFact } from './incidentFact'
import { leaderClassifications } from './leaderTransition'

/** A status document of an earlier release can have a password in a URL. */
export const memberUrls = z.array(z.string().overwrite(withoutUserInfo))

export const member = z.object({
  id: hexId,
  name: z.string(),
  displayName: z
    .string()
    .optional()
    .describe('Present if another member has the same name. It is the name and an address, as NAME@HOST:PORT.'),
  clientUrls: memberUrls,
  peerUrls: memberUrls,
  isLeader: z.boolean(),
  isLearner: z.boolean(),
  version: z.string().nullable(),
  healthy: z.boolean().describe('The member responds and has a leader. It can still be degraded.'),
  degraded: z
    .string()
    .nullable()
    .default(null)
    .describe('Why the member serves its clients badly: slow or failing reads, or repeated restarts. Null otherwise.'),
  observed: z
    .boolean()
    .default(true)
    .describe(
      'False if the member cannot be polled directly, or if no member responds. If healthy is also false, its health is unknown.',
    ),
  latencyMs: z
    .number()
    .nullable()
    .describe('Round-trip time of the last Status call. Null while the member does not respond to it.'),
  readLatencyMs: z
    .number()
    .nullable()
    .default(null)
    .describe('Median latency of the recent linearizable reads through this member.'),
  error: z.string().nullable(),
  raftTerm: int64.nullable(),
  raftIndex: int64.nullable(),
  raftAppliedIndex: int64.nullable(),
  revision: int64.nullable(),
  dbSizeBytes: z.number().nullable(),
  dbSizeInUseBytes: z.number().nullable(),
  quotaBytes: z.number().nullable(),
  noQuota: z
    .boolean()
    .default(false)
    .describe('True if the quota is disabled. Otherwise, a null quotaBytes means that the quota is unknown.'),
  hash: z
    .object({
      revision: int64,
      compactRevision: int64,
      value: z.string(),
      agrees: z.boolean().nullable(),
      dispute: z
        .enum(['no-majority', 'majority-changed'])
        .optional()
        .describe('Why different hashes decide nothing. `majority-changed`: its data of an earlier revision changed.'),
    })
    .nullable()
    .describe('HashKV result at a pinned revision. agrees is null unless a majority of the voters has one hash.'),
  agrees: z
    .boolean()
    .nullable()
    .default(null)
    .describe(
      'Whether the member matches a majority of the voters by revision and, if permitted, by hash. Null if not compared, or if no majority decides.',
    ),
  isDisputed: z
    .boolean()
    .optional()
    .describe('True if its data differs from that of another member, and no majority shows which is right.'),
  difference: z.string().nullable().default(null).describe('How the data differs from that of the other members.'),
  isForeign: z.literal(true).optional().describe('Present if another cluster responds at its address.'),
  seenAt: time.nullable().describe('When the member last responded.'),
  lastKnown: z
    .object({
      at: time,
      role: z.enum(['leader', 'follower', 'learner', 'no leader']),
      raftIndex: int64.nullable(),
      revision: int64.nullable(),
      version: z.string().nullable(),
      dbSizeBytes: z.number().nullable(),
    })
    .optional()
    .describe('What the member reported last. It stays while the member is silent. Absent if it has never responded.'),
  knownBugs: z
    .array(
      z.object({
        fixedIn: z.string(),
        title: z.string(),
        meaning: z.string().default('').describe('Impact on this cluster and suggested workaround.'),
        since: z
          .string()
          .nullable()
          .default(null)
          .describe('First affected version. Null if all versions before the fix are affected.'),
        losesData: z.boolean().default(false),
      }),
    )
    .describe('Known bugs in the running version, most severe first.'),
})
export type Member = z.infer<typeof member>

/** An interval in which a member's state did not change. The member was not observed between intervals. */
export const memberState = z.object({
  memberId: hexId,
  name: z.string(),
  state: z.enum(['leader', 'follower', 'learner', 'no-leader', 'down']),
  term: int64.nullable(),
  from: time,
  to: time,
})
export type MemberState = z.infer<typeof memberState>

export const causeConfidence = {
  confidence: z
    .enum(['confirmed', 'possible'])
    .describe(
      '`confirmed` if `fact` states the cause and it leaves nothing unexplained. Without `fact`, the value comes from version 1.3 or earlier, and is only a suspicion.',
    ),
  fact: incidentFact.optional().describe('The stored fact that states this cause, if there is one.'),
  check: z.string().nullable().describe('What would decide between a possible cause and its alternatives.'),
}

export const leaderChange = z.object({
  at: time.describe('When the new leader was first seen.'),
  earliestAt: time
    .optional()
    .describe('Present if the change was not observed. It happened between this time and `at`.'),
  term: int64.describe('The new Raft term. 0 if the change is imported, because no metric reports the term.'),
  imported: z
    .object({
      source: z.enum(['prometheus', 'metrics']),
      earliestAt: time.describe('The change happened between this time and `at`.'),
    })
    .optional()
    .describe('Present if the change was derived from metrics.'),
  fromMemberId: hexId.nullable(),
  fromName: z.string().nullable(),
  toMemberId: hexId,
  toName: z.string(),
  leaderlessMs: z
    .number()
    .describe(
      'Upper bound on the time without a leader, excluding time when the collector was stalled. 0 for a planned handover.',
    ),
  planned: z.boolean().describe('The old leader handed over, on request or while shutting down.'),
  isPresumed: z
    .literal(true)
    .optional()
    .describe(
      'Present if only a count of MoveLeader calls shows the handover. etcd also counts a call that moves nothing.',
    ),
  classification: z
    .enum(leaderClassifications)
    .describe('`unknown` if the evidence cannot distinguish a handover from a failure. `planned` is then false.'),
  elections: z
    .number()
    .int()
    .describe('Number of terms that elapsed. Greater than 1 if several elections happened between two polls.'),
  revision: int64.nullable(),
  causes: z
    .array(z.object({ kind: z.string(), score: z.number().min(0).max(1), evidence: z.string(), ...causeConfidence }))
    .describe('Likely causes, most likely first. Without evidence, the kind is "unknown" and the score is 0.'),
})
export type LeaderChange = z.infer<typeof leaderChange>
