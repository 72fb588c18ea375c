import type { LeaderChange, Operation } from '@/lib/contract'
import { leaderChangeId } from '@/lib/contract/plain'
import { leaderChangeWhen } from '@/lib/format/leaderChangeText'
import { leaderMoveText } from '@/lib/format/leaderMove'
import { formatClock } from '../_client/format'
import { leaderChangeLabel, leaderlessText, termText } from './leaderChangeLabels'
import type { XScale } from './xScale'

/** The kinds of markers on a time axis. If only one marker fits, the kind that is listed first takes priority. */
export const markKinds = {
  leader: 'unplanned leader change',
  restart: 'restart',
  unknown: 'unclassified leader change',
  planned: 'planned leader change',
  defrag: 'defragmentation',
  snapshot: 'snapshot',
  expiry: 'lease expiry',
  compaction: 'compaction',
  rollout: 'rollout',
  edit: 'edit',
} as const
export type MarkKind = keyof typeof markKinds

export interface ChartMark {
  readonly id: string
  readonly ms: number
  readonly kind: MarkKind
  /** The hover text and accessible name. */
  readonly label: string
}

export interface PlacedMark<Mark extends ChartMark = ChartMark> {
  readonly position: number
  readonly mark: Mark
  /** All markers that were merged into this one, including `mark`. */
  readonly merged: readonly Mark[]
}

export const byPriority = (a: ChartMark, b: ChartMark): number =>
  Object.keys(markKinds).indexOf(a.kind) - Object.keys(markKinds).indexOf(b.kind)

/** Positions the markers inside the plot, and merges those that are closer than `apartPx`. */
export function placeMarks<Mark extends ChartMark>(
  marks: readonly Mark[],
  scale: XScale,
  widthPx: number,
  apartPx = 20,
): readonly PlacedMark<Mark>[] {
  const inside = marks
    .map((mark) => ({ mark, place: scale.positionOf(mark.ms) }))
    .filter(({ place }) => place >= 0 && place <= 1)
    .sort((a, b) => a.place - b.place)
  const placed: { position: number; merged: Mark[] }[] = []
  for (const { mark, place } of inside) {
    const last = placed[placed.length - 1]
    if (last !== undefined && (place - last.position) * widthPx < apartPx) last.merged.push(mark)
    else placed.push({ position: place, merged: [mark] })
  }
  return placed.flatMap(({ position: place, merged: together }): PlacedMark<Mark>[] => {
    const [mark] = [...together].sort(byPriority)
    return mark === undefined ? [] : [{ position: place, mark, merged: together }]
  })
}

/** Changes of membership, version and settings get no marker, because most coincide with a restart. */
const operationMarkKinds: Partial<Record<Operation['kind'], MarkKind>> = {
  compaction: 'compaction',
  defragmentation: 'defrag',
  restart: 'restart',
  snapshot: 'snapshot',
  'lease-expiry': 'expiry',
}

/**
 * If a range has more compactions than this, none gets a marker. Kubernetes compacts every five minutes, so the markers
 * would crowd a long range.
 */
const MAX_COMPACTION_MARKS = 24

export function operationMarks(operations: readonly Operation[]): readonly ChartMark[] {
  const others = operations.filter(({ kind }) => kind !== 'compaction')
  const shown = operations.length - others.length > MAX_COMPACTION_MARKS ? others : operations
  return shown.flatMap(({ kind, members, from, summary }) => {
    const mark = operationMarkKinds[kind]
    if (mark === undefined) return []
    const ms = Date.parse(from)
    return {
      id: `${kind}-${members}-${ms}`,
      ms,
      kind: mark,
      label: `${formatClock(ms)}: ${summary}`,
    }
  })
}

/** Returns the `leaderChangeId` of a leader change's marker, or null for any other marker. */
export const termOfMark = ({ id }: Pick<ChartMark, 'id'>): string | null => /^leader-(\d+)$/.exec(id)?.[1] ?? null

/** Counts the merged markers that the symbol is true of, so that a handover does not read as another lost leader. */
export const countLike = (mark: ChartMark, merged: readonly ChartMark[]) =>
  merged.filter(({ kind }) => kind === mark.kind).length

export function leaderMarks(changes: readonly LeaderChange[]): readonly ChartMark[] {
  return changes.map((change) => {
    const ms = Date.parse(change.at)
    const { title, mark } = leaderChangeLabel(change)
    return {
      id: `leader-${leaderChangeId(change)}`,
      ms,
      kind: mark,
      label: `${title}, ${change.earliestAt ? leaderChangeWhen(change, formatClock) : formatClock(ms)}: ${leaderMoveText(change)}, ${termText(change)}, ${leaderlessText(change)}`,
    }
  })
}
