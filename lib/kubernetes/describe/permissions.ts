/** Compares two versions of a role by what they allow, however their rules are arranged. */
import { isEqualJson } from '../../core/json/isEqualJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'

export interface Permission {
  readonly verb: string
  /** Null for a URL that is not a resource. */
  readonly group: string | null
  /** The resource or the URL. */
  readonly target: string
  /** Null for all objects. RBAC has no wildcard for names. */
  readonly name: string | null
}

/** A short rule can stand for millions of permissions, because its lists multiply. */
const [maxPermissions, maxComparisons] = [50_000, 5_000_000]

const stringsOf = (list: unknown) => (Array.isArray(list) ? list.filter((one) => typeof one === 'string') : [])

export const idOf = ({ verb, group, target, name }: Permission) => JSON.stringify([verb, group, target, name])

/** Returns null if the role is too large. */
export function permissionsOf(role: JsonObject): Permission[] | null {
  const found = new Map<string, Permission>()
  let count = 0
  for (const rule of Array.isArray(role.rules) ? role.rules.filter(isJsonObject) : []) {
    const [verbs, groups, resources] = [stringsOf(rule.verbs), stringsOf(rule.apiGroups), stringsOf(rule.resources)]
    const [urls, named] = [stringsOf(rule.nonResourceURLs), stringsOf(rule.resourceNames)]
    const names = named.length === 0 ? [null] : named
    count += Math.max(1, verbs.length) * (groups.length * resources.length * names.length + urls.length)
    if (count > maxPermissions) return null
    const targets = [
      ...groups.flatMap((group) => resources.flatMap((target) => names.map((name) => ({ group, target, name })))),
      ...urls.map((target) => ({ group: null, target, name: null })),
    ]
    for (const one of targets) for (const verb of verbs) found.set(idOf({ verb, ...one }), { verb, ...one })
  }
  return [...found.values()]
}

const allows = (granted: string, wanted: string) => granted === '*' || granted === wanted

function covers(granted: Permission, wanted: Permission): boolean {
  if (!allows(granted.verb, wanted.verb) || (granted.name !== null && granted.name !== wanted.name)) return false
  const { group, target } = granted
  if (group === null || wanted.group === null) {
    const isBelow = target.endsWith('*') && wanted.target.startsWith(target.slice(0, -1))
    return group === wanted.group && (target === wanted.target || isBelow)
  }
  // A wildcard followed by a slash and a name matches that subresource of every resource.
  const isSubresource = target.startsWith('*/') && wanted.target.endsWith(target.slice(1))
  return allows(group, wanted.group) && (allows(target, wanted.target) || isSubresource)
}

export const hasWildcard = ({ verb, group, target }: Permission) => `${verb}${group}${target}`.includes('*')

export function testFor(granted: readonly Permission[]): (wanted: Permission) => boolean {
  const [ids, wide] = [new Set(granted.map(idOf)), granted.filter(hasWildcard)]
  return (wanted) =>
    ids.has(idOf(wanted)) || ids.has(idOf({ ...wanted, name: null })) || wide.some((one) => covers(one, wanted))
}

/** `kept` is the part of `lost` that remains, such as `get` after `*`. Returns null if the roles are too large. */
export function comparePermissions(before: JsonObject, after: JsonObject) {
  if (isEqualJson(before.rules ?? [], after.rules ?? [])) return { gained: [], lost: [], kept: [] }
  const [old, fresh] = [permissionsOf(before), permissionsOf(after)]
  if (old === null || fresh === null) return null
  const wildcards = [...old, ...fresh].filter(hasWildcard).length
  if (wildcards * (old.length + fresh.length) > maxComparisons) return null
  const [wasAllowed, isAllowed] = [testFor(old), testFor(fresh)]
  const lost = old.filter((one) => !isAllowed(one))
  return { gained: fresh.filter((one) => !wasAllowed(one)), lost, kept: fresh.filter(testFor(lost)) }
}
