import type { Change } from '../contract'
import { badRequest } from '../core/errors'
import { shortNameOf } from '../kubernetes/decode/typedResource'
import type { CommandSpec } from './command'
import type { Source } from './source/source'

export const keyArgument = {
  placeholder: 'KEY',
  help: 'an etcd key, or an object as KIND/NAME or KIND/NAMESPACE/NAME',
  completes: 'key',
} as const

export const namespaceOption = {
  namespace: { short: 'n', value: 'NAME', help: 'the namespace of KIND/NAME' },
} as const satisfies CommandSpec['options']

export type KeyArgument = { readonly key: string } | { readonly keyBase64: string }

/** The number of recent changes that are read to detect whether a name exists in several namespaces. */
const recentLimit = 200

/**
 * Resolves `deploy/web -n shop` or `deploy/shop/web` to the key of a recorded object, even a deleted one. Any other
 * input is used as a literal key.
 */
export async function resolveKey(
  source: Source,
  cluster: string,
  input: string,
  namespace: string | undefined,
): Promise<KeyArgument> {
  const parts = input.split('/')
  const [resource = '', ...rest] = parts
  const name = rest.at(-1)
  if (name === undefined || rest.length > 2 || parts.includes('')) return { key: input }
  const within = rest.length === 2 ? rest[0] : namespace
  const { items } = await source.request('changes', { cluster, resource, namespace: within, name, limit: recentLimit })
  const [found] = items
  if (found === undefined) return { key: input }
  const namespaces = [...new Set(items.map((item) => item.namespace ?? ''))].sort()
  if (namespaces.length === 1) return keyNameOf(found)
  const message = `${input} exists in several namespaces. Add -n with one of ${namespaces.slice(0, 10).join(', ')}.`
  throw badRequest('KEY', message)
}

export function keyNameOf({ key, keyBase64 }: Pick<Change, 'key' | 'keyBase64'>): KeyArgument {
  return keyBase64 === undefined ? { key: key ?? '' } : { keyBase64 }
}

/** Formats an object in the form that `resolveKey` accepts. Other keys are returned unchanged. */
export function formatObject(item: Pick<Change, 'key' | 'keyBase64' | 'resource' | 'namespace' | 'name'>): string {
  const { resource, namespace, name } = item
  if (resource !== null && name !== null) {
    return [shortNameOf(resource), namespace, name].filter((part) => part !== null).join('/')
  }
  return item.key ?? `base64:${item.keyBase64}`
}
