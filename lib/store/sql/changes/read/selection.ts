import { maxBigInt, minBigInt } from '@/lib/core/int64'
import type { ChangeFilter, ChangePosition, ClusterRef } from '../../../store'
import type { EpochBounds } from '../../clusters/epochReader'
import type { Order } from '../blocks/blockSource'
import { allOf, type SqlCondition } from '../blocks/buildBlock'
import type { ReadParts } from '../changeColumns'
import { withoutRepeatedRows } from '../repeatedRows'
import { revisionsPossiblyWithin } from '../unobserved'
import { committedRanges, type RevisionRange } from './commitOrder'
import { compileKeyFilter, type KeyFilter } from './keyFilter'
import { compileKindFilter, type KindFilter } from './kindFilter'
import { compileWordFilter, type WordFilter } from './wordFilter'

/** Divides a filter into ranges of revisions, and the tests of kinds, keys and words. */

export type FilterParts = Pick<ReadParts, 'statements' | 'labels' | 'epochs'>

export interface Selection {
  readonly kinds: KindFilter
  readonly keys: KeyFilter
  readonly words: WordFilter | null
}

export interface Span extends RevisionRange {
  readonly epoch: EpochBounds
  /** The end of the previous page, if it is in this epoch. */
  readonly after: ChangePosition | null
}

/** Reading keys in advance costs less than opening the blocks of this many revisions. */
const isLong = (spans: readonly Span[]) => spans.some(({ from, to }) => to - from > 50_000n)

/** Returns null if nothing can match. */
export function selectionOf(parts: FilterParts, cluster: ClusterRef, filter: ChangeFilter): Selection | null {
  // Finding the spans takes several statements, which a filter without matching keys can save.
  const keys = compileKeyFilter(parts, cluster, filter, () => isLong(spansOf(parts, cluster, filter)))
  if (keys.ids?.length === 0) return null
  const kinds = compileKindFilter(parts, keys.rest)
  return kinds.isImpossible ? null : { kinds, keys, words: compileWordFilter(parts.statements, filter, kinds) }
}

/** Lets the kinds rule out the blocks without a selected key. A prefix such as that of all Secrets then needs no keys. */
export function withKindsOfKeys(selection: Selection, spans: readonly Span[]): Selection {
  const { kinds, keys } = selection
  const found = isLong(spans) ? keys.kindsOfKeys() : null
  if (found === null) return selection
  const verdictsOf: KindFilter['verdictsOf'] = (kind) =>
    found.resources.has(kind.resourceId) && found.namespaces.has(kind.namespaceId) ? kinds.verdictsOf(kind) : 0
  return { ...selection, kinds: { ...kinds, verdictsOf }, keys: found.isAll ? { ...keys, verdictsOf: null } : keys }
}

/** Reading a change through its key costs about as much as testing the keys of this many in a block. */
const rowsPerChange = 50n

/** How many changes of a few keys are read sooner through their index than through the blocks of these spans. */
export const worthReadingByKey = (spans: readonly Span[]): number =>
  Number(minBigInt(spans.reduce((sum, { from, to }) => sum + to - from, 0n) / rowsPerChange, 1_000_000n))

/** The conditions for which blocks have no column. */
function rareConditions({ statements, labels }: FilterParts, filter: ChangeFilter): SqlCondition[] {
  const { inIntegers, inLiterals } = statements.dialect
  const conditions: SqlCondition[] = []
  if (filter.revisions)
    conditions.push({ sql: `AND c.revision ${inIntegers}`, values: [`[${filter.revisions.join()}]`] })
  if (filter.withoutLease) conditions.push({ sql: 'AND c.lease_id IS NULL', values: [] })
  if (filter.orUnnamedWriter) {
    const named = `k.resource_id ${inLiterals(labels.idsOf(filter.resources ?? []))}`
    // Only Kubernetes objects have a name.
    conditions.push({ sql: `AND (${named} OR k.name_tail IS NOT NULL OR k.name IS NOT NULL)`, values: [] })
  }
  return conditions
}

function revisionsWithin({ statements, epochs }: FilterParts, epoch: EpochBounds, filter: ChangeFilter) {
  const { fromMs = 0, toMs = Number.MAX_SAFE_INTEGER } = filter
  const stored = epochs.revisionsWithin(epoch, fromMs, toMs)
  const possible = filter.orUnobserved ? revisionsPossiblyWithin(statements, epoch.id, { fromMs, toMs }) : null
  if (stored === null || possible === null) return stored ?? possible
  return { from: minBigInt(stored.from, possible.from), to: maxBigInt(stored.to, possible.to) }
}

/** Times are converted to revisions by binary search. */
export function spansOf(
  parts: FilterParts,
  cluster: ClusterRef,
  filter: ChangeFilter,
  order: Order = 'asc',
  after: ChangePosition | null = null,
): Span[] {
  const conditions = rareConditions(parts, filter)
  const spans: Span[] = []
  for (const epoch of parts.epochs.all(cluster.id)) {
    if (filter.epoch !== undefined && filter.epoch !== epoch.epoch) continue
    if (after !== null && (order === 'desc' ? epoch.epoch > after.epoch : epoch.epoch < after.epoch)) continue
    let from = filter.fromRevision ?? 0n
    let to = filter.toRevision === undefined || filter.toRevision > epoch.cursor ? epoch.cursor : filter.toRevision
    if (filter.fromMs !== undefined || filter.toMs !== undefined) {
      const within = revisionsWithin(parts, epoch, filter)
      if (within === null) continue
      if (within.from > from) from = within.from
      if (within.to < to) to = within.to
    }
    const here = after !== null && after.epoch === epoch.epoch ? after : null
    if (here !== null && order === 'desc' && here.revision < to) to = here.revision
    if (here !== null && order === 'asc' && here.revision > from) from = here.revision
    const ranges = committedRanges(parts.statements, epoch, filter.committed)
    for (const range of filter.withoutRepeats ? ranges.flatMap((one) => withoutRepeatedRows(one, epoch)) : ranges) {
      const only = conditions.length === 0 ? range.only : allOf(range.only, ...conditions)
      const span = { epoch, from: maxBigInt(from, range.from), to: minBigInt(to, range.to), after: here }
      if (span.from <= span.to) spans.push({ ...span, ...(only && { only }) })
    }
  }
  return order === 'desc' ? spans.reverse() : spans
}
