import { z } from 'zod'
import { caveats } from '../api/caveats'
import { hexId, int64, keyFields, revisionParam, time } from '../api/common'
import { restorePreview } from './backup'
import { distributionIds } from './distributionIds'
import { member } from './member'

const count = z.number().int().min(0)
const memberList = z.string().max(2000).optional()

export const recoveryQuery = z.object({
  members: memberList.describe('Comma-separated names of all members. It is used only if etcdscope knows none.'),
  gone: memberList.describe('Comma-separated members whose hosts are gone. They are left out of a rebuilt cluster.'),
  damaged: memberList.describe('Comma-separated members whose data is unusable, besides those that are known.'),
  intact: memberList.describe('Comma-separated members whose data is right, whatever etcdscope has concluded.'),
  newAddresses: memberList.describe(
    'Comma-separated entries NAME=HOST or NAME=HOST:CLIENT_PORT:PEER_PORT for members that get another address. A member that is also in `gone` joins the new cluster on a new host.',
  ),
  distribution: z.enum(distributionIds).optional().describe('Replaces the recognized distribution.'),
  backupRevision: revisionParam.optional().describe('The revision of a backup to use instead of the last good one.'),
  backupEpoch: z.coerce.number().int().min(1).optional().describe('Its epoch. Defaults to the newest.'),
  all: z.enum(['true', 'false']).default('false').describe('Lists the options even if the cluster has a quorum.'),
})

export const recoveryStep = z.object({
  text: z.string(),
  command: z
    .string()
    .optional()
    .describe('Quoted for a POSIX shell. It names its cluster, or fails until a variable does.'),
})
export type RecoveryStep = z.infer<typeof recoveryStep>

const option = z.object({
  id: z.string().describe('start, rebuild, rebuild:MEMBER, backup or history.'),
  title: z.string(),
  lostRevisions: int64
    .nullable()
    .describe("How many known revisions are lost, judging by the members' last reports. Null if unknown."),
  loss: z.string().describe('The loss in one sentence.'),
  details: z.array(z.string()).describe('The objects that are lost, and the conditions of this option.'),
  preview: restorePreview.nullable(),
  steps: z.array(recoveryStep),
})
export type RecoveryOption = z.infer<typeof option>

const recoveryMember = member.pick({ name: true, isLearner: true, lastKnown: true }).extend({
  id: hexId.nullable().describe('Null if the member is known only from its Pod.'),
  state: z.enum(['responding', 'silent', 'unknown', 'damaged', 'gone']),
  reason: z.string().nullable().describe('Why the member counts as damaged.'),
  origin: z
    .enum(['foreign', 'empty'])
    .optional()
    .describe('Present if the member has another cluster ID, or started empty. It is then no source of data.'),
})
export type RecoveryMember = z.infer<typeof recoveryMember>

const disagreement = z.object({
  facts: z.array(z.string()).describe('How it is known.'),
  decidedBy: z.enum(['majority', 'operator']).nullable().describe('Null while it is unknown whose data is right.'),
  trustedIds: z.array(hexId).describe('The members whose data counts as right.'),
  wrongIds: z.array(hexId).describe('The members whose data is known to differ from that.'),
  refusingIds: z.array(hexId).describe("The members that exit at their start, because a peer's hash differs."),
  overrulesHistory: z.boolean().describe('True if `intact` decides, so that no step depends on the recorded history.'),
})
export type Disagreement = z.infer<typeof disagreement>

export const recoveryPlan = z.object({
  quorum: z.enum(['available', 'lost', 'unknown']),
  summary: z.string(),
  distribution: z.object({
    id: z.enum(distributionIds),
    name: z.string(),
    note: z.string().nullable().describe('How it was recognized, and whether its steps have been run.'),
  }),
  members: z.array(recoveryMember),
  disagreement: disagreement.optional().describe('Present if the members are known to have different data.'),
  notes: z.array(z.string()),
  first: z.array(recoveryStep).describe('The steps that keep every option open.'),
  options: z.array(option).describe('The least loss comes first. Empty if the cluster has a quorum.'),
})
export type RecoveryPlan = z.infer<typeof recoveryPlan>

const lostEpochParam = z.coerce
  .number()
  .int()
  .min(1)
  .optional()
  .describe('The epoch that a restore or reset ended. Defaults to the newest one that the cluster descends from.')

export const lostWritesQuery = z.object({ epoch: lostEpochParam, prefix: z.string().max(2000).optional() })

export const lostOutcomes = ['create', 'revert', 'delete', 'conflict', 'unavailable', 'automatic'] as const
export type LostOutcome = (typeof lostOutcomes)[number]

export const lostWrites = z.object({
  restore: z
    .object({
      epoch: z.number().int().describe('The epoch that it ended.'),
      at: time.describe('When etcdscope noticed it.'),
      lastRevision: int64.describe('The last recorded revision before it.'),
      keptRevision: int64
        .nullable()
        .describe('The newest recorded change that the cluster kept. Null if there is none.'),
    })
    .nullable()
    .describe('Null if no restore or reset is recorded.'),
  counts: z.record(z.enum(lostOutcomes), count),
  items: z
    .array(
      z.object({
        ...keyFields,
        name: z.string(),
        outcome: z
          .enum(lostOutcomes)
          .describe(
            'The export creates, reverts or deletes the key. conflict: it was written again, and is left alone. ' +
              'unavailable: it cannot come back. automatic: its owner writes it again.',
          ),
        reason: z.string().nullable(),
      }),
    )
    .describe('The first 100 keys of each outcome.'),
  formats: z.array(z.enum(['yaml', 'txn-script'])).describe('The exports that bring something back.'),
  sealedFormats: z
    .array(z.enum(['yaml', 'txn-script']))
    .optional()
    .describe('The exports that bring back more with `unseal`. Those keys count as `unavailable`.'),
  notes: z.array(z.string()),
  caveats,
})
export type LostWrites = z.infer<typeof lostWrites>
