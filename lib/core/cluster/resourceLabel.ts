/**
 * Whether the resource belongs to an application that stores its own keys in etcd, such as `patroni/members`. Only
 * these resource names contain a slash after their first character.
 */
export const isApplicationResource = (resource: string | null): boolean => (resource ?? '').includes('/', 1)

export function isKubernetesObject(key: { readonly resource: string | null; readonly name: string | null }): boolean {
  return key.name !== null && !isApplicationResource(key.resource)
}
