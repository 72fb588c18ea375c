/**
 * Whether the resource comes from an application profile, such as `patroni/members`. No other kind of resource name
 * contains a slash, except as its first character.
 */
export const isApplicationResource = (resource: string | null): boolean => (resource ?? '').includes('/', 1)

export function isKubernetesObject(key: { readonly resource: string | null; readonly name: string | null }): boolean {
  return key.name !== null && !isApplicationResource(key.resource)
}
