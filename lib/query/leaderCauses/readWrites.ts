import { median } from '../../core/median'
import type { ClusterRef, StoreReader } from '../../store/store'
import { minBurstRate } from './eventRules'
import type { Span, WriteSignals } from './signals'

const bucketMs = 10_000
const minuteMs = 60_000
/** Above this number of changes, writes are grouped by resource, because grouping by prefix reads every change. */
const maxChangesByPrefix = 20_000
const maxKeys = 1_000
const busiestCount = 3

/** Reads the write rate before a leader change from the history. The busiest prefixes are read only for a burst. */
export async function readWrites(
  reader: StoreReader,
  cluster: ClusterRef,
  before: Span,
  usual: Span,
): Promise<WriteSignals | null> {
  const query = { metric: 'changes', by: 'op', top: 3 } as const
  const [now, earlier] = await Promise.all([
    reader.activity(cluster, { ...query, ...before, stepMs: bucketMs }),
    reader.activity(cluster, { ...query, ...usual, stepMs: minuteMs }),
  ])
  const buckets = summed(now.series)
  if (buckets.size === 0) return null
  const rate = (Math.max(...buckets.values()) * 1000) / bucketMs
  const usualChanges = median([...summed(earlier.series).values()])
  const total = [...buckets.values()].reduce((sum, count) => sum + count, 0)
  return {
    before: rate,
    usual: usualChanges === null ? null : (usualChanges * 1000) / minuteMs,
    busiest: rate < minBurstRate ? [] : await busiestOf(reader, cluster, before, total),
  }
}

async function busiestOf(reader: StoreReader, cluster: ClusterRef, span: Span, total: number) {
  const by = total > maxChangesByPrefix ? 'resource' : 'key'
  const rows = await reader.ledger(cluster, { by, ...span, limit: maxKeys })
  const sums = new Map<string, number>()
  for (const { label, changes } of rows) {
    const name = by === 'key' ? prefixOf(label) : label || 'plain keys'
    sums.set(name, (sums.get(name) ?? 0) + changes)
  }
  return [...sums]
    .sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1))
    .slice(0, busiestCount)
    .map(([label, changes]) => ({ label, share: Math.min(1, changes / total) }))
}

/** Returns the key up to its last slash, or the entire key if it has no directory. */
function prefixOf(key: string): string {
  const end = key.lastIndexOf('/')
  return end > 0 ? key.slice(0, end + 1) : key
}

function summed(series: readonly { readonly points: readonly (readonly [number, number])[] }[]): Map<number, number> {
  const sums = new Map<number, number>()
  for (const [t, value] of series.flatMap(({ points }) => points)) sums.set(t, (sums.get(t) ?? 0) + value)
  return sums
}
