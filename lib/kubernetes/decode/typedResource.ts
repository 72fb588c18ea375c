/**
 * Matches a resource name that a user typed against a recorded resource (`deployments`, `tokens.example.io`) or an
 * object's apiVersion and kind. A name without a group matches in every group. Only regular plurals are derived:
 * `mouse` matches an object of kind `Mouse`, but not the resource `mice`.
 */
import { parseResource, type ResourceSelector } from '../../core/parse/selectors'
import type { ObjectType } from './objectType'
import { isBuiltIn } from './storagePrefix'

/** The kubectl short names of built-in kinds. */
const shortNames: Readonly<Record<string, string>> = {
  cj: 'cronjobs',
  cm: 'configmaps',
  crd: 'customresourcedefinitions',
  crds: 'customresourcedefinitions',
  cs: 'componentstatuses',
  csr: 'certificatesigningrequests',
  deploy: 'deployments',
  ds: 'daemonsets',
  ep: 'endpoints',
  ev: 'events',
  hpa: 'horizontalpodautoscalers',
  ing: 'ingresses',
  ip: 'ipaddresses',
  limits: 'limitranges',
  netpol: 'networkpolicies',
  no: 'nodes',
  ns: 'namespaces',
  pc: 'priorityclasses',
  pdb: 'poddisruptionbudgets',
  po: 'pods',
  pv: 'persistentvolumes',
  pvc: 'persistentvolumeclaims',
  quota: 'resourcequotas',
  rc: 'replicationcontrollers',
  rs: 'replicasets',
  sa: 'serviceaccounts',
  sc: 'storageclasses',
  sts: 'statefulsets',
  svc: 'services',
  vac: 'volumeattributesclasses',
}

const maxUnabbreviatedLength = 9

/** Abbreviates a long name for narrow displays, such as `deployments` to `deploy`. Other names are unchanged. */
export function shortNameOf(resource: string): string {
  if (resource.length <= maxUnabbreviatedLength) return resource
  return shortNamesOf(resource)[0] ?? resource
}

export const shortNamesOf = (resource: string): string[] =>
  Object.keys(shortNames).filter((short) => shortNames[short] === resource)

/** `resource` is the resource name of a recorded change, such as `deployments` or `tokens.example.io`. */
export function matchesResource(typed: ResourceSelector, resource: string): boolean {
  const lowerName = resource.replace(/^\//, '').toLowerCase()
  const dot = lowerName.indexOf('.')
  return dot < 0 ? matches(typed, lowerName, '') : matches(typed, lowerName.slice(0, dot), lowerName.slice(dot + 1))
}

/** Returns the known resources that `text` matches. Returns `[text]` if it is itself known, or if nothing matches. */
export function resolveTypedResource(text: string, known: readonly string[]): readonly string[] {
  const typed = known.includes(text) ? null : parseResource(text)
  const matching = typed === null ? [] : known.filter((resource) => matchesResource(typed, resource))
  return matching.length === 0 ? [text] : matching
}

export function matchesObjectType(typed: ResourceSelector, { apiVersion, kind }: ObjectType): boolean {
  const slash = apiVersion.indexOf('/')
  return matches(typed, kind.toLowerCase(), slash < 0 ? '' : apiVersion.slice(0, slash).toLowerCase())
}

function matches(typed: ResourceSelector, name: string, group: string): boolean {
  if (typed.group !== null && typed.group !== group && !(isBuiltIn(typed.group) && isBuiltIn(group))) return false
  return typed.name === '*' || shortNames[typed.name] === name || sameName(typed.name, name)
}

function sameName(a: string, b: string): boolean {
  return a === b || plurals(a).includes(b) || plurals(b).includes(a)
}

export function plurals(name: string): readonly string[] {
  return [`${name}s`, `${name}es`, name.replace(/y$/, 'ies')]
}
