import type { AnswerOf, InputOf } from '../../contract'
import { parseRange, timeOrNull } from '../../core/time/instant'
import { stateCoverage } from '../../history/common/coverage'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import { resolveCoveredPoint } from '../../history/common/resolvePoint'
import { clusterOf, type Scope } from '../../history/common/scope'
import { overwrittenSpace } from '../../history/members/spaceGrowth'
import type { ClusterRow, RevisionAt, StoreReader } from '../../store/store'
import { readsState } from '../caveats/reads'
import { labelsWithLostChanges } from './labelsWithLostChanges'

type Item = AnswerOf<'growth'>['items'][number]
type LiveItem = Omit<Item, 'overwrittenBytes' | 'addedBytes'>
type Row = Awaited<ReturnType<StoreReader['growth']>>[number]

const noSizes = { keys: 0, bytes: 0, keysBefore: 0, bytesBefore: 0, grownBytes: 0 }

/**
 * Compares the size of all existing keys at the start and end of a range, and adds the space that overwritten values
 * have taken. If the history starts within the range, the comparison starts there. A label whose earlier state was
 * pruned is compared from the horizon on, where the state is exact again.
 */
export async function growth(scope: Scope, input: InputOf<'growth'>): Promise<AnswerOf<'growth'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { by } = input
  const range = parseRange(input, scope.nowMs)
  const to = await resolveCoveredPoint(scope, cluster, input.to, { parameter: 'to' })
  const from = await startOf(scope, cluster, range.fromMs, to)
  const rowsFrom = (revision: bigint) =>
    scope.reader.growth(cluster, { by, epoch: to.epoch, from: revision, to: to.revision })
  const rows = await rowsFrom(from.revision)
  await readsState(scope, cluster, {}, { point: { ...to, at: input.to } })
  const [fromMs = null, toMs = null] = await Promise.all(
    [from, to].map(({ epoch, revision }) => scope.reader.timeOf(cluster, epoch, revision)),
  )

  const [horizon] = (await scope.reader.horizons(cluster))
    .filter(({ epoch, revision, atMs }) => epoch === to.epoch && revision >= from.revision && atMs > range.fromMs)
    .sort((a, b) => Number(b.revision - a.revision) || b.atMs - a.atMs)
  const hasLostChanges =
    horizon && (await labelsWithLostChanges(scope, cluster, by, { fromMs: range.fromMs, toMs: horizon.atMs }))
  const isExact = ({ label, isPruned }: Row) => !isPruned && !hasLostChanges?.(label)
  const live = rows.filter(isExact).map(itemOf)
  const inexact = new Set(rows.filter((row) => !isExact(row)).map(({ label }) => label))
  if (horizon && inexact.size > 0 && horizon.revision <= to.revision && horizon.atMs <= range.toMs) {
    const since = pointOf(horizon, horizon.atMs)
    const later = new Map((await rowsFrom(horizon.revision)).map((row) => [row.label, itemOf(row)]))
    for (const label of inexact) live.push({ label, ...noSizes, ...later.get(label), since })
  } else for (const label of inexact) live.push({ label, ...noSizes, isUnknown: true })

  const period = { ...range, by, epoch: to.epoch, from: from.revision, nowMs: scope.nowMs }
  const overwritten = await overwrittenSpace(scope.reader, cluster, period, live)
  // Keys that were created and deleted within the range exist at neither end.
  const listed = new Set(live.map(({ label }) => label))
  for (const [label, bytes] of overwritten) if (bytes > 0 && !listed.has(label)) live.push({ label, ...noSizes })
  const items = live
    .map((one): Item => {
      const overwrittenBytes = one.isUnknown ? 0 : (overwritten.get(one.label) ?? 0)
      return { ...one, overwrittenBytes, addedBytes: one.grownBytes + overwrittenBytes }
    })
    .sort(byGrowth)
  return { from: pointOf(from, fromMs), to: pointOf(to, toMs), items: items.slice(0, input.limit), total: items.length }
}

const itemOf = ({ isPruned, ...sizes }: Row): LiveItem => ({ ...sizes, grownBytes: sizes.bytes - sizes.bytesBefore })

const pointOf = ({ epoch, revision }: RevisionAt, atMs: number | null) => ({
  epoch,
  revision: String(revision),
  at: timeOrNull(atMs),
})

const byGrowth = (a: Item, b: Item) =>
  Number(a.isUnknown ?? false) - Number(b.isUnknown ?? false) ||
  b.addedBytes - a.addedBytes ||
  b.bytes - a.bytes ||
  (a.label < b.label ? -1 : 1)

/** Returns the revision at `fromMs`, but no earlier than the start of the gapless history that contains `to`. */
async function startOf(scope: Scope, cluster: ClusterRow, fromMs: number, to: RevisionAt): Promise<RevisionAt> {
  const covered = stateCoverage(cluster, snapshotOf(cluster, scope.nowMs)).find(
    ({ epoch, fromRevision, toRevision }) =>
      epoch === to.epoch && fromRevision <= to.revision && to.revision <= toRevision,
  )
  const first = covered?.fromRevision ?? to.revision
  const requested = await scope.reader.revisionAt(cluster, to.epoch, fromMs)
  return { epoch: to.epoch, revision: requested === null || requested < first ? first : requested }
}
