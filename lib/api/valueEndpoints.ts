import type { EndpointName } from '../contract'

/** The endpoints that decode or compare values, and need nothing but the history. A large value moves them to a thread. */
// biome-ignore format: One name per line would make the list hard to scan.
const valueEndpoints = [
  'value', 'history', 'diff', 'blame', 'compare', 'rollback', 'changes', 'allChanges', 'changeTimes', 'authors',
  'fights', 'explain', 'effects', 'gitops', 'release', 'podConfig', 'lostWrites', 'keys', 'objects',
] as const satisfies EndpointName[]

export type ValueEndpoint = (typeof valueEndpoints)[number]

export const isValueEndpoint = (name: string): name is ValueEndpoint => valueEndpoints.some((one) => one === name)
