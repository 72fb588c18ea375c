import { z } from 'zod'
import { severity } from '../alerts/alertRule'
import { instantParam, time } from '../api/common'
import { changeOp } from '../history/change'
import { incidentFault } from './incident'
import { incidentFact } from './incidentFact'

export const triageQuery = z.object({
  from: instantParam.default('-24h').describe('The start of the range for ended incidents.'),
  to: instantParam.default('now'),
  kubernetes: z.enum(['true', 'false']).default('true').describe('False leaves out the Kubernetes problems.'),
})

const link = z.object({ text: z.string(), href: z.string().describe('A page of the web UI.') })

const causeStep = z.object({
  object: z.string().describe('The kind and name of the object.'),
  summary: z.string().describe('A change starts with the field that fits the symptom.'),
  isChange: z.boolean().describe('False if the summary describes a state, such as "is not ready".'),
  op: changeOp.optional(),
  author: z.string().nullable(),
  reverted: z.boolean(),
})

const triageItem = z.object({
  id: z.string(),
  type: z
    .enum(['incident', 'problem', 'alert', 'alerts'])
    .describe('`alert` is a firing rule about etcd or its recording. `alerts` counts all firing alerts.'),
  severity: severity.describe(
    'A problem is critical if a workload, Service, webhook or controller has nothing available.',
  ),
  since: time,
  ended: time.optional().describe('Present if this is an incident that has ended.'),
  needsRecovery: z.literal(true).optional().describe('Present if the recovery plan has steps for an open incident.'),
  subject: link,
  incident: link.optional().describe('For a `problem`, the title and the page of its incident.'),
  title: z.string().optional().describe('For an `alert`, its subject with the plain title of the rule.'),
  symptom: z.string(),
  facts: z.array(incidentFact).optional().describe('The main facts that were observed in an incident.'),
  faults: z.array(incidentFault).optional().describe('Present if an incident has several faults.'),
  omittedFacts: z.number().int().optional().describe('Present if the incident has more facts.'),
  cause: link
    .extend({
      confirmed: z
        .boolean()
        .describe('For an incident, true if a stored fact states the cause and it explains everything.'),
      unexplained: z.string().optional().describe('What the cause of an incident does not explain.'),
      nextStep: z.string().optional(),
      step: causeStep.optional().describe('The parts of the text. Only a problem has them.'),
    })
    .nullable(),
  related: z.array(link).describe('The other affected objects, or the rules that fire.'),
})
export type TriageItem = z.infer<typeof triageItem>

export const triageResponse = z.object({
  items: z.array(triageItem).describe('The highest impact comes first.'),
  truncated: z.boolean().describe('True if some objects that may have a problem were not examined.'),
  otherProblems: z.number().int().describe('The number of problems that affect more than workloads.'),
})
