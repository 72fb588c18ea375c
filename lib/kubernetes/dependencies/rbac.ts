import type { JsonObject } from '../decode/decodeObject'
import { objectsIn, textIn, textsIn } from './paths'

export interface AccessRequest {
  readonly user: string
  readonly groups: readonly string[]
  readonly verb: string
  readonly group: string
  /** Includes the subresource after a slash. */
  readonly resource: string
  /** Empty for a request at the cluster scope. */
  readonly namespace: string
  readonly name: string
}

/** Evaluates RBAC. Pass only the bindings and roles that are cluster-wide or in the request's namespace. */
export function isAllowed(request: AccessRequest, bindings: readonly JsonObject[], roles: readonly JsonObject[]) {
  return bindings
    .filter((binding) => subjectsOf(binding).some((subject) => isSubject(request, subject)))
    .flatMap((binding) =>
      roles.filter(
        (role) =>
          role.kind === textIn(binding, 'roleRef.kind') &&
          textIn(role, 'metadata.name') === textIn(binding, 'roleRef.name'),
      ),
    )
    .some((role) => objectsIn(role, 'rules').some((rule) => covers(rule, request)))
}

/** A service account is the user with its name, because a binding can refer to it in both ways. */
export interface Subject {
  readonly kind: 'User' | 'Group'
  readonly name: string
}

export function subjectsOf(binding: JsonObject): Subject[] {
  return objectsIn(binding, 'subjects').map((subject) => {
    const name = textIn(subject, 'name')
    if (subject.kind === 'Group' || subject.kind === 'User') return { kind: subject.kind, name }
    const namespace = textIn(subject, 'namespace') || textIn(binding, 'metadata.namespace')
    return { kind: 'User', name: `system:serviceaccount:${namespace}:${name}` }
  })
}

/** Returns the groups that Kubernetes puts a user, or every member of a group, into. Other groups are not stored. */
export function impliedGroupsOf({ kind, name }: Subject): string[] {
  if (name === (kind === 'User' ? 'system:anonymous' : 'system:unauthenticated')) return ['system:unauthenticated']
  const [, home] =
    (kind === 'User' ? /^system:serviceaccount:([^:]+):/ : /^system:serviceaccounts:(.+)/).exec(name) ?? []
  const accounts = home === undefined ? [] : ['system:serviceaccounts', `system:serviceaccounts:${home}`]
  return ['system:authenticated', ...accounts]
}

const isSubject = ({ user, groups }: AccessRequest, { kind, name }: Subject) =>
  kind === 'Group' ? groups.includes(name) : name === user

function covers(rule: JsonObject, { verb, group, resource, name }: AccessRequest): boolean {
  const lists = (field: string, ...wanted: string[]) =>
    textsIn(rule, field).some((one) => one === '*' || wanted.includes(one))
  const names = textsIn(rule, 'resourceNames')
  return (
    lists('verbs', verb) &&
    lists('apiGroups', group) &&
    lists('resources', resource, resource.replace(/^.*\//, '*/')) &&
    (names.length === 0 || names.includes(name))
  )
}

/** Reads the request from the API server's "forbidden" message. Returns null for any other text. */
export function deniedRequestIn(message: string): AccessRequest | null {
  const pattern =
    /User "([^"]+)" cannot (\w+) resource "([^"]+)" in API group "([^"]*)"(?: in the namespace "([^"]+)")?/
  const [, user, verb = '', resource = '', group = '', namespace = ''] = pattern.exec(message) ?? []
  if (user === undefined) return null
  return { user, groups: impliedGroupsOf({ kind: 'User', name: user }), verb, group, resource, namespace, name: '' }
}
