import { AppError } from '../../core/errors'
import type { KeyPermission } from '../connection/etcd3Responses'
import type { CallOptions, MemberConnection } from '../connection/memberConnection'

export interface AccessSurvey {
  /** Whether authentication is enabled. Null if this etcd version does not report it. */
  readonly enabled: boolean | null
  readonly users: readonly { readonly name: string; readonly roles: readonly string[] }[]
  readonly roles: readonly { readonly name: string; readonly permissions: readonly KeyPermission[] }[]
}

/** Lists etcd's own users, roles and permissions. With authentication enabled, this requires the root role. */
export async function surveyAccess(connection: MemberConnection, call: CallOptions = {}): Promise<AccessSurvey> {
  const { access } = connection
  const users: { name: string; roles: readonly string[] }[] = []
  for (const name of await access.users(call)) users.push({ name, roles: await access.rolesOf(name, call) })
  const roles: { name: string; permissions: readonly KeyPermission[] }[] = []
  for (const name of await access.roles(call)) {
    roles.push({ name, permissions: await access.permissionsOf(name, call) })
  }
  return { enabled: await enabled(connection, call), users, roles }
}

async function enabled({ access }: MemberConnection, call: CallOptions): Promise<boolean | null> {
  try {
    return await access.isEnabled(call)
  } catch (error) {
    if (error instanceof AppError && error.code === 'UNSUPPORTED') return null
    throw error
  }
}
