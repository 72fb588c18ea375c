import { availableParallelism } from 'node:os'
import { linkedAbort } from '@/lib/core/time/linkedAbort'
import { bytesPerChecksum } from '../../chain/linkHasher'
import type { ClusterRef, StoreReader } from '../../store'
import { int } from '../engine/columns'
import type { Statements } from '../engine/statements'
import type { LinkShare } from './verifyChain'
import { inSnapshot, type PartResult, type PartRun, verifyPart } from './verifyPart'
import { verifyInThread } from './verifyThread'

/** Fewer changes than this do not repay the start of a thread. */
const changesPerThread = 100_000
/** A thread needs half of this, and a server must not run out of memory for a verification. */
const bytesPerThread = 256 * 1024 * 1024
const maxShares = 8

/** Two more threads check what the chain does not cover. With 0, everything runs in the calling thread. */
const sharesFor = (changes: number) =>
  Math.min(
    maxShares,
    availableParallelism(),
    changes / changesPerThread,
    process.availableMemory() / bytesPerThread - 2,
  )

/** Verifies a cluster's history and reports the first inconsistency. A large one is divided among threads (ADR 0180). */
export async function verify(
  path: string,
  [cluster, signal, knownHead, onProgress]: Parameters<StoreReader['verify']>,
  { sharesOf = sharesFor, inThread = verifyInThread } = {},
): ReturnType<StoreReader['verify']> {
  const { changes, shares } = await inSnapshot(path, cluster, async (statements) =>
    divide(statements, cluster, sharesOf),
  )
  const ended = linkedAbort(signal)
  let [done, reported] = [0, 0]
  const run: PartRun = {
    signal: ended.signal,
    advance(work) {
      done += work / Math.max(1, changes)
      if (done - reported < 0.01) return
      reported = done
      void onProgress?.(done)
    },
  }
  const linkShares = shares.length > 0 ? shares : [{ after: 0, through: Infinity }]
  const parts = ([...linkShares, 'rows', 'authors'] as const).map((subject) => ({ path, cluster, knownHead, subject }))
  const threads = shares.length > 0 ? parts.map((part) => inThread(part, run)) : []
  const settled = Promise.allSettled(threads)
  const total = { checkedChanges: 0, checkedValues: 0, checkedAuthors: 0, uncheckedAuthors: 0 }
  let [finding, seen]: [PartResult['finding'], PartResult['chain']] = [null, undefined]
  let badVersion: PartResult['finding'] = null
  try {
    // What a later part finds or throws can be a consequence of an earlier finding.
    for (const [at, part] of parts.entries()) {
      const result: PartResult = await (threads[at] ?? verifyPart(part, run))
      // An interrupted check has no finding, which must not pass for an intact history.
      signal?.throwIfAborted()
      for (const name of Object.keys(total) as (keyof typeof total)[]) total[name] += result.counts[name] ?? 0
      seen = result.chain ?? seen
      badVersion ??= result.badVersion ?? null
      finding = result.finding ?? (at === linkShares.length - 1 ? badVersion : null)
      if (finding !== null) break
    }
  } finally {
    ended.abort()
    await settled
  }
  const { purged = null, repairs = [], ...chain } = seen ?? { links: 0, head: '', holdsKnownHead: null }
  return { ...total, firstBad: finding, purged, repairs, chain }
}

/** Divides the links into shares with equally many changes. */
function divide(statements: Statements, cluster: ClusterRef, sharesOf: (changes: number) => number) {
  const size = `length(checksums) / ${bytesPerChecksum}`
  const links = 'chain_link WHERE cluster_id = ?'
  const changes =
    statements
      .select(int(`CAST(coalesce(sum(${size}), 0) AS BIGINT)`))
      .from(links)
      .get(cluster.id) ?? 0
  const count = Math.floor(sharesOf(changes))
  const endAt = statements
    .select(int('seq'))
    .from(`(SELECT seq, sum(${size}) OVER (ORDER BY seq) AS so_far FROM ${links}) AS summed WHERE so_far >= ? LIMIT 1`)
  const shares: LinkShare[] = []
  for (let at = 1; at <= count; at++) {
    const through = at < count ? endAt.get(cluster.id, Math.floor((changes * at) / count)) : undefined
    shares.push({ after: shares.at(-1)?.through ?? 0, through: through ?? Infinity })
  }
  return { changes, shares }
}
