import { keyPrefixes } from './parseKey'

interface Named {
  readonly namespace: string | null
  readonly name: string | null
}

/** A control plane can use these prefixes in addition to its main prefix, so they do not count as separate tenants. */
const companionPrefix = /(kubernetes|openshift)\.io\/?$|\/calico\//

/**
 * Keeps objects apart when several control planes (tenants) share one etcd under different prefixes. Objects of the
 * first configured tenant are unchanged. Other tenants' objects get no namespace and a name such as
 * `green/default/web`. They therefore never match the first tenant's workloads, filters or permissions.
 */
export function tenantNames(configured: readonly string[]): <T extends Named>(key: string, object: T) => T {
  const bare = (prefix: string) => prefix.replace(/^\/+|\/+$/g, '')
  const [, ...others] = new Set(configured.filter((prefix) => !companionPrefix.test(prefix)).map(bare))
  const prefixes = keyPrefixes(configured).filter((prefix) => others.includes(bare(prefix)))
  return (key, object) => {
    const prefix = prefixes.find((one) => key.startsWith(one))
    if (prefix === undefined) return object
    return { ...object, namespace: null, name: [bare(prefix), object.namespace, object.name].filter(Boolean).join('/') }
  }
}
