import { keyPrefixes } from './parseKey'

interface Named {
  readonly namespace: string | null
  readonly name: string | null
}

/** One control plane can use these in addition to its own prefix. */
const companion = /(kubernetes|openshift)\.io\/?$|\/calico\//

/**
 * Keeps tenants apart that share a cluster entry. Namespaces belong to the first. An object of another tenant gets no
 * namespace and a name such as `green/default/web`, so it never joins the workloads, filters or permissions of the first.
 */
export function tenantNames(configured: readonly string[]): <T extends Named>(key: string, object: T) => T {
  const bare = (prefix: string) => prefix.replace(/^\/+|\/+$/g, '')
  const [, ...others] = new Set(configured.filter((prefix) => !companion.test(prefix)).map(bare))
  const prefixes = keyPrefixes(configured).filter((prefix) => others.includes(bare(prefix)))
  return (key, object) => {
    const prefix = prefixes.find((one) => key.startsWith(one))
    if (prefix === undefined) return object
    return { ...object, namespace: null, name: [bare(prefix), object.namespace, object.name].filter(Boolean).join('/') }
  }
}
