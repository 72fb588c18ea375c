import { byteText } from '../../core/text/byteText'
import { type KeyEvent, type MemberConnection, readKeyspace, successor } from '../../etcd'
import type { KeySpan, LiveKey } from '../../store'
import type { ResyncPage } from '../ingest/storePage'

interface Stored {
  /** Includes the keys that an unfinished read has stored. */
  liveKeys(span: KeySpan): Promise<LiveKey[]>
  isRecorded(key: Uint8Array): boolean
}

/** The earlier read may have failed because a page took too long, so these are smaller, and start with one value. */
const pageBytes = 1024 * 1024
const maxGrowth = 4
/** Each run of adjacent keys needs a request, and those of one page are sent together. */
const maxRuns = 32

/**
 * Reads the keyspace after an earlier read was interrupted, as by a compaction. It lists the keys without their values,
 * and fetches only the values that are not stored. Each attempt thus gets further, although its revision is a new one.
 */
export async function* resumedPages(
  connection: MemberConnection,
  revision: bigint,
  stored: Stored,
): AsyncGenerator<ResyncPage> {
  let fromKey: Uint8Array = new Uint8Array(0)
  let maxValues = 1
  for await (const listed of readKeyspace(connection, { revision, keysOnly: true })) {
    const live = await stored.liveKeys({ fromKey, toKey: listed.nextKey ?? new Uint8Array(0) })
    const storedAt = new Map(live.map(({ key, modRevision }) => [byteText(key), modRevision]))
    const isStored = ({ key, modRevision }: KeyEvent) => storedAt.get(byteText(key)) === modRevision
    const isWanted = (kv: KeyEvent) => !isStored(kv) && stored.isRecorded(kv.key)
    let from = 0
    do {
      const { runs, length } = nextRuns(listed.kvs.slice(from), isWanted, maxValues)
      const kvs = (await Promise.all(runs.map((run) => readRun(connection, revision, run)))).flat()
      const unchanged = listed.kvs.slice(from, from + length).filter(isStored)
      const nextKey = listed.kvs[from + length]?.key ?? listed.nextKey
      yield { kvs, unchanged, nextKey, count: listed.count - BigInt(from) }
      from += length
      const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
      if (bytes > 0) maxValues = Math.min(maxGrowth * maxValues, Math.ceil((kvs.length * pageBytes) / bytes))
    } while (from < listed.kvs.length)
    fromKey = listed.nextKey ?? fromKey
  }
}

interface Run {
  readonly key: Uint8Array
  lastKey: Uint8Array
}

/** Returns the runs of wanted keys that fit into one page, and the number of keys that this page covers. */
function nextRuns(keys: readonly KeyEvent[], isWanted: (kv: KeyEvent) => boolean, maxValues: number) {
  const runs: Run[] = []
  let open: Run | null = null
  let values = 0
  for (const [at, kv] of keys.entries()) {
    if (!isWanted(kv)) {
      open = null
      continue
    }
    if (values++ === maxValues || (open === null && runs.length === maxRuns)) return { runs, length: at }
    if (open === null) {
      open = { key: kv.key, lastKey: kv.key }
      runs.push(open)
    }
    open.lastKey = kv.key
  }
  return { runs, length: keys.length }
}

async function readRun(connection: MemberConnection, revision: bigint, { key, lastKey }: Run): Promise<KeyEvent[]> {
  const ranges = [{ key, rangeEnd: successor(lastKey) }] as const
  const pages = await Array.fromAsync(readKeyspace({ ...connection, ranges }, { revision, pageBytes }))
  return pages.flatMap(({ kvs }) => kvs)
}
