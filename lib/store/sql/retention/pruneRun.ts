import { AppError } from '@/lib/core/errors'
import { firstIndex } from '@/lib/core/firstIndex'
import type { ChainWriter, LinkEpoch } from '../chain/chainWriter'
import { checksumBytes } from '../chain/chainWriter'
import { newestSeq } from '../chain/historyHead'
import { forgetBlocks, forgetBlocksOfVersions } from '../changes/blocks/forgetBlocks'
import { blob, int, int64, unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { hasFailedSql } from '../workloads/workloadColumns'
import type { PrunableChange } from './choosePrunable'
import type { LinkRun } from './linkRuns'
import { type PrunedKey, storePrunedRanges, sumText } from './prunedRanges'
import { pruneSummaries } from './pruneSummaries'
import { storeReplacedHeads } from './replacedHeads'
import { readThinnedLink } from './retentionEntry'
import { RunMismatch, type RunRemainder } from './verifyRun'

export interface PruneParts {
  readonly statements: Statements
  readonly chain: ChainWriter
  readonly forgetKey: (clusterId: number, key: Uint8Array) => void
}

/**
 * Prunes one run of hash chain links (see linkRuns.ts) in a single transaction. It deletes the changes, records their
 * ranges, replaces the links with a `thinned` link and appends a `retention` link. Returns the number of keys that have
 * no changes left in the epoch.
 */
export function pruneRun(
  parts: PruneParts,
  target: { clusterId: number; epoch: LinkEpoch },
  run: LinkRun,
  removed: readonly PrunableChange[],
  remainder: RunRemainder,
  sum: { value: bigint },
): { keys: number } {
  const { statements, chain } = parts
  const { clusterId, epoch } = target
  const bodies = statements
    .select(unchecked('body'))
    .from('chain_link WHERE cluster_id = ? AND seq >= ? AND seq <= ? ORDER BY seq')
    .all(clusterId, run.links[0]?.seq ?? 0, run.links.at(-1)?.seq ?? 0)
  if (run.links.some(({ body }, at) => body !== bodies[at])) {
    throw new RunMismatch('a purge changed the history after it was verified')
  }
  const remove = statements.returning(
    { summaryId: int.orNull },
    'DELETE FROM change WHERE epoch_id = ? AND revision = ? AND ordinal = ?',
  )
  const deleted = statements.each(removed, ({ revision, ordinal }) => [remove, run.epochId, revision, ordinal])
  statements
    .run(`DELETE FROM audit_match WHERE epoch_id = ? AND revision ${statements.dialect.inIntegers} AND NOT EXISTS
      (SELECT 1 FROM change AS c WHERE c.epoch_id = audit_match.epoch_id AND c.revision = audit_match.revision)`)
    .run(run.epochId, JSON.stringify(removed.map(({ revision }) => String(revision))))
  const summaryRefs = removed.map(({ revision }, at) => ({ revision, summaryId: deleted[at]?.[0]?.summaryId ?? null }))
  pruneSummaries(statements, run.epochId, summaryRefs)
  const pruned = prunedKeys(statements, run.epochId, removed)
  forgetBlocks(
    statements,
    run.epochId,
    removed.map(({ revision }) => revision),
  )
  forgetBlocksOfVersions(statements, run.epochId, pruned.flatMap(lastRemovedVersions))
  sum.value = storePrunedRanges(statements, run.epochId, pruned, sum.value)
  const ended = pruned.filter(({ kept }) => kept.length === 0)
  forgetKeys(parts, clusterId, ended)
  const keys = ended.length

  const first = run.links[0]
  const last = run.links.at(-1)
  if (first === undefined || last === undefined)
    throw new AppError('INTERNAL', 'Cannot prune an empty range of hash chain links.')
  const by = newestSeq(statements, clusterId) + 1
  const from = readThinnedLink(first.body)?.from ?? first.seq
  const gone = statements
    .run('DELETE FROM chain_link WHERE cluster_id = ? AND seq >= ? AND seq <= ?')
    .run(clusterId, first.seq, last.seq)
  if (gone.changes !== run.links.length)
    throw new AppError('INTERNAL', 'The hash chain links to prune differ from the links that were verified.')
  const link = {
    to: run.through,
    hash: last.hash,
    body: JSON.stringify({ from, by }),
    checksums: checksumBytes(remainder.checksums),
  }
  chain.put({ clusterId, epoch, kind: 'thinned', seq: last.seq }, link)
  const replaced = run.links.slice(0, -1).map(({ hash }) => hash)
  chain.recordAction(clusterId, epoch, 'retention', {
    links: [from, last.seq],
    before: run.before.toString('hex'),
    hash: last.hash.toString('hex'),
    left: remainder.hash.toString('hex'),
    kept: remainder.checksums.length,
    removed: removed.length,
    keys,
    firstRevision: remainder.firstRevision === null ? null : String(remainder.firstRevision),
    lastMs: remainder.lastMs,
    stretches: sumText(sum.value),
    heads: storeReplacedHeads(statements, clusterId, by, replaced),
  })
  return { keys }
}

/** The removed versions that a kept one follows. */
const lastRemovedVersions = ({ keyId, removed, kept }: PrunedKey) =>
  kept.flatMap((next) => {
    const revision = removed[firstIndex(0, removed.length, (at) => (removed[at] ?? 0n) > next) - 1]
    return revision === undefined ? [] : { keyId, revision }
  })

/** Groups the deleted changes by key. Call it after deleting them, with each key's revisions in ascending order. */
function prunedKeys(statements: Statements, epochId: number, all: readonly PrunableChange[]): PrunedKey[] {
  const { dialect } = statements
  const byKey = new Map<number, bigint[]>(all.map(({ keyId }) => [keyId, []]))
  for (const { keyId, revision } of all) byKey.get(keyId)?.push(revision)
  const own = `SELECT revision FROM change ${dialect.indexedBy('change_key')} WHERE key_id = k.id AND epoch_id = ?`
  const select = statements
    .select({
      key: blob('k.key'),
      revision: int64.orNull('c.revision'),
      newest: int64.orNull(`(${own} ORDER BY revision DESC LIMIT 1)`),
    })
    .from(`key AS k LEFT JOIN change AS c ${dialect.indexedBy('change_key')} ON c.key_id = k.id AND c.epoch_id = ? AND c.revision > ?
       AND c.revision <= (${own} AND revision > ? ORDER BY revision LIMIT 1)
     WHERE k.id = ? ORDER BY c.revision`)
  const keys = [...byKey]
  const found = statements.each(keys, ([keyId, removed]) => [
    select,
    epochId,
    epochId,
    removed[0],
    epochId,
    removed.at(-1),
    keyId,
  ])
  return keys.map(([keyId, removed], at) => {
    const rows = found[at] ?? []
    const [first] = rows
    if (first === undefined) throw new TypeError(`key ${keyId} does not exist`)
    if (first.revision === null && first.newest !== null) {
      throw new AppError('INTERNAL', 'Cannot remove the last change to a key before its earlier changes.')
    }
    return { keyId, key: first.key, removed, kept: rows.flatMap(({ revision }) => revision ?? []) }
  })
}

/** These keys have no changes left in the epoch. Their rows are deleted unless another epoch or a failure needs them. */
export function forgetKeys(
  { statements, forgetKey }: Omit<PruneParts, 'chain'>,
  clusterId: number,
  keys: readonly Pick<PrunedKey, 'keyId'>[],
): void {
  const { dialect } = statements
  if (keys.length === 0) return
  const among = dialect.inIntegers
  // The key with the highest ID is kept, so that an ID that readers have cached is never reused.
  const unused = statements
    .select({ id: int, key: blob })
    .from(`key AS k WHERE id ${among}
         AND id < (SELECT max(id) FROM key) AND NOT ${hasFailedSql('k.id')}
         AND (SELECT min(epoch_id) FROM change ${dialect.indexedBy('change_key')} WHERE key_id = k.id) IS NULL`)
    .all(JSON.stringify(keys.map(({ keyId }) => keyId)))
  const ids = JSON.stringify(unused.map(({ id }) => id))
  statements.run(`DELETE FROM key_before WHERE key_id ${among}`).run(ids)
  statements.run(`DELETE FROM key WHERE id ${among}`).run(ids)
  for (const { key } of unused) forgetKey(clusterId, key)
}
