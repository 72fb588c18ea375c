import type { ClusterSettings } from '../../config/settings'
import type { EtcdAccess, EtcdPermission } from '../../contract'
import { compareVersions } from '../../core/cluster/serverVersion'
import { AppError } from '../../core/errors'
import { isPrefixRange, keyFieldsOf } from '../../core/text/keyBytes'
import type { KeyPermission } from '../connection/etcd3Responses'
import type { CallOptions, MemberConnection } from '../connection/memberConnection'
import { callDeadlineMs } from '../limits'
import { readClusterVersion } from '../metrics/scrapeMetrics'

export interface AccessSurvey extends EtcdAccess {
  /** Whether authentication is enabled. */
  readonly enabled: boolean
}

/** Every member would reject the same user, and only while authentication is enabled. */
export const isAuthError = (error: unknown): error is AppError =>
  error instanceof AppError && (error.code === 'PERMISSION_DENIED' || error.code === 'UNAUTHENTICATED')

/** Lists etcd's own users, roles and permissions. With authentication enabled, this requires the root role. */
export async function surveyAccess(
  connection: MemberConnection,
  settings: ClusterSettings,
  call: CallOptions = {},
): Promise<AccessSurvey> {
  const { access } = connection
  const names = await access.users(call)
  try {
    const users: EtcdAccess['users'] = []
    for (const name of names) users.push({ name, roles: [...(await access.rolesOf(name, call))] })
    const roles: EtcdAccess['roles'] = []
    for (const name of await access.roles(call))
      roles.push({ name, permissions: (await access.permissionsOf(name, call)).map(permissionOf) })
    // etcd enables authentication only with this user, and then refuses to remove it.
    const hasRoot = users.some(({ name, roles }) => name === 'root' && roles.includes('root'))
    return { enabled: hasRoot && (await isEnabled(connection, settings, call)), users, roles }
  } catch (error) {
    // etcd reports a user that was just deleted like a failed login. Only the first call shows a missing permission.
    if (!isAuthError(error)) throw error
    throw new AppError('UNREACHABLE', 'The users and roles changed while they were read.', { cause: error })
  }
}

/** For a connection that has just listed the users. */
async function isEnabled(
  { access, endpoint }: MemberConnection,
  { auth, tls }: ClusterSettings,
  call: CallOptions,
): Promise<boolean> {
  if (auth) return await access.acceptsLogin(call)
  if (!tls?.cert) return false
  // AuthStatus goes through Raft, and a member of etcd 3.4 panics on it. Such a member exists during an upgrade.
  const signal = AbortSignal.timeout(call.deadlineMs ?? callDeadlineMs)
  const version = await readClusterVersion(endpoint, tls, signal).catch(() => null)
  const hasAuthStatus = version !== null && compareVersions(version, '3.5.0') >= 0
  return await (hasAuthStatus ? access.isEnabled(call) : access.checksLogins(call))
}

const permissionOf = ({ type, key, rangeEnd }: KeyPermission): EtcdPermission => ({
  type,
  from: keyFieldsOf(key),
  to: rangeEnd.length === 0 ? null : keyFieldsOf(rangeEnd),
  prefix: isPrefixRange(key, rangeEnd),
})
