import { isJsonObject, type JsonObject } from '../../kubernetes/decode/decodeObject'

/**
 * Returns true if a change to a Role, ClusterRole or binding gives a subject more access. That is the case for a new
 * binding, an added subject or an added permission. A new role only counts if it aggregates into other roles. A new
 * role that an existing binding already refers to is not detected.
 */
export function widensAccess(before: JsonObject | null, after: JsonObject): boolean {
  if (Array.isArray(after.rules) || isJsonObject(after.aggregationRule)) {
    if (before === null) return aggregatesIntoOthers(after)
    // A built-in aggregated role only copies rules from other roles. The change is reported for the source role.
    if (isJsonObject(after.aggregationRule) && hasLabel(after, isBuiltIn)) return false
    return rulesWidened(permissionsOf(before), permissionsOf(after))
  }
  if (!isJsonObject(after.roleRef)) return false
  const added = subjectsOf(after)
  if (before === null || JSON.stringify(before.roleRef) !== JSON.stringify(after.roleRef)) return added.size > 0
  const known = subjectsOf(before)
  return [...added].some((subject) => !known.has(subject))
}

/** Kubernetes operators use these labels to give roles such as `edit` access to their resources. */
const aggregatesIntoOthers = (role: JsonObject) =>
  hasLabel(role, (label, value) => label.startsWith('rbac.authorization.k8s.io/aggregate-to-') && value === 'true')

const isBuiltIn = (label: string) => label === 'kubernetes.io/bootstrapping'

function hasLabel(role: JsonObject, matches: (label: string, value: unknown) => boolean): boolean {
  const labels = isJsonObject(role.metadata) && isJsonObject(role.metadata.labels) ? role.metadata.labels : {}
  return Object.entries(labels).some(([label, value]) => matches(label, value))
}

interface Permission {
  readonly group: string
  readonly resource: string
  readonly verb: string
  readonly name: string
  readonly url: string
}

/** Expands a role's rules into single permissions. `*` matches everything, and '' marks a field that does not apply. */
function permissionsOf(role: JsonObject): Permission[] {
  const rules = Array.isArray(role.rules) ? role.rules.filter(isJsonObject) : []
  return rules.flatMap((rule) => {
    const verbs = stringsOf(rule.verbs)
    const urls = stringsOf(rule.nonResourceURLs)
    const names = stringsOf(rule.resourceNames)
    const resources = stringsOf(rule.resources).flatMap((resource) =>
      stringsOf(rule.apiGroups).flatMap((group) =>
        (names.length === 0 ? ['*'] : names).map((name) => ({ group, resource, name, url: '' })),
      ),
    )
    const targets = [...resources, ...urls.map((url) => ({ group: '', resource: '', name: '', url }))]
    return targets.flatMap((target) => verbs.map((verb) => ({ ...target, verb })))
  })
}

function rulesWidened(before: readonly Permission[], after: readonly Permission[]): boolean {
  return after.some((wanted) => !before.some((granted) => covers(granted, wanted)))
}

function covers(granted: Permission, wanted: Permission): boolean {
  return (
    allows(granted.verb, wanted.verb) &&
    allows(granted.group, wanted.group) &&
    resourceAllows(granted.resource, wanted.resource) &&
    allows(granted.name, wanted.name) &&
    (granted.url === wanted.url || (granted.url.endsWith('*') && wanted.url.startsWith(granted.url.slice(0, -1))))
  )
}

const allows = (granted: string, wanted: string) => granted === '*' || granted === wanted

/** `*` matches every resource. A wildcard followed by a slash and a name matches that subresource of every resource. */
function resourceAllows(granted: string, wanted: string): boolean {
  if (allows(granted, wanted)) return wanted !== '' || granted === ''
  return granted.startsWith('*/') && wanted.endsWith(granted.slice(1))
}

function subjectsOf(binding: JsonObject): Set<string> {
  const subjects = Array.isArray(binding.subjects) ? binding.subjects.filter(isJsonObject) : []
  return new Set(subjects.map(({ kind, namespace, name }) => JSON.stringify([kind, namespace, name])))
}

function stringsOf(list: unknown): string[] {
  return Array.isArray(list) ? list.filter((one) => typeof one === 'string') : []
}
