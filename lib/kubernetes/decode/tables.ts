/**
 * The tables that the decoder is compiled from: the fields of every Kubernetes and OpenShift message, and how the API
 * server's JSON treats each one. A message is compiled when it is first needed, so unused ones cost little memory.
 * docs/development/decode-tables.md explains how to update them.
 */
import descriptors from './tables/descriptors.json'
import jsonRules from './tables/json-rules.json'

export interface FieldDescriptor {
  readonly type: string
  readonly id: number
  readonly rule?: string
  /** Present on map fields. Map keys are always strings in Kubernetes. */
  readonly keyType?: string
}

export type FieldDescriptors = Readonly<Record<string, FieldDescriptor>>

/** How a field appears in the API server's JSON. A field without a rule keeps its name and is left out when empty. */
export interface JsonRule {
  readonly kind?: string
  readonly json?: string
  readonly keepZero?: boolean
  readonly inline?: boolean
  readonly omitZero?: boolean
}

interface DescriptorNode {
  readonly nested?: Readonly<Record<string, DescriptorNode>>
  readonly fields?: FieldDescriptors
}

// The descriptor file has a fixed shape. Inferring literal types for its messages would only slow down the compiler.
const root = descriptors as unknown as DescriptorNode
const rules = jsonRules as unknown as Readonly<Record<string, Readonly<Record<string, JsonRule>>>>

function nodeOf(fullName: string): DescriptorNode | undefined {
  let node: DescriptorNode | undefined = root
  for (const part of fullName.split('.')) {
    const nested: DescriptorNode['nested'] = node?.nested
    node = nested !== undefined && Object.hasOwn(nested, part) ? nested[part] : undefined
    if (node === undefined) return undefined
  }
  return node
}

/** Returns a message's fields in Go struct order, as Kubernetes prints them, or undefined if it is unknown. */
export function fieldsOf(message: string): FieldDescriptors | undefined {
  return nodeOf(message)?.fields
}

export function ruleOf(message: string, field: string): JsonRule {
  return rules[message]?.[field] ?? {}
}

/** Resolves a type as protobuf does: absolutely after a leading dot, otherwise from the innermost scope outward. */
export function resolveType(message: string, type: string): string | undefined {
  if (type.startsWith('.')) return type.slice(1)
  const scope = message.split('.')
  while (scope.length > 0) {
    scope.pop()
    const name = [...scope, type].join('.')
    if (fieldsOf(name) !== undefined) return name
  }
  return undefined
}

const packageOverrides: Readonly<Record<string, string>> = {
  'apiextensions.k8s.io': 'k8s.io.apiextensions_apiserver.pkg.apis.apiextensions',
  'apiregistration.k8s.io': 'k8s.io.kube_aggregator.pkg.apis.apiregistration',
  'internal.apiserver.k8s.io': 'k8s.io.api.apiserverinternal',
  'meta.k8s.io': 'k8s.io.apimachinery.pkg.apis.meta',
}
const metaPackage = 'k8s.io.apimachinery.pkg.apis.meta'

/** Only known kinds are cached, so arbitrary values cannot grow the map. */
const messages = new Map<string, string>()

/** Returns the name of the protobuf message for a kind, or undefined if the kind is unknown. */
export function messageOfKind(apiVersion: string, kind: string): string | undefined {
  const id = `${apiVersion} ${kind}`
  const known = messages.get(id) ?? findMessage(apiVersion, kind)
  if (known !== undefined) messages.set(id, known)
  return known
}

function findMessage(apiVersion: string, kind: string): string | undefined {
  const slash = apiVersion.indexOf('/')
  const group = slash < 0 ? '' : apiVersion.slice(0, slash)
  const version = apiVersion.slice(slash + 1)
  const project = group.endsWith('.openshift.io') ? 'github.com.openshift' : 'k8s.io'
  const family = packageOverrides[group] ?? `${project}.api.${group === '' ? 'core' : group.split('.')[0]}`
  for (const name of [`${family}.${version}.${kind}`, `${metaPackage}.${version}.${kind}`]) {
    if (fieldsOf(name) !== undefined) return name
  }
  return undefined
}
