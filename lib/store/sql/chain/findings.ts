import type { RepairEntry } from '../repair/repairEntry'
import { checkPruning, initialPruningProgress, type PruningProgress } from '../retention/verifyPruning'
import { epochEntry, gapIdentity, namedBody } from './chainActions'
import type { EpochFacts } from './historyHead'

/** A place where the stored history differs from what was written, and the reason. */
export interface ChainFinding {
  readonly epoch: number
  readonly revision: bigint
  /** Equal to `revision` if the exact revision is known. */
  readonly toRevision: bigint
  readonly key: Uint8Array | null
  readonly reason: string
}

/** An epoch's state according to the hash chain links verified so far. `checkEpoch` compares it with the tables. */
export interface EpochProgress {
  readonly facts: EpochFacts
  /** The last covered revision. If a link ends within a revision, the next link continues it. */
  through: bigint
  isNamed: boolean
  opened: boolean
  adopted: boolean
  readonly gaps: Map<string, string>
  readonly pruning: PruningProgress
  firstRevision: bigint | null
  lastMs: number | null
}

export function initialProgress(facts: EpochFacts): EpochProgress {
  return {
    facts,
    through: 0n,
    isNamed: true,
    opened: false,
    adopted: false,
    gaps: new Map(),
    pruning: initialPruningProgress(),
    firstRevision: null,
    lastMs: null,
  }
}

export function findingAt(
  progress: Pick<EpochProgress, 'facts'>,
  revision: bigint,
  reason: string,
  toRevision = revision,
): ChainFinding {
  return { epoch: progress.facts.epoch, revision, toRevision, key: null, reason }
}

/** Applies a link that records an action instead of changes. Returns a message if the link contradicts the tables. */
export function applyActionLink(
  progress: EpochProgress,
  kind: 'epoch' | 'named' | 'gap',
  body: string,
  clusterNames: readonly string[],
): string | null {
  if (kind === 'gap') {
    // A later link of the same gap extends it.
    progress.gaps.set(gapIdentity(body).id, body)
    return null
  }
  if (kind === 'epoch') {
    const { identity } = progress.facts
    const states = (stated: typeof identity) =>
      clusterNames.some((name) => body === JSON.stringify(epochEntry({ name }, stated)))
    progress.opened = true
    progress.isNamed = states(identity)
    return progress.isNamed || states({ ...identity, etcdClusterId: null })
      ? null
      : 'the epoch was altered after it began'
  }
  progress.isNamed = body === JSON.stringify(namedBody(progress.facts.identity.etcdClusterId ?? ''))
  return progress.isNamed ? null : "the epoch's etcd cluster ID differs from the ID in the hash chain"
}

export function applyRepairLink(progress: EpochProgress, { filled, ends }: RepairEntry): void {
  if (filled !== undefined) progress.gaps.delete(filled)
  if (ends === undefined) return
  progress.firstRevision = ends.firstRevision === null ? null : BigInt(ends.firstRevision)
  progress.lastMs = ends.lastMs
}

/** Finds rows that no link covers, and links whose rows are missing. */
export function checkEpoch(progress: EpochProgress): ChainFinding | null {
  const { facts } = progress
  if (!progress.opened) return findingAt(progress, 0n, 'the hash chain has no link that starts this epoch')
  if (!progress.isNamed) return findingAt(progress, 0n, "the hash chain has no link with this epoch's etcd cluster ID")
  const gapFinding = checkGaps(progress)
  if (gapFinding !== null) return gapFinding
  const pruningFinding = checkPruning(progress.pruning, facts)
  if (pruningFinding !== null)
    return findingAt(progress, pruningFinding.revision, pruningFinding.reason, pruningFinding.toRevision)
  if (progress.through !== facts.cursor) {
    const [low, high] =
      progress.through < facts.cursor ? [progress.through, facts.cursor] : [facts.cursor, progress.through]
    const reason = `the hash chain ends at revision ${progress.through}, but the history ends at revision ${facts.cursor}: links or changes are missing`
    return findingAt(progress, low, reason, high)
  }
  if (facts.strayLate !== null) {
    return findingAt(progress, facts.strayLate, 'the hash chain link for a change stored late by a resync is missing')
  }
  if (progress.adopted) return null
  if (facts.firstRevision !== progress.firstRevision || facts.lastMs !== progress.lastMs) {
    return findingAt(
      progress,
      facts.firstRevision ?? 0n,
      "the epoch's first revision or last timestamp does not match its changes",
    )
  }
  return null
}

function checkGaps(progress: EpochProgress): ChainFinding | null {
  const unmatched = new Set(progress.gaps.values())
  const unlinked = progress.facts.gaps.filter((body) => !unmatched.delete(body)).map((body) => gapIdentity(body).from)
  const [missing] = unmatched
  if (missing !== undefined) {
    const { from } = gapIdentity(missing)
    return findingAt(
      progress,
      from,
      unlinked.includes(from) ? 'a recorded gap was altered' : 'a recorded gap is missing',
    )
  }
  return unlinked[0] === undefined ? null : findingAt(progress, unlinked[0], 'this gap was not recorded by etcdscope')
}
