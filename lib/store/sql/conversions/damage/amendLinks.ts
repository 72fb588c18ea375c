import { maxBigInt, minBigInt } from '@/lib/core/int64'
import { createLinkHasher } from '../../../chain/linkHasher'
import { codeOf, linkCodes } from '../../../codes'
import type { RevisionRange } from '../../../interfaces/repair'
import { type ChainPosition, createChainRows, endOfRevision, isAfter } from '../../chain/chainRows'
import type { Statements } from '../../engine/statements'
import { changesOf, checksumsOf, type DamagedLink } from './findDamage'

/** Decides which changes of one epoch's damaged links stay, and which revisions lack some. It writes nothing. */

export interface AmendedLink {
  readonly link: DamagedLink
  readonly to: { readonly revision: bigint; readonly ordinal: number | null }
  readonly checksums: readonly number[]
  readonly digest: string
  /** The changes that match no checksum. Their key or value is missing, or is that of another change. */
  readonly discarded: readonly ChainPosition[]
  /** These have lost their summary, so no checksum can match. They stay without one, but lie in a gap. */
  readonly withoutSummary: readonly ChainPosition[]
}

/** The collector keeps the changes of a gap in memory while it fetches them. */
const maxChangesPerGap = 5_000

export function amendLinks(statements: Statements, clusterId: number, links: readonly DamagedLink[]) {
  const rows = createChainRows(statements)
  const hasher = createLinkHasher()
  // A batch that was stored twice has two links, and either can have the checksum of a change.
  const written = new Set(links.flatMap(checksumsOf))
  const amended = links.map((link): AmendedLink => {
    const [checksums, discarded, withoutSummary]: [number[], ChainPosition[], ChainPosition[]] = [[], [], []]
    hasher.begin(link.previous)
    for (const { change, checksum, hasSummaryId, ...position } of changesOf(rows, clusterId, link)) {
      const lacksSummary = hasSummaryId && change?.summary === null
      if (lacksSummary) withoutSummary.push(position)
      if (change !== null && checksum !== null && (lacksSummary || written.has(checksum)))
        checksums.push(hasher.add(change))
      else discarded.push(position)
    }
    const to = endOf(link)
    const end = { throughRevision: to.revision, throughOrdinal: to.ordinal, changes: checksums.length, body: null }
    const digest = hasher.end({ kind: codeOf(linkCodes, link.kind), epoch: link.epoch.epoch, ...end }).toString('hex')
    return { link, to, checksums, digest, discarded, withoutSummary }
  })
  return { amended, lost: lostRanges(amended) }
}

const isWhole = (position: ChainPosition) => !isAfter(endOfRevision(position.revision), position)

function endOf({ kind, through }: DamagedLink): AmendedLink['to'] {
  if (kind === 'late') return { revision: 0n, ordinal: null }
  return { revision: maxBigInt(0n, through.revision), ordinal: isWhole(through) ? null : through.ordinal }
}

function lostRanges(amended: readonly AmendedLink[]): RevisionRange[] {
  const kept = new Set(amended.flatMap(({ checksums }) => checksums))
  const ranges = amended.flatMap((one, at) => {
    const expected = checksumsOf(one.link)
    // The link after a missing one covers the revisions of both.
    const isComplete = !amended[at - 1]?.link.isMissing && expected.every((checksum) => kept.has(checksum))
    const range = isComplete && one.discarded.length === 0 ? null : rangeOf(one)
    return range === null || range.toRevision < range.fromRevision ? [] : [{ ...range, changes: expected.length }]
  })
  const joined: typeof ranges = []
  for (const range of ranges.toSorted((a, b) => Number(a.fromRevision - b.fromRevision))) {
    const last = joined.at(-1)
    const reach = last !== undefined && last.changes + range.changes <= maxChangesPerGap ? 1n : 0n
    if (last === undefined || range.fromRevision > last.toRevision + reach) joined.push(range)
    else
      Object.assign(last, {
        toRevision: maxBigInt(last.toRevision, range.toRevision),
        changes: last.changes + range.changes,
      })
  }
  return joined.map(({ fromRevision, toRevision }) => ({ fromRevision, toRevision }))
}

/** Only an `append` link was hashed from other than the stored rows, so any other has lost only what no longer matches. */
function rangeOf({ link: { kind, after, through }, discarded, withoutSummary }: AmendedLink): RevisionRange {
  const revisions = [...discarded, ...withoutSummary].map(({ revision }) => revision)
  if (kind !== 'append' && revisions.length > 0)
    return { fromRevision: revisions.reduce(minBigInt), toRevision: revisions.reduce(maxBigInt) }
  return { fromRevision: maxBigInt(1n, after.revision + (isWhole(after) ? 1n : 0n)), toRevision: through.revision }
}
