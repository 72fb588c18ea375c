import { z } from 'zod'
import { int64, keyFields, time } from '../api/common'
import { leaderClassifications } from '../clusters/leaderTransition'
import { change } from './change'
import { operationHeading } from './operation'

export const searchQuery = z.object({
  q: z
    .string()
    .trim()
    .min(1)
    .max(200)
    .describe('Search terms. A key must contain all of them. A kind also matches its resource.'),
  limit: z.coerce.number().int().min(1).max(100).default(20),
})

export const searchResponse = z.object({
  objects: z
    .array(
      z.object({
        ...keyFields,
        resource: z.string().nullable(),
        kind: z.string().optional().describe('Kind of a custom resource, if known from API discovery.'),
        namespace: z.string().nullable(),
        name: z.string().nullable(),
        isLive: z.boolean().describe('False if the object was deleted or belongs to an earlier epoch.'),
      }),
    )
    .describe('Existing objects first, then by relevance.'),
  changes: z.array(change).describe('If q is a revision, the changes in that revision.'),
  incidents: z
    .array(
      z.object({
        term: int64,
        at: time,
        earliestAt: time
          .optional()
          .describe('Present if the change was not observed, and happened between this time and `at`.'),
        fromName: z.string().nullable(),
        toName: z.string(),
        planned: z.boolean(),
        classification: z.enum(leaderClassifications),
        isPresumed: z.literal(true).optional().describe('Present if the change is only possibly planned.'),
      }),
    )
    .describe('The newest leader changes, if q contains their term, a member name or "leader".'),
  operations: z.array(operationHeading).describe('The newest syncs of the commit, or runs of the Helm release, in q.'),
  storedIncidents: z
    .array(z.object({ id: z.string(), title: z.string(), from: time, to: time.nullable() }))
    .describe('The newest incidents that have this ID, or whose title and objects contain all of the terms.'),
})
export type SearchResponse = z.infer<typeof searchResponse>
