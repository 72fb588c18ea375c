import type { Caller, Permission } from '../auth'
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
import { type Method, type Node, propose, unary } from './node'

/** The Auth service. As in etcd, every login and every change is a Raft entry. */

type Answered = Shape & { readonly header: { readonly kind: typeof header } }

export function authService(node: Node): readonly Method[] {
  const { auth } = node
  const logged = () => propose(node, () => ({ commit: null, response: null }))

  /** Defines a method that requires the root role once authentication is enabled. */
  function managed<Q extends Shape, A extends Answered>(
    name: string,
    shapes: readonly [Q, A],
    work: (request: Message<Q>) => Init<A>,
  ): Method {
    return unary(node, `/etcdserverpb.Auth/${name}`, shapes, async (request: Message<Q>, caller: Caller) => {
      auth.checkRoot(caller)
      await logged()
      return work(request)
    })
  }

  /** Defines a method that changes users, roles or permissions. */
  function changing<Q extends Shape>(name: string, shape: Q, work: (request: Message<Q>) => void): Method {
    return managed(name, [shape, headerOnly], (request) => {
      work(request)
      auth.revision++
      return {}
    })
  }

  return [
    unary(node, '/etcdserverpb.Auth/Authenticate', [authenticateRequest, authenticateResponse], async (request) => {
      const token = auth.logIn(request.name, request.password)
      await logged()
      return { token }
    }),
    unary(node, '/etcdserverpb.Auth/AuthEnable', [emptyRequest, headerOnly], async () => {
      await logged()
      auth.enable()
      return {}
    }),
    managed('AuthDisable', [emptyRequest, headerOnly], () => {
      auth.disable()
      return {}
    }),
    managed('AuthStatus', [emptyRequest, authStatusResponse], () => {
      return { enabled: auth.isEnabled, authRevision: auth.revision }
    }),
    changing('UserAdd', userAddRequest, ({ name, password, options }) => {
      if (name === '') throw etcdError('userEmpty')
      if (auth.users.has(name)) throw etcdError('userExists')
      auth.users.set(name, { password: options?.noPassword ? null : password, roles: new Set() })
    }),
    managed('UserGet', [nameRequest, namesResponse], ({ name }) => ({ names: [...auth.user(name).roles].sort() })),
    managed('UserList', [emptyRequest, namesResponse], () => ({ names: [...auth.users.keys()].sort() })),
    changing('UserDelete', nameRequest, ({ name }) => {
      auth.user(name)
      auth.users.delete(name)
    }),
    changing('UserChangePassword', userPasswordRequest, ({ name, password }) => {
      auth.user(name).password = password
    }),
    changing('UserGrantRole', userRoleRequest, ({ user, role }) => {
      auth.role(role)
      auth.user(user).roles.add(role)
    }),
    changing('UserRevokeRole', userRoleRequest, ({ user, role }) => {
      if (!auth.user(user).roles.delete(role)) throw etcdError('roleNotGranted')
    }),
    changing('RoleAdd', nameRequest, ({ name }) => {
      if (auth.roles.has(name)) throw etcdError('roleExists')
      auth.roles.set(name, [])
    }),
    managed('RoleGet', [nameRequest, roleGetResponse], ({ name }) => ({ permissions: auth.role(name) })),
    managed('RoleList', [emptyRequest, namesResponse], () => ({ names: [...auth.roles.keys()].sort() })),
    changing('RoleDelete', nameRequest, ({ name }) => {
      auth.role(name)
      auth.roles.delete(name)
      for (const { roles } of auth.users.values()) roles.delete(name)
    }),
    changing('RoleGrantPermission', rolePermissionRequest, ({ name, permission }) => {
      const permissions = auth.role(name)
      if (permission === null) return
      const type = permission.type === 0 ? 0 : permission.type === 1 ? 1 : 2
      permissions.splice(placeOf(permissions, permission), 1, { ...permission, type })
    }),
    changing('RoleRevokePermission', roleRevokeRequest, (request) => {
      const permissions = auth.role(request.role)
      const place = placeOf(permissions, request)
      if (place === permissions.length) throw etcdError('permissionNotGranted')
      permissions.splice(place, 1)
    }),
  ]
}

/** Returns the index of the permission for exactly this range, or the array's length if there is none. */
function placeOf(permissions: readonly Permission[], wanted: Pick<Permission, 'key' | 'rangeEnd'>): number {
  const found = permissions.findIndex(
    ({ key, rangeEnd }) =>
      textOfKey(key) === textOfKey(wanted.key) && textOfKey(rangeEnd) === textOfKey(wanted.rangeEnd),
  )
  return found === -1 ? permissions.length : found
}
