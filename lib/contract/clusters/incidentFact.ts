import { z } from 'zod'
import { time } from '../api/common'
import { factKinds } from './factKinds'

export const incidentFact = z.object({
  kind: z.enum(factKinds),
  members: z.array(z.string()).describe('Names of the members that it is about. An ID stands for an unknown name.'),
  from: time.describe('When it was first seen in or around the incident.'),
  to: time.describe('When it was last seen. It may have lasted longer.'),
  count: z
    .number()
    .int()
    .describe('How often it was seen, at least. Log lines that differ only in numbers count together.'),
  longestMs: z.number().optional().describe('For a logged delay, the longest one, which the text quotes.'),
  text: z.string().describe('States the fact without its time. It claims no cause.'),
})
export type IncidentFact = z.infer<typeof incidentFact>
