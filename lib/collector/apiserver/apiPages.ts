import {
  type ApiClient,
  type ApiLimits,
  type ApiResource,
  keyTail,
  listResource,
  namespacedPrefix,
} from '../../apiserver'
import { AppError } from '../../core/errors'
import type { ResyncPage } from '../ingest/storePage'

/** A resource and the prefix of its etcd keys. */
export interface ResourcePrefix {
  readonly keyPrefix: string
  readonly resource: ApiResource
}

/** Lists each range at the revision `pinned`, and yields its objects as pages of an etcd keyspace. */
export async function* apiPages(
  ranges: readonly ResourcePrefix[],
  pinned: bigint,
  read: { readonly client: ApiClient; readonly limits: ApiLimits; readonly signal: AbortSignal },
): AsyncGenerator<ResyncPage> {
  for (const { keyPrefix, resource } of ranges) {
    const end = prefixEnd(namespacedPrefix(keyPrefix, resource))
    let fromKey: Uint8Array = Buffer.from(namespacedPrefix(keyPrefix, resource))
    for await (const page of listResource(read.client, resource, pinned, read.limits, read.signal)) {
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
        throw new AppError('UNREACHABLE', `The apiserver listed ${resource.plural} out of order.`)
      }
      const last = kvs.at(-1)?.key
      const nextKey = page.isLast || last === undefined ? end : Buffer.concat([last, Buffer.of(0)])
      yield { kvs, fromKey, nextKey }
      fromKey = nextKey
    }
  }
}

/** Returns the first key after all keys with this prefix. The prefix must end in a slash. */
export function prefixEnd(prefix: string): Buffer {
  return Buffer.from(`${prefix.slice(0, -1)}0`)
}
