import type { ChartGap } from '@/app/_charts/prepareSeries'
import type { Change, RemovedChanges } from '@/lib/contract'
import { matchesChangeId, parseChangeId, rowIdOf } from '../changeId'

export type MarkerShape = 'spec' | 'metadata' | 'status' | 'delete'

export function shapeOf({ op, significance }: Pick<Change, 'op' | 'significance'>): MarkerShape {
  if (op === 'delete') return 'delete'
  return significance === 'spec' || significance === 'metadata' ? significance : 'status'
}

/**
 * Whether the version list shows this version by default. Status writes are hidden, with one exception. The request to
 * delete a controller's Pod is classified as a status write, but it names the user who deleted the Pod. Deletion
 * requests are therefore always shown.
 */
export const isSignificant = (version: Change): boolean =>
  shapeOf(version) !== 'status' || version.marks?.includes('deletion-requested') === true
const isSpec = (version: Change): boolean => shapeOf(version) === 'spec' || shapeOf(version) === 'delete'

export interface VersionPair {
  /** Null if no version is recorded before `to`. */
  readonly from: Change | null
  readonly to: Change | null
  /** True if a version that is selected in the URL is not loaded. */
  readonly missing: boolean
}

/**
 * Finds the URL's From and To in `versions` (newest first). By default, To is the newest change that is not noise. From
 * is the version before To.
 */
export function selectVersionPair(
  versions: readonly Change[],
  fromText: string | null,
  toText: string | null,
  newestEpoch: number,
): VersionPair {
  const find = (text: string | null) => {
    const id = parseChangeId(text)
    return id === null
      ? null
      : versions.findIndex((version) => matchesChangeId(version, { ...id, ordinal: version.ordinal }, newestEpoch))
  }
  const named = { from: find(fromText), to: find(toText) }
  const newest = Math.max(0, versions.findIndex(isSignificant))
  const missing = named.from === -1 || named.to === -1
  const requested = { to: named.to ?? newest, from: named.from ?? (named.to ?? newest) + 1 }
  // A hand-written link may have the two versions in the wrong order.
  const isReversed = !missing && requested.from < requested.to
  const [to, from] = isReversed ? [requested.from, requested.to] : [requested.to, requested.from]
  return { to: versions[to] ?? null, from: versions[from] ?? null, missing }
}

export type End = 'from' | 'to'
export type HandleMove = 'older' | 'newer' | 'oldest' | 'newest'

/** Returns the version that a handle moves to, or null if it cannot move. From always stays older than To. */
export function stepVersion(
  versions: readonly Change[],
  ends: VersionPair,
  end: End,
  step: HandleMove,
  specOnly: boolean,
): Change | null {
  const indexOf = (change: Change | null) => (change === null ? -1 : versions.indexOf(change))
  const at = indexOf(ends[end])
  if (at === -1) return null
  const first = end === 'from' ? indexOf(ends.to) + 1 : 0
  const fromAt = indexOf(ends.from)
  const last = end === 'from' || fromAt === -1 ? versions.length - 1 : fromAt - 1
  const wanted = (index: number) => {
    const version = versions[index]
    return version !== undefined && (!specOnly || isSpec(version)) ? version : null
  }
  if (step === 'newer') for (let i = at - 1; i >= first; i--) if (wanted(i) !== null) return wanted(i)
  if (step === 'older') for (let i = at + 1; i <= last; i++) if (wanted(i) !== null) return wanted(i)
  if (step === 'newest') for (let i = first; i < at; i++) if (wanted(i) !== null) return wanted(i)
  if (step === 'oldest') for (let i = last; i > at; i--) if (wanted(i) !== null) return wanted(i)
  return null
}

/** Returns the next configuration change in the given direction, paired with the version before it. */
export function stepSpec(versions: readonly Change[], ends: VersionPair, step: 'older' | 'newer'): VersionPair | null {
  const at = ends.to === null ? -1 : versions.indexOf(ends.to)
  const by = step === 'older' ? 1 : -1
  for (let i = at + by; i >= 0 && i < versions.length; i += by) {
    const to = versions[i]
    if (to !== undefined && isSpec(to)) return { to, from: versions[i + 1] ?? null, missing: false }
  }
  return null
}

/** An interval in which the key existed. `toMs` is null if the key still exists. */
export interface Lifetime {
  readonly fromMs: number
  readonly toMs: number | null
}

/** Returns the intervals in which the key existed, oldest first. A key that was re-created has several. */
export function keyLifetimes(versions: readonly Change[]): readonly Lifetime[] {
  const lifetimes: { fromMs: number; toMs: number | null }[] = []
  for (const version of versions.toReversed()) {
    const ms = Date.parse(version.at)
    const last = lifetimes[lifetimes.length - 1]
    const open = last !== undefined && last.toMs === null
    if (version.op === 'delete') {
      if (open) last.toMs = ms
      else lifetimes.push({ fromMs: ms, toMs: ms })
    } else if (!open) lifetimes.push({ fromMs: ms, toMs: null })
  }
  return lifetimes
}

export type VersionRow =
  | { readonly kind: 'version'; readonly id: string; readonly version: Change }
  | { readonly kind: 'gap'; readonly id: string; readonly gap: ChartGap }
  /** Changes that retention removed. */
  | { readonly kind: 'removed'; readonly id: string; readonly removed: RemovedChanges }
  /** The time between a deletion and the next creation. */
  | { readonly kind: 'absent'; readonly id: string; readonly forMs: number }

export interface VersionRowsInput {
  readonly versions: readonly Change[]
  readonly gaps: readonly ChartGap[]
  readonly removed?: readonly RemovedChanges[]
  /** Whether to include status writes. */
  readonly all: boolean
  readonly ends: VersionPair
}

export function prepareVersionRows({
  versions,
  gaps,
  removed = [],
  all,
  ends,
}: VersionRowsInput): readonly VersionRow[] {
  const rows: VersionRow[] = []
  const missing = gaps.filter((gap) => gap.kind === undefined)
  versions.forEach((version, index) => {
    const shown = all || isSignificant(version) || version === ends.from || version === ends.to
    if (shown) rows.push({ kind: 'version', id: rowIdOf(version), version })
    const pruned = removed.find(
      ({ epoch, beforeRevision }) => epoch === version.epoch && beforeRevision === version.revision,
    )
    if (pruned !== undefined) rows.push({ kind: 'removed', id: `removed-${rowIdOf(version)}`, removed: pruned })
    const older = versions[index + 1]
    if (older === undefined) return
    const [ms, olderMs] = [Date.parse(version.at), Date.parse(older.at)]
    for (const gap of missing) {
      // Show only gaps that start between two versions of this key.
      if (gap.fromMs >= olderMs && gap.fromMs < ms) rows.push({ kind: 'gap', id: `gap-${gap.fromMs}`, gap })
    }
    if (older.op === 'delete' && version.op !== 'delete')
      rows.push({ kind: 'absent', id: `absent-${rowIdOf(older)}`, forMs: Math.max(0, ms - olderMs) })
  })
  return rows
}
