import type { Caveat, FreshnessInput } from '../../contract'
import { parseInstant } from '../../core/time/instant'
import type { TimeSpan } from '../../core/time/timeSpan'
import { isFoundByFirstRead } from '../../history/common/firstReads'
import { freshnessOf } from '../../history/common/freshness'
import { derivedFromMs, prunedAt, prunedSince } from '../../history/common/pruned'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { Scope } from '../../history/common/scope'
import type { Uncertainty } from '../../history/common/uncertainty'
import type { ChangeFilter, ClusterRow } from '../../store/store'
import { type AskedKeys, askedKeys, freshnessInputOf, type KeyFilter } from './askedKeys'
import { gapCaveats, gapsAround, staleCaveats } from './gapCaveats'
import { outdatedCaveats } from './outdatedCaveats'
import { expiredCaveat, mayMatch, retentionCaveats } from './retentionCaveats'
import { scopeCaveats, unreadableCaveats } from './scopeCaveats'
import { intervalsAtEnds, unobservedCaveats } from './unobservedCaveats'

/** A query declares here which keys and time it reads, and its answer gets the caveats that follow from that. */

interface Options {
  /** Replaces the input that the keys imply. */
  readonly input?: FreshnessInput | undefined
}

interface RangeOptions extends Options {
  /** Totals and the states of workloads outlive the changes that they come from. */
  readonly of?: 'changes' | 'totals' | 'workloads'
  /** Where an answer ends whose filter has no start. What is missing before that does not concern it. */
  readonly oldestMs?: number | undefined
}

const spanOf = ({ fromMs = Number.NEGATIVE_INFINITY, toMs = Number.POSITIVE_INFINITY }: ChangeFilter): TimeSpan => ({
  fromMs,
  toMs,
})

/** For an answer about the changes that match a filter. */
export async function readsRange(scope: Scope, cluster: ClusterRow, filter: ChangeFilter, options: RangeOptions = {}) {
  if (scope.caveats === undefined) return
  const { of = 'changes', oldestMs } = options
  const asked = askedKeys(scope, cluster, filter)
  const covered = { ...(oldestMs !== undefined && { fromMs: oldestMs }), ...filter }
  const span = spanOf(covered)
  const [gaps, unobserved, horizons] = await Promise.all([
    gapCaveats(scope, cluster, snapshotOf(cluster, scope.nowMs), { asked, span, revisions: filter }),
    intervalsAtEnds(scope, cluster, filter.committed ? spanOf({}) : spanOf(filter)).then((intervals) =>
      unobservedCaveats(scope, cluster, filter, intervals, of !== 'changes'),
    ),
    of === 'changes' ? horizonsOf(scope, cluster, covered) : [],
  ])
  const keptFromMs = derivedFromMs(cluster)
  const hasExpired = of !== 'changes' && span.fromMs < keptFromMs
  scope.caveats.push(
    ...presentCaveats(scope, cluster, asked, span, options),
    ...gaps,
    ...unobserved.filter((one) => !gaps.some((gap) => gap.to === one.to)),
    ...retentionCaveats(horizons.filter((one) => mayMatch(one.class, asked, filter.significances))),
    ...(hasExpired ? [expiredCaveat(of === 'totals' ? 'counts' : 'states of workloads', keptFromMs)] : []),
  )
}

/** Retention records which changes of a key it removed, but only while the key has an earlier one left. */
async function horizonsOf(scope: Scope, cluster: ClusterRow, filter: ChangeFilter) {
  const { key, fromMs = Number.NEGATIVE_INFINITY } = filter
  const horizons = await prunedSince(scope, cluster, filter)
  if (key === undefined || horizons.length === 0) return horizons
  const [[first], removed] = await Promise.all([
    scope.reader.changes(cluster, { key }, { order: 'asc', limit: 1, after: null }),
    scope.reader.prunedRanges(cluster, key, 1),
  ])
  const isKeptSince = first !== undefined && (first.atMs <= fromMs || isFoundByFirstRead(cluster, first))
  return isKeptSince && removed.length === 0 ? [] : horizons
}

interface Point {
  /** As it was requested. */
  readonly at: string
  readonly epoch: number
  readonly revision: bigint
  readonly uncertain?: Uncertainty | undefined
}

/** For an answer about the state of keys. Without a point, it is the present. */
export async function readsState(
  scope: Scope,
  cluster: ClusterRow,
  keys: KeyFilter,
  { point, ...options }: Options & { readonly point?: Point } = {},
) {
  if (scope.caveats === undefined) return
  const atMs = point === undefined ? Number.POSITIVE_INFINITY : await timeOfPoint(scope, cluster, point)
  const ofEpoch = { ...cluster, epochs: cluster.epochs.filter(({ epoch }) => epoch === point?.epoch) }
  const asked = askedKeys(scope, cluster, keys)
  scope.caveats.push(
    ...presentCaveats(scope, cluster, asked, { fromMs: atMs, toMs: atMs }, options, point && ofEpoch),
    ...(point ? gapsAround(cluster, snapshotOf(cluster, scope.nowMs), asked, point) : []),
    ...(await staleCaveats(scope, cluster, asked.key, point)),
    ...(await unobservedCaveats(scope, cluster, keys, point?.uncertain ? [point.uncertain] : [])),
  )
}

/** For an answer about all keys of a range at some points. A key that was deleted since can have expired entirely. */
export async function readsKeysAt(scope: Scope, cluster: ClusterRow, keys: KeyFilter, points: readonly Point[]) {
  if (scope.caveats === undefined) return
  for (const point of points) await readsState(scope, cluster, keys, { point })
  const asked = askedKeys(scope, cluster, keys)
  const horizons = await prunedAt(scope, cluster, points)
  scope.caveats.push(...retentionCaveats(horizons.filter((one) => mayMatch(one.class, asked, undefined))))
}

async function timeOfPoint({ reader, nowMs }: Scope, cluster: ClusterRow, { at, epoch, revision }: Point) {
  if (at === 'now') return Number.POSITIVE_INFINITY
  return /^\d+$/.test(at) ? ((await reader.timeOf(cluster, epoch, revision)) ?? 0) : parseInstant(at, nowMs, 'at')
}

function presentCaveats(
  { nowMs }: Scope,
  cluster: ClusterRow,
  asked: AskedKeys,
  span: TimeSpan,
  options: Options,
  scoped = cluster,
): Caveat[] {
  const { input = freshnessInputOf(asked) } = options
  const snapshot = snapshotOf(cluster, nowMs)
  return [
    ...outdatedCaveats(freshnessOf(cluster, nowMs), snapshot, [input], span.toMs),
    ...scopeCaveats(scoped, asked, span),
    ...unreadableCaveats(snapshot, [input], options.input ? undefined : asked),
  ]
}
