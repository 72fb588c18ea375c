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
    .filter((binding) => objectsIn(binding, 'subjects').some((subject) => isSubject(request, subject, binding)))
    .flatMap((binding) =>
      roles.filter(
        (role) =>
          role.kind === textIn(binding, 'roleRef.kind') &&
          textIn(role, 'metadata.name') === textIn(binding, 'roleRef.name'),
      ),
    )
    .some((role) => objectsIn(role, 'rules').some((rule) => covers(rule, request)))
}

function isSubject({ user, groups }: AccessRequest, subject: JsonObject, binding: JsonObject): boolean {
  const name = textIn(subject, 'name')
  if (subject.kind === 'Group') return groups.includes(name)
  if (subject.kind === 'User') return name === user
  const namespace = textIn(subject, 'namespace') || textIn(binding, 'metadata.namespace')
  return user === `system:serviceaccount:${namespace}:${name}`
}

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
  const [, home] = /^system:serviceaccount:([^:]+):/.exec(user) ?? []
  const accounts = home === undefined ? [] : ['system:serviceaccounts', `system:serviceaccounts:${home}`]
  return { user, groups: ['system:authenticated', ...accounts], verb, group, resource, namespace, name: '' }
}
