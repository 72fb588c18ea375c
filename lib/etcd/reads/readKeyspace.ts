import { AppError } from '../../core/errors'
import type { CallOptions, MemberConnection } from '../connection/memberConnection'
import { pageBytes as defaultPageBytes } from '../limits'
import type { KeyEvent } from '../wire/keyValue'
import type { RangeResponse } from '../wire/range'
import type { KeyRange } from './keyRanges'

/**
 * Reads the connection's ranges at one revision, in pages in key order. Every read is linearizable, because a load
 * balancer may send it to a lagging member that does not have the revision yet. `readKeyspace` rejects with
 * RevisionCompactedError if the revision is compacted during the read.
 */

export interface KeyspacePage {
  readonly kvs: readonly KeyEvent[]
  /** The first key after this page. Null on the last page. */
  readonly nextKey: Uint8Array | null
  /** The pinned revision, the same on every page. */
  readonly revision: bigint
  /** The number of keys from the start of this page to the end of its range. */
  readonly count: bigint
}

export interface ReadKeyspaceOptions extends CallOptions {
  /** The revision to read. With 0n, all pages use the revision that was current when the first page was read. */
  readonly revision: bigint
  /** The target page size. A single large value may exceed it. */
  readonly pageBytes?: number
  /** Leaves out the values. */
  readonly keysOnly?: boolean
}

/** The first page is small, because values can be 1.5 MiB. Later pages adapt to the observed sizes. */
const firstPageKeys = 32
/**
 * The cap on the keys in a page is 1% of the remaining keys, but never below `atLeast` or above `atMost`. For example,
 * it is 1,000 with 20,000 keys left, and 5,000 with 500,000 left.
 *
 * A cap is needed because the previous page can mispredict value sizes, as when large Pods follow small Events. It
 * grows with the keyspace because etcd walks all remaining keys to compute the `count` of every response. With larger
 * pages, etcd repeats that walk less often.
 */
const maxPageKeys = { atLeast: 1_000, atMost: 10_000 }

export async function* readKeyspace(
  connection: MemberConnection,
  { revision, pageBytes = defaultPageBytes, keysOnly = false, ...call }: ReadKeyspaceOptions,
): AsyncGenerator<KeyspacePage, void, undefined> {
  let pinned = revision
  let limit = firstPageKeys
  for (const [at, range] of connection.ranges.entries()) {
    for (let key: Uint8Array | null = range.key; key !== null;) {
      const request = { ...range, key, revision: pinned, limit, keysOnly }
      const { response, limit: used } = await readPage(connection, request, call)
      if (pinned === 0n) pinned = response.header.revision
      const last = response.kvs.at(-1)
      key = response.more && last ? successor(last.key) : null
      const nextKey = key ?? connection.ranges[at + 1]?.key ?? null
      yield { kvs: response.kvs, nextKey, revision: pinned, count: response.count }
      limit = key === null ? firstPageKeys : nextLimit(used, response, pageBytes)
    }
  }
}

interface PageRequest extends KeyRange {
  readonly revision: bigint
  readonly limit: number
  readonly keysOnly: boolean
}

/** Halves the number of keys until the page fits into one response. */
async function readPage(
  connection: MemberConnection,
  request: PageRequest,
  call: CallOptions,
): Promise<{ response: RangeResponse; limit: number }> {
  const { key, rangeEnd, revision, keysOnly } = request
  for (let limit = request.limit; ; limit = Math.ceil(limit / 2)) {
    try {
      const range = { key, rangeEnd, revision, keysOnly, limit: BigInt(limit) }
      return { response: await connection.range(range, { deadlineMs: 30_000, ...call }), limit }
    } catch (error) {
      const tooLarge = error instanceof AppError && error.detail?.tooLarge === true
      if (!tooLarge || limit === 1) throw error
    }
  }
}

function nextLimit(used: number, response: RangeResponse, pageBytes: number): number {
  const meanBytes = Math.max(1, response.sizeBytes / Math.max(1, response.kvs.length))
  const fitting = Math.floor(pageBytes / meanBytes)
  const maxKeys = Math.min(maxPageKeys.atMost, Math.max(maxPageKeys.atLeast, Number(response.count / 100n)))
  return Math.max(1, Math.min(fitting, used * 8, maxKeys))
}

/** Returns the smallest key that is greater than `key`. */
export function successor(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1)
  next.set(key)
  return next
}
