import { firstIndex } from '../../../core/firstIndex'
import type { EpochFacts } from '../chain/historyHead'
import { unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { horizonBody } from './horizons'
import { emptyRangesSum, sumOf } from './prunedRanges'
import { type RetentionEntry, readRetentionEntry, readThinnedLink } from './retentionEntry'

/**
 * The retention state according to the hash chain links verified so far. `checkPruning` compares it with the tables.
 * A `thinned` link replaces pruned links, and is verified through the `retention` link that describes it.
 */
export interface PruningProgress {
  readonly retentionLinks: { readonly seq: number; readonly links: readonly [number, number] }[]
  /** The `thinned` links seen so far, in order. `by` is the `retention` link that declares each. */
  readonly prunedLinks: { readonly from: number; readonly seq: number; readonly by: number; readonly through: bigint }[]
  horizons: string
  prunedRangesSum: bigint
}

export const initialPruningProgress = (): PruningProgress => ({
  retentionLinks: [],
  prunedLinks: [],
  horizons: JSON.stringify(horizonBody([])),
  prunedRangesSum: emptyRangesSum,
})

/** Applies a `horizon` or `retention` link to the progress. Returns a message if the link is invalid. */
export function applyRetentionLink(
  progress: PruningProgress,
  kind: 'horizon' | 'retention',
  seq: number,
  body: string,
): string | null {
  if (kind === 'horizon') {
    progress.horizons = body
    return null
  }
  const entry = readRetentionEntry(body)
  const prunedRangesSum = entry === null ? null : sumOf(entry.stretches)
  if (entry === null || prunedRangesSum === null) return `hash chain link ${seq} contains an invalid retention entry`
  progress.retentionLinks.push({ seq, links: entry.links })
  progress.prunedRangesSum = prunedRangesSum
  return null
}

/** Finds the retention entry that declares a `thinned` link. Returns a message if there is no matching one. */
export function retentionEntryFor(
  statements: Statements,
  clusterId: number,
  link: { seq: number; body: string | null; hash: Buffer; previous: Uint8Array },
): { entry: RetentionEntry; from: number; by: number } | string {
  const pruned = readThinnedLink(link.body)
  const body =
    pruned === null
      ? undefined
      : statements
          .select(unchecked('body'))
          .from('chain_link WHERE cluster_id = ? AND seq = ?')
          .get(clusterId, pruned.by)
  const entry = readRetentionEntry(body)
  if (pruned === null || entry === null || entry.links[0] !== pruned.from || entry.links[1] !== link.seq) {
    return `no retention entry in the hash chain accounts for the pruned link ${link.seq}`
  }
  const joins = entry.before === Buffer.from(link.previous).toString('hex') && entry.hash === link.hash.toString('hex')
  return joins
    ? { entry, ...pruned }
    : `hash chain link ${link.seq}, pruned by retention, does not match its adjacent links`
}

interface PruningFinding {
  readonly revision: bigint
  readonly toRevision: bigint
  readonly reason: string
}

/** Compares the collected progress with the tables. Call it after the last link. */
export function checkPruning(progress: PruningProgress, facts: EpochFacts): PruningFinding | null {
  const epochFinding = (reason: string) => ({ revision: 0n, toRevision: facts.cursor, reason })
  if (progress.horizons !== facts.horizons)
    return epochFinding('the stored retention progress does not match the hash chain')
  for (const { seq, links } of progress.retentionLinks) {
    const at = prunedLinkAt(progress.prunedLinks, links[1])
    if (at === undefined) return epochFinding(`the pruned hash chain link ${links[1]} is missing`)
    if (at.by < seq) {
      return {
        revision: 0n,
        toRevision: at.through,
        reason: `hash chain link ${at.seq} was reverted to its state before retention`,
      }
    }
  }
  return progress.prunedRangesSum === facts.prunedRangesSum
    ? null
    : epochFinding('the table "removed", which lists the changes removed by retention, was altered')
}

/** A binary search for the `thinned` link that replaced link number `link`. */
function prunedLinkAt(
  pruned: PruningProgress['prunedLinks'],
  link: number,
): PruningProgress['prunedLinks'][number] | undefined {
  const found = pruned[firstIndex(0, pruned.length, (at) => (pruned[at]?.seq ?? 0) >= link)]
  return found !== undefined && found.from <= link ? found : undefined
}
