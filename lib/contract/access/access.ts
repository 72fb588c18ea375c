import { z } from 'zod'
import { clusterName, time } from '../api/common'
import { tokenRoles } from './permissions'

export const role = z
  .enum(tokenRoles)
  .describe(
    'A viewer can read. An editor can also manage alerts, silences and channels. An admin can also manage ' +
      'clusters, retention, users and tokens. A sender (tokens only) can only send audit events and logs.',
  )
const namespaceName = z
  .string()
  .regex(
    /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/,
    'a namespace has only lowercase letters, digits and hyphens, as in shop-eu',
  )

/** A role and the clusters and namespaces that it applies to. */
export const grant = z.object({
  role,
  clusters: z.array(clusterName).min(1).max(500).nullable().describe('Accessible clusters. Null means all clusters.'),
  namespaces: z
    .array(namespaceName)
    .min(1)
    .max(500)
    .nullable()
    .describe('Limits access to keys in these namespaces. Null means all keys, including those outside any namespace.'),
})
export type Grant = z.infer<typeof grant>

/** `null` and `never` mean no expiry. Any other value is a duration from now or an expiry time. */
const tokenLifetime = z
  .string()
  .max(100)
  .nullable()
  .default('90d')
  .describe('A lifetime such as "90d", or an expiry time. Null means the token never expires.')

export const tokenInput = z.strictObject({
  name: z.string().trim().min(1, 'a name is required').max(120),
  role,
  clusters: grant.shape.clusters.default(null),
  namespaces: grant.shape.namespaces.default(null),
  expiresAt: tokenLifetime,
})

export const apiToken = grant.extend({
  id: z.string(),
  name: z.string(),
  createdAt: time,
  createdBy: z.string().nullable().describe('Null if authentication was disabled.'),
  expiresAt: time.nullable().describe('Null if the token never expires.'),
  usedAt: time.nullable().describe('Accurate to one minute.'),
})
export type ApiToken = z.infer<typeof apiToken>

export const createdToken = apiToken.extend({
  token: z.string().describe('Returned only once. Only a hash of the token is stored.'),
})

/** Allows the characters of email addresses, so that an email address can be a user name. */
const userName = z
  .string()
  .trim()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._@+-]{0,99}$/, 'letters, digits, ".", "_", "@", "+" and "-", at most 100')

/** Only the length is checked, as NIST recommends: https://pages.nist.gov/800-63-4/sp800-63b.html */
const newPassword = z.string().min(12, 'must have at least 12 characters').max(200)

export const sessionResponse = z.object({
  signIn: z.object({
    needed: z.boolean().describe('Whether every user must sign in.'),
    ownerOnly: z
      .boolean()
      .describe("Whether only the server's own account has access without credentials. This is the default."),
    provider: z.string().nullable().describe('Display name of the identity provider.'),
    firstAdmin: z
      .boolean()
      .describe('True until the first admin is created. The setup link is printed in the terminal.'),
  }),
  user: grant
    .extend({
      name: z
        .string()
        .nullable()
        .describe("Null for the server's own account, a guest of the demo, and if authentication is disabled."),
      via: z.enum(['open', 'guest', 'session', 'token', 'proxy']),
      hasPassword: z.boolean().describe('Whether the user has a local password.'),
    })
    .nullable()
    .describe('The current user. Null if the caller must sign in.'),
})
export type SessionResponse = z.infer<typeof sessionResponse>

export const providerQuery = z.object({
  to: z.string().default('/').describe('The etcdscope page to return to after sign-in.'),
})

export const signInInput = z.strictObject({ name: z.string().trim().min(1).max(200), password: z.string().max(200) })
export type SignInInput = z.infer<typeof signInInput>

export const linkInput = z.strictObject({
  link: z.string().min(1).max(200).describe('The value of `link=` in the one-time URL.'),
  name: userName.optional().describe('User name. Required only when creating the first admin.'),
  password: newPassword,
})
export type LinkInput = z.infer<typeof linkInput>

export const ownerLinkInput = z.strictObject({
  link: z.string().min(1).max(200).describe('The value of `owner=` in the one-time URL.'),
})
export const ownerLinkResponse = z.object({
  browserKey: z.string().describe('The cookie counts only in a request that has this query parameter too.'),
})

export const passwordInput = z.strictObject({ current: z.string().max(200), password: newPassword })

export const user = grant.extend({
  id: z.string(),
  name: z.string(),
  source: z.enum(['local', 'oidc']),
  hasPassword: z.boolean().describe('False for a local user who has not used the one-time link yet.'),
  createdAt: time,
  seenAt: time.nullable().describe('Accurate to one minute.'),
  sessions: z
    .array(
      z.object({
        since: time,
        usedAt: time.describe('Accurate to one minute.'),
        address: z.string().nullable(),
        agent: z.string().nullable().describe('The User-Agent header of the browser.'),
      }),
    )
    .describe('Most recently used first.'),
})
export type User = z.infer<typeof user>

export const userInput = z.strictObject({
  name: userName,
  role: role.refine((given) => given !== 'sender', 'the sender role is only available for tokens'),
  clusters: grant.shape.clusters.default(null),
  namespaces: grant.shape.namespaces.default(null),
})

export const userLink = z.object({
  link: z.string().describe('One-time link for setting a password, relative to the etcdscope URL.'),
  expiresAt: time,
})
export const createdUser = userLink.extend({ user })
