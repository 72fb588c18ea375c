import type { EpochFacts } from '../chain/recordHead'
import { unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { horizonBody } from './horizons'
import { readStatement, readThinned, type Statement } from './statement'
import { noStretches, sumOf } from './stretches'

/**
 * What the links state about retention. It is collected during verification and compared with the tables at the end. A
 * `thinned` link is verified through its `retention` link, which is hashed normally and so is covered by the head.
 */
export interface ThinningTrail {
  /** The `retention` links seen so far, in order. */
  readonly statements: { readonly seq: number; readonly links: readonly [number, number] }[]
  /** The `thinned` links seen so far, in order. `by` is the `retention` link that declares each. */
  readonly thinned: { readonly from: number; readonly seq: number; readonly by: number; readonly through: bigint }[]
  horizons: string
  stretches: bigint
}

export const thinningTrail = (): ThinningTrail => ({
  statements: [],
  thinned: [],
  horizons: JSON.stringify(horizonBody([])),
  stretches: noStretches,
})

/** Applies a `horizon` or `retention` link to the progress. Returns a message if the link is invalid. */
export function takeThinning(
  trail: ThinningTrail,
  kind: 'horizon' | 'retention',
  seq: number,
  body: string,
): string | null {
  if (kind === 'horizon') {
    trail.horizons = body
    return null
  }
  const said = readStatement(body)
  const stretches = said === null ? null : sumOf(said.stretches)
  if (said === null || stretches === null) return `hash chain link ${seq} contains an invalid retention entry`
  trail.statements.push({ seq, links: said.links })
  trail.stretches = stretches
  return null
}

/** Finds the retention entry that declares a `thinned` link. Returns a message if there is no matching one. */
export function statementFor(
  statements: Statements,
  clusterId: number,
  link: { seq: number; body: string | null; hash: Buffer; previous: Uint8Array },
): { said: Statement; from: number; by: number } | string {
  const thinned = readThinned(link.body)
  const body =
    thinned === null
      ? undefined
      : statements
          .select(unchecked('body'))
          .from('chain_link WHERE cluster_id = ? AND seq = ?')
          .get(clusterId, thinned.by)
  const said = readStatement(body)
  if (thinned === null || said === null || said.links[0] !== thinned.from || said.links[1] !== link.seq) {
    return `no retention entry in the hash chain accounts for the pruned link ${link.seq}`
  }
  const joins = said.before === Buffer.from(link.previous).toString('hex') && said.hash === link.hash.toString('hex')
  return joins
    ? { said, ...thinned }
    : `hash chain link ${link.seq}, pruned by retention, does not match its adjacent links`
}

interface ThinningFault {
  readonly revision: bigint
  readonly toRevision: bigint
  readonly reason: string
}

/** Compares the collected progress with the tables, after the last link. */
export function thinningFault(trail: ThinningTrail, facts: EpochFacts): ThinningFault | null {
  const whole = (reason: string) => ({ revision: 0n, toRevision: facts.cursor, reason })
  if (trail.horizons !== facts.horizons) return whole('the stored retention progress does not match the hash chain')
  for (const { seq, links } of trail.statements) {
    const at = thinnedAt(trail.thinned, links[1])
    if (at === undefined) return whole(`the pruned hash chain link ${links[1]} is missing`)
    if (at.by < seq) {
      return {
        revision: 0n,
        toRevision: at.through,
        reason: `hash chain link ${at.seq} was reverted to its state before retention`,
      }
    }
  }
  return trail.stretches === facts.stretches
    ? null
    : whole('the table "removed", which lists the changes removed by retention, was altered')
}

/** A binary search for the `thinned` link that replaced link number `link`. */
function thinnedAt(thinned: ThinningTrail['thinned'], link: number): ThinningTrail['thinned'][number] | undefined {
  let [low, high] = [0, thinned.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((thinned[middle]?.seq ?? 0) < link) low = middle + 1
    else high = middle
  }
  const found = thinned[low]
  return found !== undefined && found.from <= link ? found : undefined
}
