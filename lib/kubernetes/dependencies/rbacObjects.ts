import type { JsonObject } from '../decode/decodeObject'
import { labelsOf, objectsIn, textIn } from './paths'
import { type Subject, subjectsOf } from './rbac'

/** The roles and bindings of a cluster, indexed. An ID is the end of the etcd key, such as `roles/shop/deployer`. */

export const rbacResources = ['clusterrolebindings', 'clusterroles', 'rolebindings', 'roles'] as const

export interface Role {
  readonly type: 'role'
  readonly id: string
  readonly isClusterRole: boolean
  readonly rules: JsonObject[]
  readonly labels: JsonObject
  /** Those of the aggregation rule. */
  readonly selectors: readonly JsonObject[]
}

export interface Binding {
  readonly type: 'binding'
  readonly id: string
  readonly namespace: string | null
  readonly roleId: string
  readonly subjects: readonly Subject[]
}

/** Keeps only what decides about access. */
export function rbacObjectOf(id: string, object: JsonObject): Role | Binding {
  const [resource, namespace = ''] = id.split('/')
  const rules = objectsIn(object, 'rules')
  if (resource === 'roles') return { type: 'role', id, isClusterRole: false, rules, labels: {}, selectors: [] }
  if (resource === 'clusterroles') {
    const selectors = objectsIn(object, 'aggregationRule.clusterRoleSelectors')
    return { type: 'role', id, isClusterRole: true, rules, labels: labelsOf(object), selectors }
  }
  const folder = textIn(object, 'roleRef.kind') === 'Role' ? `roles/${namespace}` : 'clusterroles'
  return {
    type: 'binding',
    id,
    namespace: resource === 'rolebindings' ? namespace : null,
    roleId: `${folder}/${textIn(object, 'roleRef.name')}`,
    subjects: subjectsOf(object),
  }
}

export const subjectId = ({ kind, name }: Subject): string => `${kind} ${name}`

const holderId = (subject: Subject, namespace: string | null) => `${namespace ?? ''}/${subjectId(subject)}`

export class RbacObjects {
  readonly #objects = new Map<string, Role | Binding>()
  readonly #clusterRoles = new Set<Role>()
  readonly #byRole = new Map<string, Set<Binding>>()
  readonly #byHolder = new Map<string, Set<Binding>>()

  /** Null removes the object. */
  set(id: string, object: Role | Binding | null): void {
    const old = this.#objects.get(id)
    if (old !== undefined) this.#index(old, 'delete')
    if (object === null) this.#objects.delete(id)
    else this.#index(object, 'add')
  }

  #index(object: Role | Binding, action: 'add' | 'delete'): void {
    if (action === 'add') this.#objects.set(object.id, object)
    if (object.type === 'role') {
      if (object.isClusterRole) this.#clusterRoles[action](object)
      return
    }
    const update = (index: Map<string, Set<Binding>>, key: string) => {
      const bindings = index.get(key) ?? new Set()
      bindings[action](object)
      if (bindings.size === 0) index.delete(key)
      else index.set(key, bindings)
    }
    update(this.#byRole, object.roleId)
    for (const subject of object.subjects) update(this.#byHolder, holderId(subject, object.namespace))
  }

  role(id: string): Role | undefined {
    const object = this.#objects.get(id)
    return object?.type === 'role' ? object : undefined
  }

  clusterRoles(): Role[] {
    return [...this.#clusterRoles]
  }

  bindingsOfRole(id: string): Binding[] {
    return [...(this.#byRole.get(id) ?? [])]
  }

  /** Returns the bindings in the namespace that name the subject itself. Null stands for the cluster-wide ones. */
  bindingsOfSubject(subject: Subject, namespace: string | null): Binding[] {
    return [...(this.#byHolder.get(holderId(subject, namespace)) ?? [])]
  }
}
