import type { AuthEdit, EtcdAccess, EtcdPermission } from '../../contract'
import { type KeyBounds, keyOf, keyRange } from '../../core/text/keyBytes'

/** Compares two states of etcd's users and roles. Each edit stands for one request that etcd has counted. */

export interface JudgedEdit {
  readonly edit: AuthEdit
  /** True if it lets a user do something that the user could not do before. */
  readonly widens: boolean
}

export function accessEdits(before: EtcdAccess, after: EtcdAccess): JudgedEdit[] {
  const was = indexOf(before)
  const is = indexOf(after)
  const edits: JudgedEdit[] = []
  const add = (edit: AuthEdit, widens = false) => edits.push({ edit, widens })
  const isNewFor = (user: string, permission: EtcdPermission) => {
    const roles = was.users.get(user) ?? []
    const held = roles.flatMap((role) => was.roles.get(role) ?? [])
    return !roles.includes('root') && !covers(held, permission)
  }

  for (const [role, permissions] of is.roles) {
    if (!was.roles.has(role)) add({ kind: 'role-added', role })
    const old = new Map(was.roles.get(role)?.map((permission) => [rangeId(permission), permission]))
    for (const permission of permissions) {
      const replaces = old.get(rangeId(permission))?.type
      old.delete(rangeId(permission))
      if (replaces === permission.type) continue
      const widens = after.users.some(({ name, roles }) => roles.includes(role) && isNewFor(name, permission))
      add({ kind: 'permission-granted', role, permission, ...(replaces && { replaces }) }, widens)
    }
    for (const permission of old.values()) add({ kind: 'permission-revoked', role, permission })
  }
  const deletedRoles = [...was.roles.keys()].filter((role) => !is.roles.has(role))
  for (const [user, roles] of is.users) {
    if (!was.users.has(user)) add({ kind: 'user-added', user })
    const old = was.users.get(user) ?? []
    for (const role of roles.filter((one) => !old.includes(one))) {
      // etcd demands the role root for the user root before it enables authentication.
      const widens = role === 'root' ? user !== 'root' : is.roles.get(role)?.some((one) => isNewFor(user, one))
      add({ kind: 'role-granted', user, role }, widens)
    }
    // The deletion of a role revokes it from its users.
    for (const role of old.filter((one) => !roles.includes(one) && !deletedRoles.includes(one)))
      add({ kind: 'role-revoked', user, role })
  }
  for (const user of was.users.keys()) if (!is.users.has(user)) add({ kind: 'user-deleted', user })
  for (const role of deletedRoles) add({ kind: 'role-deleted', role })
  return edits
}

const indexOf = ({ users, roles }: EtcdAccess) => ({
  users: new Map(users.map(({ name, roles }) => [name, roles])),
  roles: new Map(roles.map(({ name, permissions }) => [name, onePerRange(permissions)])),
})

/** A grant usually replaces the role's permission for its range. If another range has the same start, etcd can keep both. */
function onePerRange(permissions: readonly EtcdPermission[]): EtcdPermission[] {
  const merged = new Map<string, EtcdPermission>()
  for (const one of permissions) {
    const isSameType = (merged.get(rangeId(one)) ?? one).type === one.type
    merged.set(rangeId(one), isSameType ? one : { ...one, type: 'readwrite' })
  }
  return [...merged.values()]
}

const rangeId = ({ from, to }: EtcdPermission) => JSON.stringify([from.key, from.keyBase64, to?.key, to?.keyBase64])

function covers(held: readonly EtcdPermission[], wanted: EtcdPermission): boolean {
  const allows = ({ type }: EtcdPermission, verb: string) => type === verb || type === 'readwrite'
  return ['read', 'write']
    .filter((verb) => allows(wanted, verb))
    .every((verb) => isWithin(boundsOf(wanted), held.filter((one) => allows(one, verb)).map(boundsOf)))
}

/** No key is empty, so this is the first one. As the end of a range, it means that there is no end. */
const firstKey = Uint8Array.of(0)

function boundsOf({ from, to }: EtcdPermission): KeyBounds {
  if (to === null) return keyRange(keyOf(from))
  return { from: from.key === '' ? firstKey : keyOf(from), to: to.key === '\0' ? new Uint8Array(0) : keyOf(to) }
}

function isWithin({ from, to }: KeyBounds, ranges: readonly KeyBounds[]): boolean {
  let reached = from
  for (const range of ranges.toSorted((a, b) => Buffer.compare(a.from, b.from))) {
    if (Buffer.compare(range.from, reached) > 0) break
    if (range.to.length === 0) return true
    if (Buffer.compare(range.to, reached) > 0) reached = range.to
  }
  return to.length > 0 && Buffer.compare(reached, to) >= 0
}
