import { builtInResources } from './builtInResources'

/** The storage paths of built-in kinds, keyed by `group/resource`. */
const paths = new Map([...builtInResources].map(([path, { group, resource }]) => [`${group}/${resource}`, path]))
const builtInGroups = new Set([...builtInResources.values()].map(({ group }) => group))

/**
 * Returns the etcd key prefix of a resource's objects. This is the inverse of `parseKey`. `group` is empty for the core
 * group. Built-in groups and groups without a dot are not part of the path.
 */
export function storagePrefix(prefix: string, { group, plural }: { readonly group: string; readonly plural: string }) {
  const path = paths.get(`${group}/${plural}`)
  return `${prefix.replace(/\/+$/, '')}/${path ?? (isBuiltIn(group) ? plural : `${group}/${plural}`)}/`
}

/** Every key of a group starts with this prefix. */
export const groupPrefix = (prefix: string, group: string) =>
  `${prefix.replace(/\/+$/, '')}/${isBuiltIn(group) ? '' : `${group}/`}`

/** Returns nothing for a group that is not built in. */
export const resourcesOfGroup = (group: string) => [...builtInResources.values()].filter((one) => one.group === group)

/** Returns the resource name that `parseKey` produces and that changes are stored with. */
export function recordedResource({ group, plural }: { readonly group: string; readonly plural: string }): string {
  return isBuiltIn(group) ? plural : `${plural}.${group}`
}

/** The keys of built-in kinds do not include their group. */
export function isBuiltIn(group: string): boolean {
  return !group.includes('.') || builtInGroups.has(group)
}
