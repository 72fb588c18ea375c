/** The Kubernetes API server as a read-only source: discovery, lists, and watches in revision order. */
export { type ApiClient, createApiClient } from './apiClient'
export { type ApiResource, namespacedPrefix, pathOf, resourceName } from './apiEvent'
export { discover } from './discovery'
export { type ApiLimits, apiLimits } from './limits'
export { listResource, readHeadRevision } from './listResource'
export { keyTail, ObjectStream } from './objectStream'
export type { SourceItem } from './sourceItem'
export { watchCluster } from './watchCluster'
