import type { EtcdUserName, Permission } from '../auth'
import { etcdError } from '../etcdError'
import { textOfKey } from '../keyspace'
import type { Init, Message, Shape } from '../wire/codec'
import {
  authenticateRequest,
  authenticateResponse,
  authStatusResponse,
  emptyRequest,
  type header,
  headerOnly,
  nameRequest,
  namesResponse,
  roleGetResponse,
  rolePermissionRequest,
  roleRevokeRequest,
  userAddRequest,
  userPasswordRequest,
  userRoleRequest,
} from '../wire/messages'
import { type Method, propose, type ServiceContext, unary } from './node'

/** The Auth service. As in etcd, every login and every change is a Raft entry. */

type ResponseShape = Shape & { readonly header: { readonly kind: typeof header } }

export function authService(node: ServiceContext): readonly Method[] {
  const { auth } = node
  const proposeEmpty = () => propose(node, () => ({ commit: null, response: null }))

  /** Defines a method that requires the root role once authentication is enabled. */
  function rootMethod<Q extends Shape, A extends ResponseShape>(
    name: string,
    shapes: readonly [Q, A],
    work: (request: Message<Q>) => Init<A>,
  ): Method {
    return unary(node, `/etcdserverpb.Auth/${name}`, shapes, async (request: Message<Q>, caller: EtcdUserName) => {
      auth.checkRoot(caller)
      await proposeEmpty()
      return work(request)
    })
  }

  function mutatingMethod<Q extends Shape>(name: string, shape: Q, work: (request: Message<Q>) => void): Method {
    return rootMethod(name, [shape, headerOnly], (request) => {
      work(request)
      auth.revision++
      return {}
    })
  }

  return [
    unary(node, '/etcdserverpb.Auth/Authenticate', [authenticateRequest, authenticateResponse], async (request) => {
      const token = auth.logIn(request.name, request.password)
      await proposeEmpty()
      return { token }
    }),
    unary(node, '/etcdserverpb.Auth/AuthEnable', [emptyRequest, headerOnly], async () => {
      await proposeEmpty()
      auth.enable()
      return {}
    }),
    rootMethod('AuthDisable', [emptyRequest, headerOnly], () => {
      auth.disable()
      return {}
    }),
    rootMethod('AuthStatus', [emptyRequest, authStatusResponse], () => {
      return { enabled: auth.isEnabled, authRevision: auth.revision }
    }),
    mutatingMethod('UserAdd', userAddRequest, ({ name, password, options }) => {
      if (name === '') throw etcdError('userEmpty')
      if (auth.users.has(name)) throw etcdError('userExists')
      auth.users.set(name, { password: options?.noPassword ? null : password, roles: new Set() })
    }),
    rootMethod('UserGet', [nameRequest, namesResponse], ({ name }) => ({ names: [...auth.user(name).roles].sort() })),
    rootMethod('UserList', [emptyRequest, namesResponse], () => ({ names: [...auth.users.keys()].sort() })),
    mutatingMethod('UserDelete', nameRequest, ({ name }) => {
      auth.user(name)
      auth.users.delete(name)
    }),
    mutatingMethod('UserChangePassword', userPasswordRequest, ({ name, password }) => {
      auth.user(name).password = password
    }),
    mutatingMethod('UserGrantRole', userRoleRequest, ({ user, role }) => {
      auth.role(role)
      auth.user(user).roles.add(role)
    }),
    mutatingMethod('UserRevokeRole', userRoleRequest, ({ user, role }) => {
      if (!auth.user(user).roles.delete(role)) throw etcdError('roleNotGranted')
    }),
    mutatingMethod('RoleAdd', nameRequest, ({ name }) => {
      if (auth.roles.has(name)) throw etcdError('roleExists')
      auth.roles.set(name, [])
    }),
    rootMethod('RoleGet', [nameRequest, roleGetResponse], ({ name }) => ({ permissions: auth.role(name) })),
    rootMethod('RoleList', [emptyRequest, namesResponse], () => ({ names: [...auth.roles.keys()].sort() })),
    mutatingMethod('RoleDelete', nameRequest, ({ name }) => {
      auth.role(name)
      auth.roles.delete(name)
      for (const { roles } of auth.users.values()) roles.delete(name)
    }),
    mutatingMethod('RoleGrantPermission', rolePermissionRequest, ({ name, permission }) => {
      const permissions = auth.role(name)
      if (permission === null) return
      const type = permission.type === 0 ? 0 : permission.type === 1 ? 1 : 2
      permissions.splice(indexOfPermission(permissions, permission), 1, { ...permission, type })
    }),
    mutatingMethod('RoleRevokePermission', roleRevokeRequest, (request) => {
      const permissions = auth.role(request.role)
      const index = indexOfPermission(permissions, request)
      if (index === permissions.length) throw etcdError('permissionNotGranted')
      permissions.splice(index, 1)
    }),
  ]
}

/** Returns the index of the permission for exactly this range, or the array's length if there is none. */
function indexOfPermission(permissions: readonly Permission[], wanted: Pick<Permission, 'key' | 'rangeEnd'>): number {
  const found = permissions.findIndex(
    ({ key, rangeEnd }) =>
      textOfKey(key) === textOfKey(wanted.key) && textOfKey(rangeEnd) === textOfKey(wanted.rangeEnd),
  )
  return found === -1 ? permissions.length : found
}
