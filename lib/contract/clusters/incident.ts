import { z } from 'zod'
import { time } from '../api/common'
import { incidentFact } from './incidentFact'
import { logLevels } from './logKinds'
import { causeConfidence, leaderChange } from './member'

export const causeKinds = [
  'slow-disk',
  'cpu-starvation',
  'peer-latency',
  'link-cut',
  'member-isolated',
  'member-rejoin',
  'quorum-lost',
  'member-down',
  'member-crash',
  'member-stopped',
  'restart-loop',
  'failed-start',
  'expensive-reads',
  'write-flood',
  'large-values',
  'watcher-leak',
  'slow-watchers',
  'lease-expiry',
  'compaction',
  'defragmentation',
  'quota-exceeded',
  'disk-full',
  'corruption',
  'snapshot-transfer',
  'peer-tls',
  'client-tls',
  'auth-load',
  'clock-drift',
  'fd-exhaustion',
  'memory-growth',
  'leader-placement',
  'membership-change',
  'cluster-mismatch',
  'rejected-requests',
  'dropped-connections',
  'traffic-drop',
  'unreachable',
  'restore',
  'apply-stall',
  'data-loss',
  'never-formed',
  'certificate-expired',
  'auth-required',
  'mass-deletion',
  'storage-failure',
  'stall',
  'unknown',
] as const
export type CauseKind = (typeof causeKinds)[number]

const memberNames = z.array(z.string())

const evidence = z.object({
  text: z.string(),
  supports: z.boolean().describe('False if this fact speaks against the cause.'),
  source: z.enum(['metric', 'state', 'log', 'history']),
  metric: z.string().optional().describe('The metric that shows this fact.'),
})
export type CauseEvidence = z.infer<typeof evidence>

const incidentCause = z.object({
  kind: z.enum(causeKinds),
  title: z.string().describe('A short name of the cause, such as "Slow disk on m2".'),
  score: z.number().min(0).max(1).describe('The strength of the evidence. It is not a probability.'),
  ...causeConfidence,
  members: memberNames.describe('Names of the members where the cause is. For a link, both of its ends.'),
  damagedMemberIds: z
    .array(z.string())
    .optional()
    .describe('IDs of the members whose data is known to be damaged, missing or different from that of the majority.'),
  prefix: z.string().nullable().describe('The key prefix involved, if it is known.'),
  namespace: z.string().optional().describe('The namespace involved, if there is one.'),
  client: z.string().nullable().describe('The address or user of the client involved, if it is known.'),
  summary: z.string(),
  evidence: z.array(evidence),
  unexplained: z
    .array(z.object({ kind: z.string(), members: memberNames, text: z.string() }))
    .optional()
    .describe('The symptoms and other causes of the incident that are outside the time or the members of this cause.'),
  nextStep: z.string(),
  firstStep: z.string().optional().describe('Present if `nextStep` is long. It is the first step with its warnings.'),
  stepKind: z.string().optional().describe('Changes when the same cause needs another next step.'),
  pausesMember: z.boolean().optional().describe('True if the next step pauses or restarts a working member.'),
})
export type IncidentCause = z.infer<typeof incidentCause>

export const incidentFault = z.object({
  id: z.string().describe('Stays the same within an incident, even if the fault gets another cause.'),
  kind: z.enum(['down', 'no-leader', 'nospace', 'quorum', 'other']).describe('`other` is the finding of a detector.'),
  title: z.string(),
  members: memberNames,
  memberIds: z
    .record(z.string(), z.string())
    .optional()
    .describe('The IDs of those members that were down or had no leader, by name.'),
  alarm: z.literal('CORRUPT').optional().describe('The alarm that keeps this fault from ending while it is active.'),
  from: time.describe('If a member failed repeatedly, the times are those of its last failure.'),
  to: time.nullable().describe('Null while the fault lasts.'),
  isEndUnseen: z.boolean().optional().describe('True if `to` is only when the fault was last seen.'),
  isRemoved: z.boolean().optional().describe('True if the fault ended with the removal of its member.'),
})
export type IncidentFault = z.infer<typeof incidentFault>

const operationKinds = [
  'compaction',
  'defragmentation',
  'restart',
  'snapshot',
  'lease-expiry',
  'membership',
  'version',
  'setting',
] as const

const precedingChange = z.object({
  at: time,
  kind: z.enum([...operationKinds, 'leader-change', 'deletion']),
  summary: z.string(),
})

