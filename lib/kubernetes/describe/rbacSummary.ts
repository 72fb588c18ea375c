import { groupBy } from '../../core/groupBy'
import { isEqualJson } from '../../core/json/isEqualJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import type { Difference } from './differences'
import { comparePermissions, type Permission } from './permissions'

/** Summaries of RBAC objects name who gets which role, and what a role allows. */

const isRbac = ({ apiVersion }: JsonObject) => String(apiVersion).startsWith('rbac.authorization.k8s.io/')
const objectsIn = (value: unknown) => (Array.isArray(value) ? value.filter(isJsonObject) : [])

const subjectsOf = (binding: JsonObject) =>
  objectsIn(binding.subjects).map(({ kind, namespace, name }) => `${kind} ${namespace ? `${namespace}/` : ''}${name}`)

const roleOf = ({ roleRef }: JsonObject) => (isJsonObject(roleRef) ? `${roleRef.kind} ${roleRef.name}` : null)

/** Formats a list as `[a b]`, like `kubectl describe`. Commas and slashes already have a meaning in a summary. */
function list(value: unknown): string {
  const items = Array.isArray(value) ? value : []
  return items.length > 1 ? `[${items.map((item) => item || '""').join(' ')}]` : items.join()
}

const rulesOf = (role: JsonObject) =>
  objectsIn(role.rules).map(({ verbs, resources, nonResourceURLs, resourceNames, apiGroups }) => {
    const [groups, names] = [list(apiGroups), list(resourceNames)]
    return `${list(verbs)} on ${list(resources ?? nonResourceURLs)}${groups === '' ? '' : ` (${groups})`}${names === '' ? '' : ` named ${names}`}`
  })

const mergedFields = ['verbs', 'resourceNames', 'resources'] as const

/** Writes single permissions as few rules. */
export function rulesFor(permissions: readonly Permission[]): string[] {
  const single = permissions.map(({ verb, group, target, name }) => ({
    verbs: [verb],
    apiGroups: group === null ? [] : [group],
    resources: [target],
    resourceNames: name === null ? [] : [name],
  }))
  const merged = mergedFields.reduce((rules, field) => {
    const alike = groupBy(rules, (rule) => JSON.stringify({ ...rule, [field]: rule[field].length === 0 }))
    return [...alike.values()].flatMap((some) =>
      some.slice(0, 1).map((rule) => ({ ...rule, [field]: some.flatMap((one) => one[field]) })),
    )
  }, single)
  return rulesOf({ rules: merged })
}

/** Returns null if the roles are too large to compare by their effect. */
function effectPhrases(before: JsonObject, after: JsonObject): string[] | null {
  if (isEqualJson(before.rules ?? [], after.rules ?? [])) return []
  const effect = comparePermissions(before, after)
  if (effect === null) return null
  const phrases = [
    ...rulesFor(effect.gained).map((one) => `allows ${one}`),
    ...rulesFor(effect.lost).map((one) => `no longer allows ${one}`),
    ...rulesFor(effect.kept).map((one) => `still allows ${one}`),
  ]
  return phrases.length > 0 ? phrases : ['rules rewritten with the same permissions']
}

/** Lists the permissions that a role or binding change grants and revokes. Null stands for an absent object. */
export function rbacPhrases(before: JsonObject | null, after: JsonObject | null): string[] {
  const object = after ?? before
  if (object === null || !isRbac(object)) return []
  const role = roleOf(object)
  const effect = role === null && before !== null && after !== null ? effectPhrases(before, after) : null
  if (effect !== null) return effect
  const grantsOf = (version: JsonObject | null) =>
    version === null ? [] : role === null ? rulesOf(version) : subjectsOf(version)
  const [old, current] = [grantsOf(before), grantsOf(after)]
  return [
    ...current
      .filter((one) => !old.includes(one))
      .map((one) => (role === null ? `allows ${one}` : `grants ${role} to ${one}`)),
    ...old
      .filter((one) => !current.includes(one))
      .map((one) => (role === null ? `no longer allows ${one}` : `revokes ${role} from ${one}`)),
  ]
}

/** Whether {@link rbacPhrases} describes this difference. */
export const isGrant = ({ path }: Difference): boolean => path[0] === 'subjects' || path[0] === 'rules'
