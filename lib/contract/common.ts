import { z } from 'zod'
import { readDuration, type Typed } from '../core/quantity'
import { readRevision, readTime } from '../core/typedTime'

/**
 * The conventions of the HTTP interface: int64 are decimal strings, ids lower-case hex, times RFC 3339 UTC with
 * milliseconds, `t` in series epoch milliseconds, sizes end in Bytes, durations in Ms.
 */

/** A non-negative int64 as a decimal string: revisions, raft numbers, lease ids. */
export const int64 = z
  .string()
  .regex(/^\d{1,19}$/, 'a decimal number')
  .describe('An int64 as a decimal string.')
/** A member or cluster id: lower-case hex. */
export const hexId = z
  .string()
  .regex(/^[0-9a-f]{1,16}$/)
  .describe('A 64-bit ID in lowercase hexadecimal.')
/** RFC 3339, milliseconds, UTC. */
export const time = z
  .string()
  .regex(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/)
  .describe('An RFC 3339 time in UTC, with milliseconds.')

/** A key: `key` when it is valid UTF-8, otherwise `keyBase64`; exactly one of the two is present. */
export const keyFields = { key: z.string().optional(), keyBase64: z.string().optional() }

export const clusterName = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/, 'letters, digits, ".", "_" and "-", at most 63')

/** Text that the reader understands; a refusal says why. */
export function typed(read: (text: string) => Typed<unknown>) {
  return z
    .string()
    .max(100)
    .superRefine((text, context) => {
      const result = read(text)
      if ('fault' in result) context.addIssue({ code: 'custom', message: `it ${result.fault}` })
    })
}

/** An instant given by a person or a script; lib/query/common/instant.ts makes it milliseconds. */
export const instantParam = typed((text) => readTime(text, { nowMs: 0, zone: 'utc' })).describe(
  'An RFC 3339 time, a date, Unix seconds or milliseconds, "now", or a relative time such as "-1h". The ' +
    'default time zone is UTC.',
)

/** How wide something is: milliseconds, or a duration such as `30s`. */
export const durationParam = typed((text) => (/^\d{1,12}$/.test(text) ? { value: text } : readDuration(text))).describe(
  'Milliseconds, or a duration such as "30s".',
)

/** A revision of a request; separators between its thousands, as screens and spreadsheets write them, are left out. */
export const revisionParam = z
  .string()
  .max(40)
  .transform((text) => readRevision(text) ?? text)
  .pipe(int64)

/** A moment of the record: a revision (`12345`), otherwise an instant as {@link instantParam} takes it. */
export const atParam = z
  .string()
  .min(1)
  .max(60)
  .transform((text) => readRevision(text) ?? text)

/** Of an answer about a key or a prefix. */
export const meant = z
  .string()
  .optional()
  .describe(
    'The key or prefix that was used because the requested one had no match. The two differ by a leading slash.',
  )

export const pageParams = {
  limit: z.coerce.number().int().min(1).max(1000).default(100),
  cursor: z.string().max(512).optional(),
}

/** Wraps an item schema as a page; `nextCursor` is null on the last one. */
export function pageOf<T extends z.ZodType>(item: T) {
  return z.object({ items: z.array(item), nextCursor: z.string().nullable() })
}

/** RFC 9457 problem details; `parameter` names the request parameter at fault. */
export const problem = z.object({
  type: z.string(),
  title: z.string(),
  status: z.number().int(),
  detail: z.string(),
  code: z.string(),
  parameter: z.string().optional(),
  nearest: z
    .object({
      epoch: z.number().int(),
      fromRevision: int64,
      toRevision: int64,
      from: time.nullable(),
      to: time.nullable(),
    })
    .nullable()
    .optional()
    .describe('For NOT_COVERED errors, the nearest recorded range.'),
})
export type Problem = z.infer<typeof problem>
