/** The resource of a key that a profile recognizes has the form `patroni/members`. Other resources have no inner slash. */
export const isApplicationResource = (resource: string | null): boolean => (resource ?? '').includes('/', 1)

export function isKubernetesObject(key: { readonly resource: string | null; readonly name: string | null }): boolean {
  return key.name !== null && !isApplicationResource(key.resource)
}
