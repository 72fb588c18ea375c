import {
  type ApiResource,
  keyTail,
  listResource,
  namespacedPrefix,
  type ReadContext,
  ResourceError,
} from '../../apiserver'
import type { ResyncPage } from '../ingest/storePage'

/** Lists a resource at the revision `pinned`, and yields its objects as pages of an etcd keyspace. */
export async function* apiPages(
  { keyPrefix, resource }: { readonly keyPrefix: string; readonly resource: ApiResource },
  pinned: bigint,
  context: ReadContext,
): AsyncGenerator<ResyncPage> {
  const end = prefixEnd(namespacedPrefix(keyPrefix, resource))
  let fromKey: Uint8Array = Buffer.from(namespacedPrefix(keyPrefix, resource))
  for await (const page of listResource(resource, pinned, context)) {
    const kvs = page.objects
      .map((object) => ({
        type: 'put' as const,
        key: Buffer.from(keyPrefix + keyTail(object)),
        value: object.value,
        modRevision: object.revision,
        createRevision: 0n,
        version: 0n,
        leaseId: 0n,
      }))
      .sort((a, b) => Buffer.compare(a.key, b.key))
    const [first] = kvs
    if (first !== undefined && Buffer.compare(first.key, fromKey) < 0) {
      // This key sorts into an earlier page, which did not contain it. Continuing would record the key as deleted.
      throw new ResourceError('server-error', `The apiserver listed ${resource.plural} out of order.`)
    }
    const last = kvs.at(-1)?.key
    const nextKey = page.next === null || last === undefined ? end : Buffer.concat([last, Buffer.of(0)])
    yield { kvs, fromKey, nextKey }
    fromKey = nextKey
  }
}

/** Returns the first key after all keys with this prefix. The prefix must end in a slash. */
export function prefixEnd(prefix: string): Buffer {
  return Buffer.from(`${prefix.slice(0, -1)}0`)
}
