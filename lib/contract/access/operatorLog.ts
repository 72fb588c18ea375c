import { z } from 'zod'
import { pageParams, time } from '../api/common'
import { chainHash } from '../history/change'

/** A change that a user made in etcdscope, with the state before and after it. */
export const operatorLogEntry = z.object({
  seq: z.number().int(),
  at: time,
  by: z.string().nullable().describe('Null if authentication was disabled.'),
  kind: z.enum([
    'alert rule',
    'alert',
    'silence',
    'channel',
    'retention',
    'user',
    'token',
    'purge',
    'cluster',
    'incident note',
    'unsealing',
    'repair',
  ]),
  name: z.string(),
  note: z.string().nullable().describe('Details that are not visible in before and after.'),
  before: z
    .record(z.string(), z.unknown())
    .nullable()
    .describe('The previous state, without secrets. Null if the item was created.'),
  after: z.record(z.string(), z.unknown()).nullable().describe('The new state. Null if the item was deleted.'),
})
export type OperatorLogEntry = z.infer<typeof operatorLogEntry>

export const operatorLogQuery = z.object({
  head: chainHash.optional().describe('A previously saved head hash to look for in the hash chain.'),
  ...pageParams,
})

export const operatorLogResponse = z.object({
  items: z.array(operatorLogEntry),
  nextCursor: z.string().nullable(),
  proof: z
    .object({
      ok: z.boolean(),
      entries: z.number().int().describe('Number of verified entries.'),
      head: z.string().describe('Hash of the newest entry. Save it to verify the log up to this point later.'),
      firstBad: z.object({ seq: z.number().int(), reason: z.string() }).nullable(),
      holdsHead: z
        .boolean()
        .nullable()
        .default(null)
        .describe('Whether the chain contains the requested head hash. Null if none was requested.'),
    })
    .nullable()
    .describe('Integrity check result. Returned on the first page only.'),
})
export type OperatorLogResponse = z.infer<typeof operatorLogResponse>
