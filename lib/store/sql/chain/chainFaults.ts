import { type ThinningTrail, thinningFault, thinningTrail } from '../retention/verifyThinning'
import { epochEntry, namedBody } from './chainActions'
import type { EpochFacts } from './recordHead'

/** A place where the stored history differs from what was written, and the reason. */
export interface Finding {
  readonly epoch: number
  readonly revision: bigint
  /** Equal to `revision` if the exact revision is known. */
  readonly toRevision: bigint
  readonly key: Uint8Array | null
  readonly reason: string
}

/** What the links state about an epoch. It is collected during verification and compared with the tables at the end. */
export interface EpochTrail {
  readonly facts: EpochFacts
  /** The last covered revision. If a link ends within a revision, the next link continues it. */
  through: bigint
  isNamed: boolean
  opened: boolean
  adopted: boolean
  readonly gaps: Map<string, string>
  readonly thinning: ThinningTrail
  firstRevision: bigint | null
  lastMs: number | null
}

export function trailOf(facts: EpochFacts): EpochTrail {
  return {
    facts,
    through: 0n,
    isNamed: true,
    opened: false,
    adopted: false,
    gaps: new Map(),
    thinning: thinningTrail(),
    firstRevision: null,
    lastMs: null,
  }
}

export function findingAt(
  trail: Pick<EpochTrail, 'facts'>,
  revision: bigint,
  reason: string,
  toRevision = revision,
): Finding {
  return { epoch: trail.facts.epoch, revision, toRevision, key: null, reason }
}

/** Applies an action link to the progress. Returns a message if the link contradicts the tables. */
export function takeAction(
  trail: EpochTrail,
  kind: 'epoch' | 'named' | 'gap',
  body: string,
  clusterNames: readonly string[],
): string | null {
  if (kind === 'gap') {
    const from = /^\{"from":"(\d+)"/.exec(body)?.[1]
    if (from !== undefined) trail.gaps.set(from, body)
    return null
  }
  if (kind === 'epoch') {
    const { identity } = trail.facts
    const states = (stated: typeof identity) =>
      clusterNames.some((name) => body === JSON.stringify(epochEntry({ name }, stated)))
    trail.opened = true
    trail.isNamed = states(identity)
    return trail.isNamed || states({ ...identity, etcdClusterId: null }) ? null : 'the epoch was altered after it began'
  }
  trail.isNamed = body === JSON.stringify(namedBody(trail.facts.identity.etcdClusterId ?? ''))
  return trail.isNamed ? null : "the epoch's etcd cluster ID differs from the ID in the hash chain"
}

/** Finds rows that no link covers, and links whose rows are missing. */
export function epochFault(trail: EpochTrail): Finding | null {
  const { facts } = trail
  if (!trail.opened) return findingAt(trail, 0n, 'the hash chain has no link that starts this epoch')
  if (!trail.isNamed) return findingAt(trail, 0n, "the hash chain has no link with this epoch's etcd cluster ID")
  for (const [from, body] of trail.gaps) {
    const stored = facts.gaps.get(from)
    if (stored === body) continue
    const reason = stored === undefined ? 'a recorded gap is missing' : 'a recorded gap was altered'
    return findingAt(trail, BigInt(from), reason)
  }
  for (const from of facts.gaps.keys()) {
    if (!trail.gaps.has(from)) return findingAt(trail, BigInt(from), 'this gap was not recorded by etcdscope')
  }
  const thinned = thinningFault(trail.thinning, facts)
  if (thinned !== null) return findingAt(trail, thinned.revision, thinned.reason, thinned.toRevision)
  if (trail.through !== facts.cursor) {
    const [low, high] = trail.through < facts.cursor ? [trail.through, facts.cursor] : [facts.cursor, trail.through]
    const reason = `the hash chain ends at revision ${trail.through}, but the history ends at revision ${facts.cursor}: links or changes are missing`
    return findingAt(trail, low, reason, high)
  }
  if (facts.strayLate !== null) {
    return findingAt(trail, facts.strayLate, 'the hash chain link for a change stored late by a resync is missing')
  }
  if (trail.adopted) return null
  if (facts.firstRevision !== trail.firstRevision || facts.lastMs !== trail.lastMs) {
    return findingAt(
      trail,
      facts.firstRevision ?? 0n,
      "the epoch's first revision or last timestamp does not match its changes",
    )
  }
  return null
}
