import { z } from 'zod'
import { instantParam, pageOf, pageParams, revisionParam, time } from '../api/common'
import { change } from '../history/change'

/** Schemas for data from the API server's audit log. */

export const auditRequest = z.object({
  id: z.string().describe('The auditID of the event.'),
  at: time,
  tookMs: z.number().int(),
  user: z.string().describe('Empty if the user is unknown.'),
  actingAs: z.string().nullable().describe('The impersonated user.'),
  groups: z.array(z.string()),
  from: z.array(z.string()).describe('Source IP addresses. Forwarded addresses come first and the direct peer last.'),
  tool: z.string().describe('Client name and version.'),
  agent: z.string().describe('The complete user agent.'),
  verb: z.string(),
  resource: z.string().describe('The resource or resource/subresource. For non-resource requests, the URL path.'),
  namespace: z.string().nullable(),
  name: z.string().nullable(),
  code: z.number().int().nullable(),
  allowedBy: z.string().nullable().describe('Why the API server authorized the request.'),
  deniedBy: z
    .string()
    .nullable()
    .describe(
      'What denied the request, such as `Authorization` or `PodDisruptionBudget db`. Null if nothing or unknown.',
    ),
  program: z.string().nullable().describe('The program started in a container, without its arguments.'),
})
export type AuditRequestItem = z.infer<typeof auditRequest>

export const certainty = z
  .enum(['exact', 'likely', 'oneOf'])
  .describe(
    'exact: the audit event proves that the request made the change. likely: no request from another user fits. ' +
      'oneOf: requests from several users fit.',
  )

export const authorQuery = z.object({ revision: revisionParam, epoch: z.coerce.number().int().min(1).optional() })

export const authorResponse = z.object({
  known: z.boolean().describe('Whether any audit events have been ingested for this cluster.'),
  request: auditRequest.nullable().describe('Null if no audit event matches this change, or if it has expired.'),
  by: change.shape.by.describe('The author. It is kept after the request has expired.'),
  covered: z.boolean().describe('False if the audit log has no events around the time of the change.'),
  certainty: certainty.nullable(),
  alternatives: z.array(auditRequest).describe('If certainty is oneOf, the requests of the other candidates.'),
  because: z
    .array(z.object({ change, request: auditRequest.nullable() }))
    .describe(
      'The chain of changes that caused a controller to act, derived from owners and deletions. The root cause is last.',
    ),
  refusedBefore: z
    .array(auditRequest)
    .describe('Up to five denied requests by the same user in the preceding 10 minutes.'),
})

export const auditKinds = ['refused', 'session', 'secret'] as const
export const exportRequestsQuery = z.object({
  kind: z
    .enum(auditKinds)
    .describe(
      'refused: denied requests. session: shells and tunnels into containers. secret: Secret reads, except by ' +
        'Kubernetes components.',
    ),
  from: instantParam.default('-24h'),
  to: instantParam.default('now'),
  user: z.string().max(200).optional().describe('Text in the user, the impersonated user, the client or an address.'),
  namespace: z
    .string()
    .max(2000)
    .optional()
    .describe('Comma-separated namespaces. A list or watch of all namespaces matches too.'),
  name: z
    .string()
    .max(300)
    .optional()
    .describe('Text in the name, or NAMESPACE/NAME. A list or watch matches too, because it returns every object.'),
  routine: z
    .enum(['true', 'false'])
    .optional()
    .describe("With false, leaves out and counts Helm's reads of its releases, and the Secret reads of controllers."),
})
export const requestsQuery = exportRequestsQuery.extend(pageParams)

export const hiddenReads = z.object({
  helm: z.number().int().describe("Helm's reads of its own release Secrets."),
  automation: z.number().int().describe('Reads by automation, with a client that people do not operate.'),
})
export type HiddenReads = z.infer<typeof hiddenReads>

export const requestsResponse = pageOf(auditRequest).extend({
  hidden: hiddenReads.describe('What `routine=false` left out of this page. Add up all pages for the total.'),
  searchedTo: time
    .optional()
    .describe('Set if the search stopped at this time before the page was full. `nextCursor` continues it.'),
})

export const clientsQuery = z.object({ from: instantParam.default('-1h'), to: instantParam.default('now') })
export const clientsResponse = z.object({
  items: z.array(
    z.object({
      user: z.string(),
      tool: z.string(),
      agent: z.string(),
      verb: z.string(),
      resource: z.string(),
      everywhere: z.boolean().describe('True for a list or watch across all namespaces.'),
      requests: z.number().int(),
      failed: z
        .number()
        .int()
        .describe('Responses with status 400 or higher, plus watches that ended within a minute.'),
      tookMs: z.number().int().describe('Total duration, excluding watches and tunnels.'),
      points: z.array(z.tuple([z.number(), z.number()])).describe('Requests per minute, for the busiest clients only.'),
    }),
  ),
  truncated: z.boolean().describe('True if only the busiest entries are listed.'),
  span: z
    .object({ requests: z.number().int(), from: time, to: time })
    .nullable()
    .describe('The stored range of the audit log. Null if no events were ingested.'),
  webhook: z.object({
    externalUrl: z.string().nullable().describe('The configured public URL of etcdscope, preferring HTTPS.'),
    needsToken: z
      .boolean()
      .describe('Whether a webhook from another account or host must authenticate, which requires HTTPS.'),
    rejected: z
      .array(z.object({ status: z.number().int(), reason: z.string(), batches: z.number().int(), lastAt: time }))
      .describe('The batches that this web server has rejected since it started, by reason.'),
  }),
})

export const auditEventsQuery = z.object({
  timeout: z.string().max(100).optional().describe('Ignored. The API server adds this parameter to every request.'),
})

/** The request body has no schema here, because lib/audit parses it. */
export const auditEventsResponse = z.object({
  stored: z.number().int(),
  doubles: z.number().int().describe('Number of events that were already stored.'),
})
