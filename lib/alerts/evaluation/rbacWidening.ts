import { isJsonObject, type JsonObject } from '../../kubernetes/decode/decodeObject'
import { comparePermissions } from '../../kubernetes/describe/permissions'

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
    // A role that is too large to compare may have been widened.
    return comparePermissions(before, after)?.gained.length !== 0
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

function subjectsOf(binding: JsonObject): Set<string> {
  const subjects = Array.isArray(binding.subjects) ? binding.subjects.filter(isJsonObject) : []
  return new Set(subjects.map(({ kind, namespace, name }) => JSON.stringify([kind, namespace, name])))
}
