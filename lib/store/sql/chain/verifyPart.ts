import { ORIGIN_RESYNC } from '../../codes'
import type { Repair } from '../../interfaces/repair'
import type { ClusterRef } from '../../store'
import { hasClusterSchemas } from '../citus/schemas'
import { int64 } from '../engine/columns'
import { openForReading } from '../engine/openDatabase'
import { createStatements, type Statements } from '../engine/statements'
import { containsHead } from '../retention/replacedHeads'
import type { ChainFinding } from './findings'
import { type EpochFacts, type HistoryHead, readHistoryHead } from './historyHead'
import { verifyAuthors } from './verifyAuthors'
import { verifyBlocks } from './verifyBlocks'
import { type LinkShare, verifyChain } from './verifyChain'
import { verifyEndedKeys } from './verifyEndedKeys'

/** A part of a verification that needs no other, so that it can run in its own thread. */
export interface VerifiedPart {
  readonly path: string
  readonly cluster: ClusterRef
  readonly knownHead: string | undefined
  /** Some links, or what the chain does not cover. */
  readonly subject: LinkShare | 'rows' | 'authors'
}

export interface PartRun {
  readonly signal: AbortSignal
  /** Gets the number of changes that were hashed since its last call. */
  readonly advance: (work: number) => void
}

export interface PartResult {
  readonly finding: ChainFinding | null
  /** It counts only if all links are intact, because an altered link explains it better. */
  readonly badVersion?: ChainFinding | null
  readonly counts: Partial<Record<'checkedChanges' | 'checkedValues' | 'checkedAuthors' | 'uncheckedAuthors', number>>
  /** What the part has seen up to its end or its finding. */
  readonly chain?: Awaited<ReturnType<typeof checkLinks>>['chain']
}

/** Reads one snapshot on its own connection, so that concurrent writes and retention do not affect it. */
export async function inSnapshot<T>(path: string, cluster: ClusterRef, read: (statements: Statements) => Promise<T>) {
  const db = openForReading(path)
  try {
    const own = hasClusterSchemas(db) ? db.ofCluster(cluster.id) : db
    own.exec('BEGIN')
    return await read(createStatements(own))
  } finally {
    db.close()
  }
}

export const verifyPart = (part: VerifiedPart, run: PartRun): Promise<PartResult> =>
  inSnapshot<PartResult>(part.path, part.cluster, async (statements) => {
    const { cluster, subject } = part
    const head = readHistoryHead(statements, cluster.id)
    if (subject === 'rows') return { finding: await checkRows(statements, cluster, head.epochs, run), counts: {} }
    if (subject !== 'authors') return checkLinks(statements, { ...part, share: subject }, head, run)
    const { finding, checked, unchecked } = await verifyAuthors(statements, cluster, head.epochs, run.signal)
    return { finding, counts: { checkedAuthors: checked, uncheckedAuthors: unchecked } }
  })

async function checkLinks(
  statements: Statements,
  { cluster, knownHead, share }: VerifiedPart & { readonly share: LinkShare },
  head: HistoryHead,
  { signal, advance }: PartRun,
) {
  const counts = { checkedChanges: 0, checkedValues: 0 }
  let badVersion = null as ChainFinding | null
  let isKnown = false
  let hasLostHeads = false
  let purged = null as { changes: number; lastMs: number } | null
  /** A later entry about the same revisions replaces the earlier one. */
  const repairs = new Map<string, Repair>()
  const finding = await verifyChain(statements, {
    cluster,
    head,
    share,
    signal,
    onChanges: (changes, values) => {
      counts.checkedChanges += changes
      counts.checkedValues += values
      advance(changes)
    },
    onBadVersion: (found) => {
      badVersion ??= found
    },
    onPurge: ({ changes, atMs }) => {
      purged = { changes: (purged?.changes ?? 0) + changes, lastMs: atMs }
    },
    onRepair: ({ ranges, atMs }, epoch) => {
      for (const { from, to, outcome } of ranges)
        repairs.set(`${epoch} ${from} ${to}`, {
          epoch,
          fromRevision: BigInt(from),
          toRevision: BigInt(to),
          atMs,
          outcome,
        })
    },
    onLink: (hash) => {
      isKnown ||= knownHead !== undefined && hash.toString('hex') === knownHead
    },
    onRetention: ({ hash, heads, links }, replaced) => {
      if (knownHead === undefined) return
      isKnown ||= hash === knownHead || containsHead(replaced, knownHead)
      hasLostHeads ||= heads === undefined && links[0] < links[1]
    },
  })
  const chain = {
    purged,
    repairs: [...repairs.values()],
    links: head.links,
    head: head.hash?.toString('hex') ?? '',
    holdsKnownHead: knownHead === undefined ? null : isKnown,
    ...(hasLostHeads && !isKnown ? { mayBePruned: true } : {}),
  }
  return { finding, badVersion, counts, chain }
}

async function checkRows(
  statements: Statements,
  cluster: ClusterRef,
  epochs: readonly EpochFacts[],
  { signal }: PartRun,
): Promise<ChainFinding | null> {
  let finding: ChainFinding | null = null
  for (const epoch of epochs) {
    finding ??= aboveCursor(statements, epoch) ?? (await verifyBlocks(statements, epoch, signal))
  }
  return finding ?? verifyEndedKeys(statements, cluster, epochs, signal)
}

/** Finds a change above the last recorded revision (the cursor). Only an unfinished resync may leave such rows. */
function aboveCursor(statements: Statements, epoch: EpochFacts): ChainFinding | null {
  const row = statements
    .select({ revision: int64('c.revision'), cursor: int64('e.cursor_revision') })
    .from(`epoch AS e
       ${statements.dialect.lookupJoin('change', 'c', 'c.epoch_id = e.id AND c.revision > e.cursor_revision')}
       WHERE e.id = ? AND NOT (e.resync_open AND c.origin = ${ORIGIN_RESYNC})
       ORDER BY c.revision LIMIT 1`)
    .get(epoch.id)
  if (row === undefined) return null
  const { revision, cursor } = row
  const reason = `a change is stored after the last recorded revision ${cursor}`
  return { epoch: epoch.epoch, revision, toRevision: revision, key: null, reason }
}
