import { isJsonObject, type JsonObject } from '../../kubernetes/decode/decodeObject'
import type { Subject } from '../../kubernetes/dependencies/rbac'
import { AccessComparison } from '../../kubernetes/dependencies/rbacAccess'
import { type Binding, type RbacObjects, type Role, subjectId } from '../../kubernetes/dependencies/rbacObjects'
import { comparePermissions, type Permission } from '../../kubernetes/describe/permissions'

export interface Gain {
  readonly subject: Subject
  readonly binding: Binding
  readonly permissions: readonly Permission[]
}

export interface Widening {
  /** Whether a role now allows more than it did, with or without a binding. */
  readonly widensRole: boolean
  /** Those of cluster-wide bindings come first. */
  readonly gains: readonly Gain[]
  /** `gains` is incomplete unless this is `all`. */
  readonly extent: 'all' | 'truncated' | 'too-large'
}

/** No message has room for more. */
const maxGains = 20

/** Compares what subjects can do before and after the write of one object. `objects` is the state before it. */
export function wideningBy(
  objects: RbacObjects,
  written: Role | Binding,
  customClusterScoped?: ReadonlySet<string>,
): Widening {
  const access = new AccessComparison(objects, customClusterScoped)
  const byRole =
    written.type === 'role'
      ? access.gainsOfRoles(written)
      : new Map([[written.roleId, access.permissionsOfRole(written.roleId)]])
  const widensRole = written.type === 'role' && byRole.size > 0
  const bindings = written.type === 'role' ? [...byRole.keys()].flatMap((id) => objects.bindingsOfRole(id)) : [written]
  const gains: Gain[] = []
  // The order must not depend on how the objects were loaded, or a backtest would name other subjects.
  for (const binding of bindings.sort((a, b) => (a.id < b.id ? -1 : 1))) {
    for (const subject of binding.subjects) {
      const permissions = access.lackedBy(subject, binding, byRole.get(binding.roleId) ?? [])
      if (access.isExhausted) return { widensRole, gains, extent: 'too-large' }
      if (permissions.length === 0 || gains.some((gain) => repeats(gain, subject, binding))) continue
      if (gains.length === maxGains) return { widensRole, gains, extent: 'truncated' }
      gains.push({ subject, binding, permissions })
    }
  }
  return { widensRole, gains, extent: access.isExhausted ? 'too-large' : 'all' }
}

const repeats = (gain: Gain, subject: Subject, { roleId, namespace }: Binding) =>
  gain.binding.roleId === roleId &&
  (gain.binding.namespace === null || gain.binding.namespace === namespace) &&
  subjectId(gain.subject) === subjectId(subject)

/**
 * Returns true if the object itself shows a grant: a new binding, an added subject, an added permission, or a new role
 * with a label for aggregation. Such a write is reported even if no subject gains anything yet.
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
