import { z } from 'zod'
import { instantParam, pageOf, pageParams, time } from '../api/common'
import { logKinds, logLevels, logSourceTypes } from './logKinds'

/** The facts that were read from a line. Each is absent if the line does not state it. */
export const logFields = z
  .object({
    tookMs: z.number().describe('The duration of the operation. For a late heartbeat, the delay.'),
    waitMs: z.number().describe('The part of a traced request that was spent waiting for Raft.'),
    operation: z.string().describe('The type of request, such as `range`, `put`, `txn` or `lease_revoke`.'),
    key: z.string().describe('The first key of the request. For a range, the prefix that it covers.'),
    prefix: z.string().describe('The prefix of a range, or the first two segments of a single key.'),
    namespace: z.string().describe('The Kubernetes namespace of the key.'),
    isKeyHidden: z.boolean().describe('The key is outside the recorded scope, or the caller may not see it.'),
    isRange: z.boolean(),
    limit: z.number().describe('The page size of a range. Absent for an unpaginated range.'),
    requestBytes: z.number(),
    responseBytes: z.number(),
    responseCount: z.number(),
    remote: z.string().describe('The address of the client, or of a rejected connection.'),
    user: z.string(),
    peer: z.string().describe('The ID of the other member that the line is about, in hex.'),
    endpoint: z.enum(['peer', 'client']).describe('The listener that rejected a connection.'),
    driftMs: z.number(),
    bytes: z.number().describe('The size of a snapshot.'),
    revision: z.string(),
    term: z.number(),
    role: z.string().describe('The new Raft role.'),
    voters: z.array(z.string()).describe('The IDs of the voting members in a new configuration, in hex.'),
    learners: z.array(z.string()),
    signal: z.string(),
    alarm: z.string(),
    version: z.string(),
    name: z.string().describe('The name under which the member starts.'),
    memberId: z.string().describe('The ID of the member that wrote the line, in hex.'),
    sourceMemberId: z.string().describe('For a line without `memberId`, that of the other lines of its file or Pod.'),
    error: z.string(),
    stack: z.string().describe('The innermost functions of a panic, one per line.'),
    isTimeEstimated: z.boolean().describe('The line has no timestamp of its own, or its time zone was assumed.'),
    details: z.record(z.string(), z.string()).describe('Other fields of the line that cannot contain user data.'),
  })
  .partial()
export type LogFields = z.infer<typeof logFields>

export const logLine = z.object({
  id: z.string(),
  at: time,
  member: z.string(),
  level: z.enum(logLevels),
  kind: z.enum(logKinds),
  message: z.string(),
  fields: logFields,
})
export type LogLine = z.infer<typeof logLine>

/** etcd does not restrict member names. They are limited here, because the name is stored with every log line. */
export const logMemberName = z
  .string()
  .trim()
  .regex(/^[^\p{Cc}\p{Cs}]{1,128}$/u, 'a member name of at most 128 characters')

export const logTimeZone = z.string().refine((timeZone) => {
  try {
    return new Intl.DateTimeFormat('en', { timeZone }) !== null
  } catch {
    return false
  }
}, 'a time zone such as UTC or Europe/Berlin')

export const logRangeQuery = z.object({
  from: instantParam.default('-1h'),
  to: instantParam.default('now'),
  member: logMemberName.optional().describe('The name of a member.'),
})

export const logLinesQuery = logRangeQuery.extend({
  level: z.enum(logLevels).optional().describe('The lowest level to include.'),
  kind: z.enum(logKinds).optional(),
  order: z.enum(['asc', 'desc']).default('desc'),
  ...pageParams,
})
export const logLinesResponse = pageOf(logLine)

const requestGroup = z.object({
  prefixes: z.array(z.string()).describe('Empty if the keys are hidden or etcd did not log them.'),
  clients: z.array(z.string()).describe('IP addresses. By default, etcd logs them only for calls over 300 ms.'),
  users: z.array(z.string()),
  members: z.array(z.string()),
  operations: z.array(z.string()),
  requests: z.number().int(),
  unpaginated: z.number().int().describe('The number of range reads without a limit.'),
  bytes: z.number().describe('The total size of the requests and responses.'),
  maxBytes: z.number(),
  maxKeys: z.number().nullable(),
  maxTookMs: z.number(),
  lastAt: time,
})
export type LogRequestGroup = z.infer<typeof requestGroup>

export const logRequestsResponse = z.object({
  byPrefix: z.array(requestGroup).describe('Largest total first.'),
  byClient: z.array(requestGroup).describe('Largest total first.'),
  expensive: z.number().int().describe('The number of large requests. etcd logs only those that were also slow.'),
  delayed: z.number().int().describe('The number of small requests that were slow. They are not in the groups.'),
  unsized: z.number().int().describe('The number of slow requests whose size etcd did not log.'),
  truncated: z.boolean().describe('True if only the newest lines were read, or only the largest groups are listed.'),
})

const logStop = z.object({
  member: z.string(),
  at: time,
  outcome: z
    .enum(['signal', 'panic', 'fatal', 'exited', 'restarted', 'unresponsive'])
    .describe(
      'signal: asked to stop. panic, fatal: ended by an error. exited: only systemd or the kernel logged the end. ' +
        'restarted: started again without a logged end. unresponsive: stopped responding without a logged end.',
    ),
  lines: z.array(logLine).describe('The last lines, oldest first.'),
})
export type LogStop = z.infer<typeof logStop>
export const logStopsResponse = z.object({ items: z.array(logStop).describe('Newest first.'), truncated: z.boolean() })

const logSource = z.object({
  member: z.string().describe('Empty for a Pod selector that could not be resolved.'),
  isUnknownMember: z.boolean().describe('True if the members are known and none has this name.'),
  type: z.enum(logSourceTypes),
  name: z.string().describe('The file or Pod. Empty for a push.'),
  state: z.enum(['reading', 'failing', 'stopped', 'received']).describe('A push or an import is `received`.'),
  error: z.string().nullable(),
  lines: z.number().int().describe('The lines read since the source was opened. For a push, all lines received.'),
  unrecognized: z.number().int().describe('How many of those lines were in no known format.'),
  lastLineAt: time.nullable(),
  updatedAt: time,
})
export type LogSource = z.infer<typeof logSource>
export const logSourcesResponse = z.object({
  items: z.array(logSource),
  membersWithoutSource: z.array(z.string()),
})

export const sendLogsQuery = z.object({
  member: logMemberName.optional().describe('The member of the records that have no `member` field.'),
  timeZone: logTimeZone.optional().describe('The zone of lines that have no zone and no record time.'),
})
export const sendLogsResponse = z.object({
  stored: z.number().int(),
  duplicates: z.number().int(),
  dropped: z.number().int(),
  unrecognized: z.number().int(),
})
