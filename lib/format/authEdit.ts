import type { AuthEdit, EtcdPermission } from '../contract'
import { printKey, printKeyName } from '../core/text/printedKey'
import { plural } from './units'

/** Describes etcd's permissions and their changes, for pages, the terminal and alerts. */

const verbs = { read: 'read', write: 'write', readwrite: 'read and write' } as const

export function permissionText({ type, from, to, prefix }: EtcdPermission): string {
  const first = printKeyName(from)
  if (to === null) return `${verbs[type]} the key ${first}`
  if (to.key === '\0') return `${verbs[type]} ${prefix ? 'every key' : `every key from ${first} on`}`
  return `${verbs[type]} the keys ${prefix ? `under ${first}` : `from ${first} to before ${printKeyName(to)}`}`
}

/** Null for a change that widens no access. */
export function wideningOf({ widens, edit }: { readonly widens: boolean; readonly edit: AuthEdit }) {
  if (!widens) return null
  return edit.kind === 'unseen' ? 'may be wider' : 'wider'
}

export function authEditText(edit: AuthEdit): string {
  // Like a key, a name can have characters that are invisible or that control a terminal.
  const user = 'user' in edit ? printKey(edit.user) : ''
  const role = 'role' in edit ? printKey(edit.role) : ''
  switch (edit.kind) {
    case 'auth-enabled':
      return 'Authentication was enabled'
    case 'auth-disabled':
      return 'Authentication was disabled'
    case 'user-added':
      return `User ${user} was added`
    case 'user-deleted':
      return `User ${user} was deleted`
    case 'role-added':
      return `Role ${role} was added`
    case 'role-deleted':
      return `Role ${role} was deleted`
    case 'role-granted':
      return `User ${user} was granted the role ${role}`
    case 'role-revoked':
      return `User ${user} lost the role ${role}`
    case 'permission-granted':
      return `Role ${role} may now ${permissionText(edit.permission)}${edit.replaces ? ` (before: ${verbs[edit.replaces]})` : ''}`
    case 'permission-revoked':
      return `Role ${role} lost the permission to ${permissionText(edit.permission)}`
    case 'unseen':
      return `${plural(edit.count, 'change')} left no visible difference, such as a new password or a grant that was undone`
    case 'unread':
      return `${plural(edit.count, 'change')} of users or roles could not be read`
    case 'unreadable':
      return 'etcdscope was not allowed to read the users and roles'
  }
}
