import { z } from 'zod'
import { atParam, recordedText, time } from '../api/common'
import { explanationStep, suspect } from './explanation'

/** Schemas for the problems of a Kubernetes cluster, grouped by their cause. */

export const problemsQuery = z.object({ at: atParam.default('now') })

export const problemSymptom = z.object({
  type: z.enum([
    'webhook',
    'drain',
    'release',
    'runaway',
    'client',
    'service',
    'route',
    'autoscaler',
    'volume',
    'deletion',
    'workload',
    'node',
    'controller',
  ]),
  hasOwnCause: z.literal(true).optional().describe('Present if it is traced to another change of the same operation.'),
  key: z.string().nullable().describe('The affected object. Null for a client.'),
  kind: z.string(),
  namespace: z.string().nullable(),
  name: z.string(),
  summary: recordedText,
  unavailable: z.boolean().optional().describe('Set for a workload. True if none of its replicas is available.'),
  rolloutFailed: z.boolean().optional().describe('Set for a workload. True if it exceeded its progress deadline.'),
  since: time,
})
export type ProblemSymptom = z.infer<typeof problemSymptom>

export const kubernetesProblem = z.object({
  id: z.string().describe('Identifies the root cause, or else the first suspect or the failing object.'),
  incident: z.string().optional().describe('The ID of its incident. Absent for a time that was never analyzed.'),
  since: time,
  symptoms: z.array(problemSymptom).describe('Everything that this cause affects. Workloads come last.'),
  causes: z
    .array(explanationStep)
    .describe('The chain that leads to the first symptom, root cause first. Empty unless the cause is proven.'),
  suspects: z.array(suspect).describe('If no cause is proven, the possibly related changes, the most likely first.'),
})
export type KubernetesProblem = z.infer<typeof kubernetesProblem>

/** What a Kubernetes incident has beyond the fields of every incident. */
export const incidentProblem = z.object({
  objects: z
    .array(
      problemSymptom.pick({ type: true, key: true, kind: true, namespace: true, name: true, summary: true }).extend({
        from: time,
        to: time.nullable().describe('Null while the object has the symptom.'),
        periods: z.number().int().describe('More than 1 if the symptom ended and returned.'),
      }),
    )
    .describe('One for each symptom. In a list, `summary` is short.'),
  cause: explanationStep.nullable().describe('The root cause, or else the first suspect.'),
  isProven: z.boolean().describe('False if `cause` is only possibly related.'),
  fix: explanationStep.nullable().describe('The change that ended the incident.'),
  isFixProven: z.boolean().describe('False if `fix` is only the last edit of an object that was involved.'),
  isStartUnseen: z.boolean().describe('True if it was already there when the recording began or resumed.'),
  isEndUnseen: z.boolean().describe('True if `to` is only when it was last known, and no recovery was seen.'),
  isReplaced: z.boolean().describe('True if it ended only because another failure of the same object followed.'),
})
export type IncidentProblem = z.infer<typeof incidentProblem>

export const problemDetail = incidentProblem.extend({
  causes: kubernetesProblem.shape.causes,
  suspects: kubernetesProblem.shape.suspects,
  evidence: z.array(explanationStep).describe('If no cause is proven, the part of the chain that is known.'),
  timeline: z
    .array(z.object({ at: time, text: z.string(), href: z.string().optional().describe('A page of the web UI.') }))
    .describe('The cause, the symptoms, their alerts and messages, and the fix. Oldest first.'),
})
export type ProblemDetail = z.infer<typeof problemDetail>

export const problemsResponse = z.object({
  items: z.array(kubernetesProblem).describe('Newest first.'),
  truncated: z.boolean().describe('True if some objects that may have a problem were not examined.'),
})
