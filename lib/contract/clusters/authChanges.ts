import { z } from 'zod'
import { instantParam, pageOf, pageParams, time } from '../api/common'
import { etcdPermission } from './liveEtcd'

/** The history of etcd's own users and roles (ADR 0230). */

const user = z.string()
const role = z.string()

const authEdit = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['auth-enabled', 'auth-disabled']) }),
  z.object({ kind: z.enum(['user-added', 'user-deleted']), user }),
  z.object({ kind: z.enum(['role-added', 'role-deleted']), role }),
  z.object({ kind: z.enum(['role-granted', 'role-revoked']), user, role }),
  z.object({
    kind: z.enum(['permission-granted', 'permission-revoked']),
    role,
    permission: etcdPermission,
    replaces: etcdPermission.shape.type.optional().describe('The type that the role had for the same keys.'),
  }),
  z
    .object({ kind: z.enum(['unseen', 'unread']), count: z.number().int() })
    .describe(
      'etcd counted changes whose content is unknown. unseen: they left no difference, as a new password does. ' +
        'unread: the users and roles could not be read.',
    ),
  z.object({ kind: z.literal('unreadable') }).describe('The users and roles could not be read in this interval.'),
])
export type AuthEdit = z.infer<typeof authEdit>

const authChange = z.object({
  id: z.string(),
  from: time.describe('The change was made after this time.'),
  to: time.describe('The change was made before this time, at which it was found.'),
  widens: z
    .boolean()
    .describe(
      'True if a user gained access, or authentication was disabled. For `unseen`, it means that a grant may have been made and undone.',
    ),
  summary: z.string().describe('One line for people. Its wording can change.'),
  edit: authEdit,
})
export type AuthChange = z.infer<typeof authChange>

export const authChangesQuery = z.object({
  from: instantParam.default('-24h'),
  to: instantParam.default('now'),
  ...pageParams,
})

export const authChangesResponse = pageOf(authChange).extend({
  readable: z.boolean().describe('Whether the last read of the users and roles succeeded. If not, a caveat says why.'),
  enabled: z.boolean().nullable().describe('Whether authentication was enabled at the last read. Null if unknown.'),
})
