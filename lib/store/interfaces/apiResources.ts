import type { ClusterRef, Ownership } from './identity'

/** A resource type, as last reported by the API server's discovery. */
export interface ApiResourceRow {
  /** The resource name used in changes, such as `deployments` or `databases.db.acme.example`. */
  readonly resource: string
  /** For example, `apps/v1`. */
  readonly apiVersion: string
  readonly kind: string
  readonly namespaced: boolean
  readonly shortNames: readonly string[]
}

export interface ApiResourceWriter {
  /** Upserts the rows. Resources that are no longer served are kept, because the history still refers to them. */
  saveApiResources(cluster: ClusterRef, ownership: Ownership, rows: readonly ApiResourceRow[]): Promise<void>
}

export interface ApiResourceReader {
  /** Sorted by `resource`. Empty if the cluster has no API server connection. */
  apiResources(cluster: ClusterRef): Promise<ApiResourceRow[]>
}
