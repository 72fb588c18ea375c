import type { ChartGap } from '@/app/_charts/prepareSeries'
import type { Change, LeaderChange } from '@/lib/contract'
import { leaderChangeId } from '@/lib/contract/plain'
import type { ChangeEntry } from '@/lib/format/changeEntries'
import { rowIdOf } from '../changeId'
import type { LoggedChange } from './mergePages'

/** A row of the change log. Leader changes and gaps are interleaved by time, so that missing history is visible. */
export type LogRow =
  | { readonly kind: 'change'; readonly id: string; readonly change: LoggedChange; readonly isMember?: true }
  | GroupRow
  | { readonly kind: 'note'; readonly id: string; readonly entry: ChangeEntry }
  | { readonly kind: 'heading'; readonly id: string; readonly text: string }
  | { readonly kind: 'leader'; readonly id: string; readonly leader: LeaderChange }
  | { readonly kind: 'gap'; readonly id: string; readonly gap: ChartGap }

/** An operation or repeated rewrites. While it is open, a row for each of its changes follows. */
export interface GroupRow {
  readonly kind: 'group'
  readonly id: string
  readonly entry: ChangeEntry<LoggedChange>
  readonly isOpen: boolean
  /** True if the group can have older changes that are not loaded. */
  readonly isMinimum: boolean
}

export interface PrepareRowsInput {
  readonly changes: readonly Change[]
  /** True if older changes are still to be loaded. Leader changes and gaps from that older period are omitted. */
  readonly more: boolean
  readonly leaders: readonly LeaderChange[]
  readonly gaps: readonly ChartGap[]
  readonly fromMs: number
}

interface TimedRow {
  readonly ms: number
  readonly row: LogRow
}

/** Caches the row of each immutable change. Otherwise every new change would rebuild all loaded rows. */
const rowCache = new WeakMap<Change, TimedRow>()
function rowOf(change: Change): TimedRow {
  const row = rowCache.get(change) ?? {
    ms: Date.parse(change.at),
    row: { kind: 'change', id: rowIdOf(change), change },
  }
  rowCache.set(change, row)
  return row
}

export function prepareRows({ changes, more, leaders, gaps, fromMs }: PrepareRowsInput): readonly LogRow[] {
  const shown = changes.map(rowOf).filter(({ ms }) => ms >= fromMs)
  const last = shown[shown.length - 1]
  const oldestLoadedMs = more && last !== undefined ? last.ms : fromMs
  const spanning = spanningRows(leaders, gaps).filter(({ ms }) => ms >= oldestLoadedMs)
  const rows: LogRow[] = []
  let next = 0
  for (const { ms, row } of shown) {
    for (let one = spanning[next]; one !== undefined && one.ms > ms; one = spanning[++next]) rows.push(one.row)
    rows.push(row)
  }
  rows.push(...spanning.slice(next).map(({ row }) => row))
  return rows
}

/** Builds the leader change and gap rows. A gap is dated 0.5 ms early, so it sorts below the change that ended it. */
function spanningRows(leaders: readonly LeaderChange[], gaps: readonly ChartGap[]): readonly TimedRow[] {
  const all: TimedRow[] = [
    ...leaders.map((leader) => ({
      ms: Date.parse(leader.at),
      row: { kind: 'leader' as const, id: `leader-${leaderChangeId(leader)}`, leader },
    })),
    ...gaps.map((gap) => ({
      ms: gap.toMs - 0.5,
      row: { kind: 'gap' as const, id: `gap-${gap.kind ?? 'missing'}-${gap.fromMs}`, gap },
    })),
  ]
  return all.sort((a, b) => b.ms - a.ms)
}
