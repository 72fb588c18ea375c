import { z } from 'zod'
import { atParam, int64, revisionParam, time } from '../api/common'
import { change } from '../history/change'

/** Schemas for the explanation of an object's problem, and for the problems that a change caused. */

const epoch = z.coerce.number().int().min(1).optional()

export const explainQuery = z.object({
  key: z.string().min(1).max(2000),
  at: atParam.default('now'),
  since: atParam
    .optional()
    .describe('When the failure began. Ranks the changes around that time, even if the object looks healthy.'),
  epoch,
})

const subject = {
  key: z.string(),
  kind: z.string(),
  namespace: z.string().nullable(),
  name: z.string(),
}

/** One step between a root cause and a symptom: a change to an object, or a state that an object entered. */
export const explanationStep = z.object({
  ...subject,
  revision: int64.describe('The revision of the change, or the revision at which the state began.'),
  at: time,
  atIsBound: z.boolean().describe('True if the state was first seen in a re-list, so it may have begun earlier.'),
  user: z.string().nullable().describe('Who made the change, according to the audit log. Null for a state.'),
  summary: z.string(),
  change: change.nullable().describe('Null if the step is a state, such as a Node that is not ready.'),
  release: z
    .object({ namespace: z.string(), name: z.string(), version: z.number().int() })
    .nullable()
    .describe('The Helm operation that made the change.'),
  operation: z
    .array(change)
    .describe('For a root cause or a suspect, the other writes of its Helm revision, GitOps sync or command.'),
  reverted: z
    .boolean()
    .describe('True if the change was recently undone, and the symptom remains until the next retry.'),
  canRollBack: z
    .boolean()
    .describe('True for a root cause or a suspect that has a rollback to apply, and that was not corrected since.'),
  remedy: z
    .object({ text: z.string(), command: z.string() })
    .optional()
    .describe('Set on the first step of a chain if Kubernetes does not continue until someone takes this step.'),
})
export type ExplanationStep = z.infer<typeof explanationStep>

/** A change that may have caused a symptom. Nothing proves that it did. */
export const suspect = explanationStep.extend({
  reasonsFor: z.array(z.string()),
  reasonsAgainst: z.array(z.string()),
})
export type Suspect = z.infer<typeof suspect>

export const explainResponse = z.object({
  ...subject,
  epoch: z.number().int(),
  revision: int64.describe('The revision that was examined.'),
  state: z
    .enum(['healthy', 'progressing', 'problem', 'deleted', 'unknown'])
    .describe('healthy: no rule found a problem. unknown: the value cannot be read as a Kubernetes object.'),
  symptom: z
    .object({
      reason: z.string().describe('One word, such as PodsRefused or NoEndpoints.'),
      summary: z.string(),
      revision: int64,
      since: time,
    })
    .nullable(),
  causes: z
    .array(explanationStep)
    .describe('The chain from the root cause to the symptom, root cause first. Empty unless the cause is proven.'),
  suspects: z.array(suspect).describe('The eight most likely of the possibly related changes, in that order.'),
  evidence: z
    .array(explanationStep)
    .describe('If no cause was found, the part of the chain that is known, in the same order.'),
  recentChanges: z
    .array(change)
    .describe(
      'If no cause was found, the changes in the namespace and to the examined objects before the symptom, newest first. No rule blames them.',
    ),
})
export type Explanation = z.infer<typeof explainResponse>

export const effectsQuery = z.object({ revision: revisionParam, epoch })

export const effectsResponse = z.object({
  items: z
    .array(z.object({ ...subject, summary: z.string(), revision: int64, since: time }))
    .describe('The objects whose explanation names this change. Explain `key` at `revision` to get the chain.'),
  truncated: z.boolean().describe('True if not every object that had a problem afterwards was examined.'),
})