export const logGroup = z.object({
  text: z.string().describe('The message and error of the first line. Member IDs are followed by their names.'),
  level: z.enum(logLevels),
  members: memberNames.describe('The members on which the message is new or much more frequent.'),
  peers: memberNames.describe('The members that the lines are about. An ID stands for an unknown name.'),
  count: z.number().int(),
  isCountExact: z.boolean().describe('False if a flood may have had more lines than were stored or read.'),
  countBefore: z.number().int().describe('The number of such lines that were read from the time before.'),
  firstAt: time,
  score: z.number().describe('Orders the groups. It does not say that a message shows the cause.'),
})
export type LogGroup = z.infer<typeof logGroup>

const diagnosed = z.object({
  id: z.string().describe('Stays the same while the incident develops, and keeps identifying it afterwards.'),
  from: time,
  to: time.nullable().describe('Null while the incident is open.'),
  severity: z
    .enum(['info', 'warning', 'critical'])
    .describe('The highest severity so far. An incident with severity info sends no notification.'),
  title: z.string().describe('The title of the first cause. It is worded as a suspicion unless that is confirmed.'),
  impact: z.object({
    level: z.enum(['unavailable', 'degraded', 'none', 'unknown']),
    members: memberNames.describe('Names of the members whose clients were affected, apart from any `writePause`.'),
    summary: z.string().describe('How much the incident hurt clients. Pages, reports and messages all show this text.'),
    harm: z
      .enum(['missing-writes', 'wrong-cluster', 'wrong-data', 'rejected-writes'])
      .optional()
      .describe('Present if something matters more than any slow request.'),
    writePause: z
      .object({
        count: z.number().int(),
        longestMs: z.number().optional().describe('Absent if the duration is unknown.'),
        precision: z.enum(['at-most', 'about', 'at-least']).optional().describe('How to read `longestMs`.'),
      })
      .optional()
      .describe('Present if an election, a lost quorum or a stall stopped the writes.'),
    slowestRequestMs: z
      .number()
      .optional()
      .describe('The slowest request in the log of a member without metrics. Absent if there is none.'),
    expiredLeases: z
      .number()
      .int()
      .optional()
      .describe("The number of etcd's leases that expired from the first `writePause` on. Absent if it is unknown."),
    lostLeases: z
      .array(
        z.object({
          name: z.string().describe('The namespace and name, such as kube-system/kube-scheduler.'),
          count: z.number().int(),
          restarts: z.number().int().describe('How often the next holder was a new process on the same host.'),
        }),
      )
      .optional()
      .describe('The Kubernetes Leases whose holders failed to renew them. Absent if there are none.'),
  }),
  facts: z
    .array(incidentFact)
    .optional()
    .describe(
      'What was observed, whatever the causes are. Oldest first. Absent if version 1.3 or earlier stored the incident.',
    ),
  omittedFacts: z.number().int().optional().describe('Present if there were too many facts to list.'),
  causes: z.array(incidentCause).describe('Most likely first. With weak evidence, the first kind is "unknown".'),
  observations: z
    .array(z.string())
    .describe('Symptoms, and what detectors found at the same time. Unlike `facts`, these can be inferred.'),
  precededBy: z.array(precedingChange).describe('What changed in the cluster just before. Oldest first.'),
  leaderChanges: z.array(leaderChange.omit({ causes: true })).describe('Oldest first.'),
})
export const incident = diagnosed.extend({
  logGroups: z
    .array(logGroup)
    .optional()
    .describe("Up to three warnings or errors that are new in etcd's log, strongest first. Absent if there are none."),
  faults: z
    .array(incidentFault)
    .optional()
    .describe('What was broken, each with its own times. Absent if version 1.5 or earlier stored the incident.'),
  caution: z
    .object({ kind: z.enum(['restore', 'warn']), text: z.string() })
    .optional()
    .describe('Present if a step pauses a member while the cluster tolerates no failure. The step starts with it.'),
  remainder: diagnosed
    .pick({ severity: true, title: true, impact: true, causes: true })
    .optional()
    .describe('Present if the incident outlasted its critical part or its first cause. It describes the rest.'),
  quietSince: time.optional().describe('Present if the trouble has ended, although the incident is still open.'),
})
export type Incident = z.infer<typeof incident>

export const operation = z.object({
  kind: z.enum(operationKinds),
  members: memberNames,
  from: time,
  to: time.describe('Times are accurate to one scrape interval.'),
  summary: z.string(),
})
export type Operation = z.infer<typeof operation>
