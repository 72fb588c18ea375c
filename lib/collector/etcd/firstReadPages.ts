import { prefixRange } from '../../core/text/keyBytes'
import { type MemberConnection, readKeyspace } from '../../etcd'
import { keyPrefixes } from '../../kubernetes/decode/parseKey'
import { provisionalResources } from '../../workloads/provisional'
import type { ResyncPage } from '../ingest/storePage'

/** Fewer keys are read in about a second, so their order does not matter. */
const minKeys = 1_000n

/** Reads the keyspace at the start of an epoch. The workloads come first, so that they can be listed early (ADR 0006). */
export async function* firstReadPages(
  connection: MemberConnection,
  revision: bigint,
  kubernetesPrefixes: readonly string[],
): AsyncGenerator<ResyncPage> {
  const pages = readKeyspace(connection, { revision })
  const { value: first } = await pages.next()
  if (first === undefined) return
  const ranges =
    first.count < minKeys && connection.ranges.length === 1 ? [] : workloadRanges(connection, kubernetesPrefixes)
  for (const range of ranges) {
    let fromKey = range.key
    for await (const page of readKeyspace({ ...connection, ranges: [range] }, { revision })) {
      const nextKey = page.nextKey ?? range.rangeEnd
      if (page.kvs.length > 0) yield { kvs: page.kvs, fromKey, nextKey, count: first.count, isAhead: true }
      fromKey = nextKey
    }
  }
  yield { ...first, fromKey: new Uint8Array(0) }
  yield* pages
}

/** A range is left out unless the connection may read all of it. */
function workloadRanges({ ranges }: MemberConnection, kubernetesPrefixes: readonly string[]) {
  const isUnbounded = (end: Uint8Array) => end.length === 1 && end[0] === 0
  return keyPrefixes(kubernetesPrefixes)
    .flatMap((prefix) => provisionalResources.map((resource) => prefixRange(`${prefix}${resource}/`)))
    .filter(({ from, to }) =>
      ranges.some(
        ({ key, rangeEnd }) =>
          Buffer.compare(key, from) <= 0 && (isUnbounded(rangeEnd) || Buffer.compare(to, rangeEnd) <= 0),
      ),
    )
    .map(({ from, to }) => ({ key: from, rangeEnd: to }))
}
