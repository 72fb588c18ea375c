import { z } from 'zod'

/** Schemas for user-written profiles, which describe an application's keys. Built-in profiles have more fields. */

const word = z.string().regex(/^[a-z][a-z0-9_-]{0,39}$/, 'a word of up to 40 lowercase letters, digits, "_" and "-"')
const text = z.string().min(1).max(200)
const fields = z.preprocess(
  (written) => (typeof written === 'string' ? [written] : written),
  z.array(text).min(1).max(50),
)

/** To keep matching fast, a pattern may have only one placeholder per segment, and only one `{name...}`. */
const isPattern = (pattern: string) =>
  pattern.split('/').every((segment) => /^[^{}*]*(\{[a-zA-Z]+(\.\.\.)?\})?[^{}*]*$/.test(segment)) &&
  pattern.split('...}').length <= 2

export const keyRule = z.strictObject({
  key: text
    .refine(isPattern, 'a pattern such as workers/{name}, with at most one placeholder in each segment')
    .describe('Pattern for the end of the key, such as `workers/{name}`. With a leading slash, it is the whole key.'),
  resource: word.optional().describe('Groups the keys in History and on charts, as `PROFILE/RESOURCE`.'),
  nameField: text.optional().describe('JSON field with the name of the object, or of the leader.'),
  type: z
    .enum(['configuration', 'event', 'status', 'heartbeat'])
    .optional()
    .describe(
      'The type of an update. The default is `configuration`, or `event` with a `role`. Retention treats `event` as configuration.',
    ),
  role: z
    .enum(['leader', 'candidate', 'lock', 'instance'])
    .optional()
    .describe('What the key stands for. Of several `candidate` or `lock` keys, the oldest is the holder.'),
  leased: z.boolean().optional().describe('Matches only keys with a lease, or only keys without one.'),
  contains: text.optional().describe('Matches only values that contain this text.'),
  noise: fields.optional().describe('JSON fields whose changes do not count, such as `stats.updatedAt`.'),
  secret: z
    .union([z.literal(true), fields])
    .optional()
    .describe('JSON fields to redact, or `true` for the whole value. `leased` and `contains` do not limit this.'),
})
export type KeyRuleInput = z.infer<typeof keyRule>

export const profileMeasure = z
  .strictObject({
    key: text.optional().describe('A key below the root of the application.'),
    field: text.optional().describe('A JSON field of that key. The default is the whole value.'),
    count: word.optional().describe('A resource whose keys are counted. Set this or `key`.'),
  })
  .refine(({ key, count }) => (key === undefined) !== (count === undefined), 'either key or count')
export type ProfileMeasure = z.infer<typeof profileMeasure>

export const profileCheck = z.strictObject({
  title: text.describe('Name of the check.'),
  desired: profileMeasure.describe('Where to read the desired value.'),
  actual: profileMeasure.describe('Where to read the actual value.'),
})

export const profile = z
  .strictObject({
    name: word.describe('Name of the profile. It replaces the key rules of a built-in profile with the same name.'),
    title: text.optional().describe('Name shown in the UI.'),
    keys: z.array(keyRule).min(1).max(100).describe('The first rule that matches a key applies.'),
    checks: z.array(profileCheck).max(20).optional().describe('Desired and actual values to compare.'),
  })
  .check(({ value: { keys, checks = [] }, issues }) => {
    const reject = (path: (string | number)[], message: string) =>
      issues.push({ code: 'custom', path, input: undefined, message })
    for (const [at, { role, resource }] of keys.entries()) {
      if (role !== undefined && resource === undefined)
        reject(['keys', at], 'a rule with a resource, because it has a role')
    }
    for (const [at, check] of checks.entries()) {
      for (const side of ['desired', 'actual'] as const) {
        const { count } = check[side]
        const isKnown = count === undefined || keys.some(({ resource }) => resource === count)
        if (!isKnown) reject(['checks', at, side, 'count'], 'the resource of one of the key rules')
      }
    }
  })
export type ProfileInput = z.infer<typeof profile>
