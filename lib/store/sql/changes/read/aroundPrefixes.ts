import { type KeyBounds, prefixRange } from '@/lib/core/text/keyBytes'
import type { ChangeFilter, StoreReader } from '../../../store'

/** Passes over the keys under some prefixes without reading them, by reading the ranges of keys around them. */

const none = new Uint8Array(0)
const isIn = ({ from, to }: KeyBounds, key: Uint8Array) =>
  Buffer.compare(from, key) <= 0 && (to.length === 0 || Buffer.compare(key, to) < 0)

/** Returns filters without `notUnder` and `onlyUpdatesUnder`, of which no two match the same change. */
function partsOf({ notUnder = [], onlyUpdatesUnder = [], ...filter }: ChangeFilter): ChangeFilter[] {
  if (notUnder.length + onlyUpdatesUnder.length === 0) return [filter]
  const skipped = notUnder.map((prefix) => prefixRange(prefix))
  const updated = onlyUpdatesUnder.map((prefix) => prefixRange(prefix))
  const startingAt = (key: Uint8Array, part: ChangeFilter): ChangeFilter[] => {
    if (skipped.some((range) => isIn(range, key))) return []
    if (!updated.some((range) => isIn(range, key))) return [part]
    return !filter.ops?.length || filter.ops.includes('update') ? [{ ...part, ops: ['update'] }] : []
  }
  if (filter.key !== undefined) return startingAt(filter.key, filter)
  const whole = filter.keyRange ?? { from: none, to: none }
  const cuts = [...skipped, ...updated].flatMap(({ from, to }) => [from, to]).filter((key) => isIn(whole, key))
  const starts = [whole.from, ...cuts]
    .sort(Buffer.compare)
    .filter((key, at, all) => at === 0 || Buffer.compare(key, all[at - 1] ?? none) !== 0)
  return starts.flatMap((from, at) =>
    startingAt(from, { ...filter, keyRange: { from, to: starts[at + 1] ?? whole.to } }),
  )
}

async function readParts<T>(filter: ChangeFilter, read: (part: ChangeFilter) => Promise<T[]>): Promise<T[]> {
  const lists: T[][] = []
  for (const part of partsOf(filter)) lists.push(await read(part))
  return lists.flat()
}

export const listAroundPrefixes =
  (list: StoreReader['changes']): StoreReader['changes'] =>
  async (cluster, filter, page) => {
    const rows = await readParts(filter, (part) => list(cluster, part, page))
    const sign = page.order === 'asc' ? 1 : -1
    rows.sort((a, b) => sign * (a.epoch - b.epoch || Number(a.revision - b.revision) || a.ordinal - b.ordinal))
    return rows.slice(0, page.limit)
  }

export const countAroundPrefixes =
  (count: StoreReader['countChanges']): StoreReader['countChanges'] =>
  async (cluster, filter, steps) => {
    if (filter.notUnder === undefined && filter.onlyUpdatesUnder === undefined) return count(cluster, filter, steps)
    const counts = await readParts(filter, (part) => count(cluster, part, steps))
    return [...Map.groupBy(counts, ({ changes: _, ...group }) => JSON.stringify(group)).values()].flatMap((same) =>
      same.slice(0, 1).map((first) => ({ ...first, changes: same.reduce((sum, one) => sum + one.changes, 0) })),
    )
  }
