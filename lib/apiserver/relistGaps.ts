import type { GapKind } from '../contract/history/kindIds'
import { groupBy } from '../core/groupBy'
import { minBigInt } from '../core/int64'
import { namespacedPrefix } from './apiEvent'
import type { ObjectStream } from './objectStream'
import type { SourceItem } from './sourceItem'

type Gap = Extract<SourceItem, { kind: 'gap' }>

/** A resource's history may be incomplete from `fromRevision` up to the revision of the re-list. */
export interface Loss {
  readonly name: string
  readonly stream: ObjectStream
  readonly fromRevision: bigint
  readonly isNew: boolean
  readonly isGone: boolean
  /** Why the resource could not be read, if that is known. */
  readonly unreadable: string | null
  /** True once all changes are recovered, apart from those of objects that began and ended within the range. */
  isMinor: boolean
}

/** A minor gap of more resources applies to all keys, because every query of the cluster loads the gaps. */
const maxMinorPrefixes = 20

/** Returns the gaps of one re-list. ADR 0007 specifies them. */
export function gapsOf(losses: readonly Loss[], pinned: bigint): Gap[] {
  // A creation and a deletion need two revisions.
  const minor = losses.filter(({ isMinor, fromRevision }) => isMinor && fromRevision < pinned)
  const others = losses.filter(({ isMinor }) => !isMinor)
  const byCause = groupBy(others, ({ isNew, isGone, unreadable }) => `${isNew} ${isGone} ${unreadable}`)
  const gaps = [...byCause.values()].flatMap((alike) =>
    sharingGaps(alike).map((group) =>
      gapOf(group, pinned, group[0].isNew ? 'first-list' : 'lost', reasonOf(group[0], namesOf(group))),
    ),
  )
  if (minor.length === 0) return gaps
  const reason = `${namesOf(minor)} had no watch; only an object that was both created and deleted in this range can be missing`
  const { keyPrefixes, ...gap } = gapOf(minor, pinned, 'minor', reason)
  return [...gaps, minor.length > maxMinorPrefixes ? gap : { ...gap, keyPrefixes }]
}

function reasonOf({ isNew, isGone, unreadable }: Loss, names: string): string {
  const cause = unreadable === null ? '' : ` (${unreadable})`
  if (isNew) return `${names} ${isGone ? 'went away' : 'was not recorded'} before its first list${cause}`
  if (isGone) return `${names} went away unseen`
  return unreadable === null
    ? `the apiserver had dropped changes of ${names} before they were read`
    : `${names} could not be read${cause}`
}

const namesOf = (losses: readonly Loss[]) =>
  losses.length > 3 ? `${losses.length} resources` : losses.map(({ name }) => name).join(', ')

/**
 * Groups the losses that can share a gap, which starts at the earliest of them. A quiet resource is often known to be
 * complete only up to an old revision. Its gap must not cover the changes that a busier resource delivered since then.
 */
function sharingGaps(losses: readonly Loss[]): [Loss, ...Loss[]][] {
  const groups: [Loss, ...Loss[]][] = []
  for (const loss of losses.toSorted((a, b) => Number(a.fromRevision - b.fromRevision))) {
    const last = groups.at(-1)
    const fits = (from: bigint) => from === loss.fromRevision || from > loss.stream.lastChange
    if (last !== undefined && fits(last[0].fromRevision)) last.push(loss)
    else groups.push([loss])
  }
  return groups
}

function gapOf(losses: readonly Loss[], pinned: bigint, gapKind: GapKind, reason: string): Gap {
  return {
    kind: 'gap',
    gapKind,
    fromRevision: losses.map(({ fromRevision }) => fromRevision).reduce(minBigInt),
    toRevision: pinned,
    reason,
    keyPrefixes: losses.map(({ stream }) => namespacedPrefix(stream.keyPrefix, stream.resource)),
  }
}
