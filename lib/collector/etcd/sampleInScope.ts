import type { ClusterSettings } from '../../config/settings'
import type { MemberConnection } from '../../etcd'
import { scopeFilter } from '../../kubernetes'

const sampledKeys = 32
const pageKeys = 1_000n
/** Limits the pages read, because sampling is repeated for as long as an endpoint serves a different cluster. */
const maxPages = 20

/** Reads the first few keys that the scope includes, with their values. */
export async function sampleInScope(connection: MemberConnection, settings: ClusterSettings) {
  const isRecorded = scopeFilter(settings.scope ?? null, settings.kubernetesPrefixes)
  const ranges = [...connection.ranges]
  const keys: Uint8Array[] = []
  for (let page = 0; page < maxPages && keys.length < sampledKeys; page++) {
    const range = ranges.shift()
    if (range === undefined) break
    const { kvs, more } = await connection.range({ ...range, limit: pageKeys, keysOnly: true })
    keys.push(...kvs.map(({ key }) => key).filter(isRecorded))
    const last = kvs.at(-1)
    if (more && last) ranges.unshift({ ...range, key: Buffer.concat([last.key, new Uint8Array(1)]) })
  }
  const reads = keys.slice(0, sampledKeys).map((key) => connection.range({ key, rangeEnd: new Uint8Array(0) }))
  return (await Promise.all(reads)).flatMap(({ kvs }) => kvs)
}
