import { parseKey } from '../decode/parseKey'

/** Dependencies come first. Admission webhooks and policies come last, so they reject nothing. Ties keep key order. */
const ranks: readonly (readonly string[])[] = [
  ['namespaces'],
  ['customresourcedefinitions'],
  // Admission applies these only when a Pod or claim is created, so they must exist first.
  ['limitranges', 'priorityclasses', 'resourcequotas', 'runtimeclasses', 'storageclasses'],
  ['networkpolicies'],
  ['serviceaccounts'],
  ['secrets'],
  ['configmaps'],
  ['persistentvolumes'],
  ['persistentvolumeclaims'],
  ['clusterroles', 'roles', 'clusterrolebindings', 'rolebindings'],
  // A container gets environment variables only for the Services that exist when it starts.
  ['services'],
]
const last = [
  'mutatingadmissionpolicybindings',
  'mutatingwebhookconfigurations',
  'validatingadmissionpolicybindings',
  'validatingwebhookconfigurations',
]
const rankOf = new Map([
  ...ranks.flatMap((resources, rank) => resources.map((resource) => [resource, rank] as const)),
  ...last.map((resource) => [resource, ranks.length + 1] as const),
])

/** Returns the sort rank of an object in a manifest that is applied from top to bottom. */
export function restoreRank(key: Uint8Array, prefixes: readonly string[]): number {
  return rankOf.get(parseKey(key, prefixes)?.resource ?? '') ?? ranks.length
}

/** The control plane creates these in large numbers, and old ones are not worth restoring. */
const shortLivedResources = new Set(['events', 'leases', 'masterleases', 'peerserverleases', 'leasecandidates'])

export function isShortLivedResource(key: Uint8Array, prefixes: readonly string[]): boolean {
  return shortLivedResources.has(parseKey(key, prefixes)?.resource ?? '')
}
