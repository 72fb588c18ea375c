/** Whether an application profile named the resource, as in `patroni/members`. No other resource has an inner slash. */
export const isApplicationResource = (resource: string | null): boolean => (resource ?? '').includes('/', 1)

export function isKubernetesObject(key: { readonly resource: string | null; readonly name: string | null }): boolean {
  return key.name !== null && !isApplicationResource(key.resource)
}
