/** One object change, as an etcd event. `version` (etcd's write count) and `createRevision` are 0n if unknown. */
export interface ObjectEvent {
  readonly type: 'put' | 'delete'
  readonly key: Uint8Array
  /** The object's JSON as served, without its resourceVersion; empty for a delete. */
  readonly value: Uint8Array
  /** The resourceVersion. */
  readonly modRevision: bigint
  readonly createRevision: bigint
  readonly version: bigint
  /** Always 0n, because the API server does not expose etcd leases. */
  readonly leaseId: bigint
}

/** The newest received or recorded version of an object. */
export interface KnownObject {
  readonly modRevision: bigint
  readonly createRevision: bigint
  readonly version: bigint
}

/** A discovered resource that can be listed and watched. */
export interface ApiResource {
  /** Empty for the core group. */
  readonly group: string
  readonly version: string
  /** For example, `deployments`. */
  readonly plural: string
  readonly kind: string
  readonly namespaced: boolean
  readonly shortNames: readonly string[]
  /** Set if discovery describes the resource as it does those of a CRD. */
  readonly looksCustom?: boolean
  /** If set, only the objects of this namespace are listed and watched. */
  readonly namespace?: string | undefined
}

/** Returns the path of the resource's objects, such as `/apis/apps/v1/deployments`. */
export function pathOf({ group, version, plural, namespace }: ApiResource): string {
  const root = group === '' ? `/api/${version}` : `/apis/${group}/${version}`
  return `${root}${namespace === undefined ? '' : `/namespaces/${namespace}`}/${plural}`
}

/** Returns a name that is independent of the API version, such as `deployments.apps`, `pods` or `shop/pods`. */
export function resourceName(resource: Pick<ApiResource, 'group' | 'plural' | 'namespace'>): string {
  const { group, plural, namespace } = resource
  return `${namespace === undefined ? '' : `${namespace}/`}${group === '' ? plural : `${plural}.${group}`}`
}

export const namespacedPrefix = (keyPrefix: string, { namespace }: Pick<ApiResource, 'namespace'>): string =>
  namespace === undefined ? keyPrefix : `${keyPrefix}${namespace}/`
