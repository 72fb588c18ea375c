import { keyText } from '@/app/_client/keyName'
import type { Change } from '@/lib/contract'
import { type ChangeEntry, entriesOf, isNoiseEntry } from '@/lib/format/changeEntries'
import { rowIdOf } from '../changeId'

/** A row of History from about the time of the selected version. */
export interface NearbyRow {
  readonly entry: ChangeEntry
  /** The entry's closest change in time. */
  readonly change: Change
  /** The formatted time offset, such as "−8 s". */
  readonly offset: string
  /** True if the entry has the selected version. */
  readonly self: boolean
}

const MAX_ROWS = 12

/** `changes` must be sorted newest first. `left` counts those that got no row. */
export function nearbyRows(
  changes: readonly Change[],
  self: Change,
): { readonly rows: readonly NearbyRow[]; readonly left: number } {
  const atMs = Date.parse(self.at)
  const distanceMs = (change: Change) => Math.abs(Date.parse(change.at) - atMs)
  const isSelf = (change: Change) => rowIdOf(change) === rowIdOf(self)
  // The page already lists the other versions of its own key.
  const entries = entriesOf(changes.filter((one) => isSelf(one) || keyText(one) !== keyText(self)))
  const rowOf = (entry: ChangeEntry): NearbyRow => {
    const own = entry.changes.find(isSelf)
    const change = own ?? entry.changes.reduce((best, one) => (distanceMs(one) < distanceMs(best) ? one : best))
    return { entry, change, self: own !== undefined, offset: formatOffset(Date.parse(change.at) - atMs) }
  }
  const all = entries.map(rowOf)
  const own = all.find((row) => row.self) ?? rowOf({ kind: 'change', change: self, changes: [self] })
  const isNoise = ({ entry }: NearbyRow) => Number(isNoiseEntry(entry))
  const others = all
    .filter((row) => row !== own)
    .sort((a, b) => isNoise(a) - isNoise(b) || distanceMs(a.change) - distanceMs(b.change))
  const rows = [...others.slice(0, MAX_ROWS), own].sort(
    (a, b) =>
      Date.parse(a.change.at) - Date.parse(b.change.at) ||
      Number(BigInt(a.change.revision) - BigInt(b.change.revision)),
  )
  return { rows, left: others.slice(MAX_ROWS).reduce((sum, { entry }) => sum + entry.changes.length, 0) }
}

function formatOffset(ms: number): string {
  if (ms === 0) return '0 s'
  const seconds = Math.abs(ms) / 1000
  return `${ms < 0 ? '−' : '+'}${seconds < 1 ? seconds.toFixed(1) : Math.round(seconds)} s`
}
