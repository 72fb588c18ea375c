import {
  type ApiResource,
  keyTail,
  listResource,
  namespacedPrefix,
  type ReadContext,
  ResourceError,
} from '../../apiserver'
import type { KeySpan } from '../../store'
import type { ResyncPage } from '../ingest/storePage'

export interface ResourcePage extends Pick<ResyncPage, 'kvs'> {
  readonly fromKey: Uint8Array
  readonly nextKey: Uint8Array
}

/** Lists a resource at the revision `pinned`, and yields its objects as pages of an etcd keyspace. */
export async function* apiPages(
  { keyPrefix, resource }: { readonly keyPrefix: string; readonly resource: ApiResource },
  pinned: bigint,
  context: ReadContext,
): AsyncGenerator<ResourcePage> {
  const span = resourceSpan(keyPrefix, resource)
  let { fromKey } = span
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
    const nextKey = page.next === null ? span.toKey : last && Buffer.concat([last, Buffer.of(0)])
    if (nextKey === undefined) continue
    yield { kvs, fromKey, nextKey }
    fromKey = nextKey
  }
}

/** Returns the span of a resource's keys. Its prefix ends in a slash, and `0` is the next character. */
export function resourceSpan(keyPrefix: string, resource: ApiResource): KeySpan {
  const prefix = namespacedPrefix(keyPrefix, resource)
  return { fromKey: Buffer.from(prefix), toKey: Buffer.from(`${prefix.slice(0, -1)}0`) }
}
