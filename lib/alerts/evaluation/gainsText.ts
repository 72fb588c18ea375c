import { groupBy } from '../../core/groupBy'
import type { Subject } from '../../kubernetes/dependencies/rbac'
import type { Permission } from '../../kubernetes/describe/permissions'
import { rulesFor } from '../../kubernetes/describe/rbacSummary'
import { forMessage, hidden, withoutUuids } from '../../kubernetes/redact/forMessage'
import { shorten } from '../notify/message/shorten'
import type { Gain, Widening } from './rbacWidening'

/** Says who gained what, as in "Group staff gained get on secrets cluster-wide through ClusterRole view." */

const maxPermissions = 200
const maxNameLength = 253
const maxSubjectsLength = 150
const maxRulesLength = 200
const maxTextLength = 600

export function gainsText(
  writtenId: string,
  { gains, extent, isExact, missingRoleId }: Widening & { readonly isExact: boolean; readonly missingRoleId?: string },
): string {
  if (missingRoleId !== undefined) {
    const kind = missingRoleId.startsWith('clusterroles/') ? 'ClusterRole' : 'Role'
    return `No subject can do more yet. The ${kind} ${shownName(missingRoleId.split('/').at(-1) ?? '')} does not exist.`
  }
  const reason = isExact ? 'the roles are too large to compare' : 'not all roles and bindings are known'
  if (gains.length === 0)
    return isExact && extent === 'all'
      ? 'No subject can do more yet.'
      : `Who gained what is unknown, because ${reason}.`
  let isTruncated = extent !== 'all'
  /** Joins as many items as fit. Only a first item that is too long by itself is cut. */
  function joined(items: readonly string[], separator: string, maxLength: number): string {
    let text = items[0] ?? ''
    for (const item of items.slice(1)) {
      if (text.length + separator.length + item.length > maxLength) break
      text += separator + item
    }
    if (text.length <= maxLength && text === items.join(separator)) return text
    isTruncated = true
    return text.length > maxLength ? shorten(text, maxLength) : `${text} ${hidden}`
  }
  function whatOf({ binding: { namespace, roleId }, permissions }: Gain): string {
    const isClusterRole = roleId.startsWith('clusterroles/')
    // The viewers of a namespace see the alerts of its bindings, but must not see the names in a ClusterRole.
    const hidesNames = isClusterRole && writtenId.startsWith('rolebindings/')
    const listed = permissions.toSorted((a, b) => rankOf(a) - rankOf(b)).slice(0, maxPermissions)
    isTruncated ||= listed.length < permissions.length
    const shown = listed.map((permission) => shownPermission(permission, hidesNames))
    const rules = rulesFor([...new Map(shown.map((permission) => [JSON.stringify(permission), permission])).values()])
    const where = namespace === null ? 'cluster-wide' : `in namespace ${namespace}`
    const isIndirect = writtenId.startsWith('clusterroles/') && roleId !== writtenId
    const through = isIndirect ? ` through ClusterRole ${shownName(roleId.slice('clusterroles/'.length))}` : ''
    return `${joined(rules, ', ', maxRulesLength)} ${where}${through}`
  }
  const sentences = [...groupBy(gains, whatOf)].map(([what, alike]) => {
    const subjects = [...new Set(alike.map(({ subject }) => shownSubject(subject)))]
    return `${joined(subjects, ', ', maxSubjectsLength)} ${isExact ? 'gained' : 'may have gained'} ${what}.`
  })
  const text = joined(sentences, ' ', maxTextLength)
  return [text, isTruncated && 'The list is truncated.', !isExact && 'Not all roles and bindings are known.']
    .filter(Boolean)
    .join(' ')
}

/** A long list must not push out the permissions that lead to others. */
function rankOf({ verb, target }: Permission): number {
  if (target === '*') return 0
  return target === 'secrets' || ['escalate', 'bind', 'impersonate'].includes(verb) ? 1 : 2
}

/** The name of a user can be any text. PostgreSQL cannot store a null character. */
const shownName = (name: string) =>
  name.length > maxNameLength ? hidden : forMessage('words', name).replace(/[\p{Cc}\p{Cs}]/gu, '\ufffd')

const shownPermission = ({ verb, group, target, name }: Permission, hidesName: boolean): Permission => ({
  verb: shownName(verb),
  group: group && shownName(group),
  target: shownName(target),
  name: name === null ? null : hidesName ? hidden : forMessage('name', shownName(name)),
})

function shownSubject({ kind, name }: Subject): string {
  const [, namespace, account] = (kind === 'User' && /^system:serviceaccount:([^:]+):(.+)$/.exec(name)) || []
  return withoutUuids(
    account === undefined ? `${kind} ${shownName(name)}` : `ServiceAccount ${shownName(`${namespace}/${account}`)}`,
  )
}
