import { builtInResources } from '../decode/builtInResources'
import { hasWildcard, idOf, type Permission, permissionsOf, testFor } from '../describe/permissions'
import { impliedGroupsOf, type Subject } from './rbac'
import type { Binding, RbacObjects, Role } from './rbacObjects'
import { matchesSelector } from './selectors'

/** A step is about as costly as one test of a permission or a selector. */
const maxSteps = 1_000_000

interface ExpandedRole {
  readonly permissions: readonly Permission[]
  readonly allows: (permission: Permission) => boolean
  readonly stepsPerTest: number
}

/**
 * Follows bindings and aggregation in one state of the objects. An aggregated role allows its stored rules and those of
 * every role that it selects. A permission therefore arrives with the write that causes it, and not with the copy that
 * the controller makes later.
 */
export class AccessComparison {
  readonly #objects: RbacObjects
  readonly #customClusterScoped: ReadonlySet<string>
  readonly #expanded = new Map<Role, ExpandedRole>()
  readonly #selected = new Map<Role, Role[]>()
  readonly #lacked = new Map<string, Permission[]>()
  #steps = 0

  /** `customClusterScoped` has the further resources that are known not to be namespaced, as from `scopeIdOf`. */
  constructor(objects: RbacObjects, customClusterScoped: ReadonlySet<string> = new Set()) {
    this.#objects = objects
    this.#customClusterScoped = customClusterScoped
  }

  /** If true, the comparison was too large, and the last result is incomplete. */
  get isExhausted(): boolean {
    return this.#steps > maxSteps
  }

  permissionsOfRole(id: string): Permission[] {
    return this.#without(this.#sourcesOf([id]), [])
  }

  /** Whether the role selects a permission that the controller has yet to copy into it. */
  awaits(id: string, permission: Permission): boolean {
    const [own, ...selected] = this.#sourcesOf([id])
    return own !== undefined && !this.#allows([own], permission) && this.#allows(selected, permission)
  }

  /** Returns what each role gains by a write to `written`, by its ID. It omits the roles that gain nothing. */
  gainsOfRoles(written: Role): Map<string, Permission[]> {
    const others = written.isClusterRole ? this.#objects.clusterRoles().filter(({ id }) => id !== written.id) : []
    const aggregated = others.filter(({ selectors }) => selectors.length > 0)
    const sources = reachableFrom([written], (role) => this.#selectedBy(role).filter(({ id }) => id !== written.id))
    const receivers = reachableFrom([written], (source) => aggregated.filter((role) => this.#selects(role, source)))
    const gains = new Map<string, Permission[]>()
    for (const { id } of receivers) {
      const gained = this.#without(sources, this.#sourcesOf([id]))
      if (gained.length > 0) gains.set(id, gained)
    }
    return gains
  }

  /**
   * Returns those of the permissions that the subject lacks where the binding applies. All calls for one role must pass
   * the same permissions, because subjects with the same roles share a result.
   */
  lackedBy(subject: Subject, { namespace, roleId }: Binding, permissions: readonly Permission[]): Permission[] {
    const holders = [subject, ...impliedGroupsOf(subject).map((name) => ({ kind: 'Group', name }) as const)]
    const bindings = holders.flatMap((holder) => [
      ...this.#objects.bindingsOfSubject(holder, null),
      ...(namespace === null ? [] : this.#objects.bindingsOfSubject(holder, namespace)),
    ])
    this.#steps += 1 + bindings.length
    const held = [...new Set(bindings.map((binding) => binding.roleId))].sort()
    const key = JSON.stringify([roleId, namespace === null, held])
    const known = this.#lacked.get(key)
    if (known !== undefined) return known
    const sources = this.#sourcesOf(held)
    const granted =
      namespace === null
        ? permissions
        : permissions.filter((one) => mayApplyInNamespace(one, this.#customClusterScoped))
    const lacked = granted.filter((permission) => !this.#allows(sources, permission))
    this.#lacked.set(key, lacked)
    return lacked
  }

  /** Returns the roles that exist, followed by those that they aggregate. */
  #sourcesOf(ids: readonly string[]): Role[] {
    const roles = ids.flatMap((id) => this.#objects.role(id) ?? [])
    return reachableFrom(roles, (role) => this.#selectedBy(role))
  }

  #selectedBy(role: Role): Role[] {
    if (role.selectors.length === 0) return []
    const selected =
      this.#selected.get(role) ??
      this.#objects
        .clusterRoles()
        .filter((source) => this.#selects(role, source))
        .sort((a, b) => (a.id < b.id ? -1 : 1))
    this.#selected.set(role, selected)
    return selected
  }

  #selects({ selectors }: Role, { labels }: Role): boolean {
    this.#steps += selectors.length
    return !this.isExhausted && selectors.some((selector) => matchesSelector(selector, labels))
  }

  /** Returns the permissions of `roles` that none of `held` has. */
  #without(roles: readonly Role[], held: readonly Role[]): Permission[] {
    const heldRoles = new Set(held)
    const added = roles.filter((role) => !heldRoles.has(role)).flatMap((role) => this.#expand(role).permissions)
    this.#steps += added.length
    if (this.isExhausted) return []
    const distinct = new Map(added.map((permission) => [idOf(permission), permission]))
    return [...distinct.values()].filter((permission) => !this.#allows(held, permission))
  }

  #allows(roles: readonly Role[], permission: Permission): boolean {
    if (this.isExhausted) return false
    return roles.some((role) => {
      const { allows, stepsPerTest } = this.#expand(role)
      this.#steps += stepsPerTest
      return allows(permission)
    })
  }

  #expand(role: Role): ExpandedRole {
    const known = this.#expanded.get(role)
    if (known !== undefined) return known
    const all = this.isExhausted ? null : permissionsOf({ rules: role.rules })
    const permissions = all ?? []
    this.#steps += all === null ? Number.POSITIVE_INFINITY : 2 * all.length
    const stepsPerTest = 1 + permissions.filter(hasWildcard).length / 20
    const expanded = { permissions, allows: testFor(permissions), stepsPerTest }
    this.#expanded.set(role, expanded)
    return expanded
  }
}

/** A request for one Namespace counts as being inside it, so a RoleBinding can grant that. */
const clusterScoped = new Set(
  [...builtInResources.values()]
    .filter(({ namespaced, resource }) => !namespaced && resource !== 'namespaces')
    .map(({ group, resource }) => `${group}/${resource}`),
)
const requestVerbs = /^(get|list|watch|create|update|patch|delete|deletecollection|\*)$/

/** A RoleBinding grants no URLs and no requests for cluster-scoped resources. An unknown resource may be namespaced. */
function mayApplyInNamespace(permission: Permission, custom: ReadonlySet<string>): boolean {
  const { verb, group, target } = permission
  if (group === null) return false
  // Other verbs can be checked within a namespace, as `bind` is for a ClusterRole, and `use` for OpenShift's constraints.
  if (!requestVerbs.test(verb) || (verb === '*' && /^(clusterroles|securitycontextconstraints)$/.test(target)))
    return true
  return !clusterScoped.has(scopeIdOf(permission)) && !custom.has(scopeIdOf(permission))
}

/** Names the resource of a permission, such as `cert-manager.io/clusterissuers`. A subresource has its parent's scope. */
export const scopeIdOf = ({ group, target }: Permission): string => `${group}/${target.split('/')[0]}`

/** Aggregation can have cycles. */
function reachableFrom(roles: readonly Role[], next: (role: Role) => readonly Role[]): Role[] {
  const found = new Set(roles)
  for (const role of found) for (const other of next(role)) found.add(other)
  return [...found]
}
