/**
 * A claim is what an audit event reveals about the revision that its request wrote. It is stored as a short string:
 * - `=1234`: the response contained this version. The request wrote it, unless it was a no-op.
 * - `>1234`: the request replaced this version. It wrote the next one, unless it was a no-op.
 * - `-shop/web@1234 …`: the request deleted these objects, which had these versions.
 * - `x`: the request removed the object immediately.
 */

export type RevisionClaim =
  | { readonly kind: 'made' | 'before'; readonly revision: bigint }
  | { readonly kind: 'removed' }
  | { readonly kind: 'gone'; readonly objects: readonly DeletedObject[] }

export interface DeletedObject {
  readonly namespace: string
  readonly name: string
  readonly revision: bigint
}

export const removedClaim = 'x'
export const writtenClaim = (version: string): string => (isVersion(version) ? `=${version}` : '')
export const replacedClaim = (version: string): string => (isVersion(version) ? `>${version}` : '')

export function deletedClaim(objects: readonly { namespace: string; name: string; version: string }[]): string {
  const valid = objects.filter(({ version, name }) => isVersion(version) && name !== '')
  return valid.length === 0
    ? ''
    : `-${valid.map(({ namespace, name, version }) => `${namespace}/${name}@${version}`).join(' ')}`
}

/** Returns null if the text contains no claim. */
export function readClaim(text: string): RevisionClaim | null {
  const rest = text.slice(1)
  if (text.startsWith('=')) return { kind: 'made', revision: BigInt(rest) }
  if (text.startsWith('>')) return { kind: 'before', revision: BigInt(rest) }
  if (text === removedClaim) return { kind: 'removed' }
  if (!text.startsWith('-')) return null
  const objects = rest.split(' ').map((one) => {
    const [, namespace = '', name = '', version = '0'] = /^([^/]*)\/(.*)@(\d+)$/.exec(one) ?? []
    return { namespace, name, revision: BigInt(version) }
  })
  return { kind: 'gone', objects }
}

/** An etcd revision has at most 19 digits. */
const isVersion = (text: string) => /^[1-9]\d{0,18}$/.test(text)
