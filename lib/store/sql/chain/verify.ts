import { ORIGIN_RESYNC } from '../../codes'
import type { ClusterRef, StoreReader } from '../../store'
import { hasClusterSchemas } from '../citus/schemas'
import { int, int64 } from '../engine/columns'
import { openForReading } from '../engine/openDatabase'
import { createStatements, type Statements } from '../engine/statements'
import { containsHead } from '../retention/replacedHeads'
import type { ChainFinding } from './findings'
import { type EpochFacts, readHistoryHead } from './historyHead'
import { verifyAuthors } from './verifyAuthors'
import { verifyChain } from './verifyChain'
import { verifyEndedKeys } from './verifyEndedKeys'
import { verifyVersions } from './verifyVersions'

/** The hash chain takes about this share of the time. The check of the versions takes the rest. */
const chainShare = 0.85

/**
 * Verifies a cluster's history and reports the first inconsistency. It reads one snapshot on its own connection, so
 * concurrent writes and retention do not affect it.
 */
export async function verify(path: string, ...[cluster, ...rest]: Parameters<StoreReader['verify']>) {
  const db = openForReading(path)
  try {
    const own = hasClusterSchemas(db) ? db.ofCluster(cluster.id) : db
    own.exec('BEGIN')
    return await verifySnapshot(createStatements(own), cluster, ...rest)
  } finally {
    db.close()
  }
}

async function verifySnapshot(
  statements: Statements,
  ...[cluster, signal, knownHead, onProgress]: Parameters<StoreReader['verify']>
): ReturnType<StoreReader['verify']> {
  const head = readHistoryHead(statements, cluster.id)
  const count = statements.select(int('count(*)')).from('change WHERE epoch_id = ?')
  const counts = statements.each(onProgress ? head.epochs : [], ({ id }) => [count, id]).flat()
  const total = counts.reduce((sum, changes) => sum + changes, 0)
  let [share, reported] = [0, 0]
  const advance = (part: number) => {
    share += part / Math.max(1, total)
    if (share - reported < 0.01) return
    reported = share
    void onProgress?.(share)
  }
  let checkedChanges = 0
  let checkedValues = 0
  let isKnown = false
  let hasLostHeads = false
  let purged: { changes: number; lastMs: number } | null = null
  const chainFinding = await verifyChain(statements, {
    cluster,
    head,
    signal,
    onChange: (change) => {
      checkedChanges++
      advance(chainShare)
      if (change.value !== null) checkedValues++
    },
    onPurge: ({ changes, atMs }) => {
      purged = { changes: (purged?.changes ?? 0) + changes, lastMs: atMs }
    },
    onLink: (hash) => {
      isKnown ||= hash.toString('hex') === knownHead
    },
    onRetention: ({ hash, heads, links }, replaced) => {
      if (knownHead === undefined) return
      isKnown ||= hash === knownHead || containsHead(replaced, knownHead)
      hasLostHeads ||= heads === undefined && links[0] < links[1]
    },
  })
  const rowFinding =
    chainFinding ??
    (await checkRows(statements, cluster, head.epochs, signal, () => advance(1 - chainShare))) ??
    (await verifyEndedKeys(statements, cluster, head.epochs, signal))
  const authors = rowFinding === null ? await verifyAuthors(statements, cluster, head.epochs, signal) : null
  // An interrupted check has no finding, which must not pass for an intact history.
  signal?.throwIfAborted()
  return {
    checkedChanges,
    checkedValues,
    checkedAuthors: authors?.checked ?? 0,
    uncheckedAuthors: authors?.unchecked ?? 0,
    firstBad: rowFinding ?? authors?.finding ?? null,
    purged,
    chain: {
      links: head.links,
      head: head.hash?.toString('hex') ?? '',
      holdsKnownHead: knownHead === undefined ? null : isKnown,
      ...(hasLostHeads && !isKnown ? { mayBePruned: true } : {}),
    },
  }
}

async function checkRows(
  statements: Statements,
  cluster: ClusterRef,
  epochs: readonly EpochFacts[],
  signal: AbortSignal | undefined,
  onVersion: () => void,
): Promise<ChainFinding | null> {
  for (const epoch of epochs) {
    const finding =
      aboveCursor(statements, epoch) ?? (await verifyVersions(statements, cluster, epoch, signal, onVersion))
    if (finding !== null || signal?.aborted) return finding
  }
  return null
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
