import { maxBigInt, maxInt64 } from '@/lib/core/int64'
import { ORIGIN_RESYNC } from '../../../codes'
import type { RevisionRange } from '../../../interfaces/repair'
import type { ClusterRef } from '../../../store'
import { createChainRows, endOfRevision } from '../../chain/chainRows'
import { checksumBytes, createChainWriter } from '../../chain/chainWriter'
import { newestSeq } from '../../chain/historyHead'
import { forgetSums } from '../../changes/sums/periodSums'
import { recordGap } from '../../changes/write/recordGap'
import { flag, int, int64, type RowOf } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { recordRepair } from '../../repair/recordRepair'
import type { RepairEntry } from '../../repair/repairEntry'
import { pruneSummaries } from '../../retention/pruneSummaries'
import { unsweptMark } from '../../retention/sweepLease'
import { unlessCorrupt } from '../unlessCorrupt'
import { type AmendedLink, amendLinks } from './amendLinks'
import { changesOf, type DamagedLink } from './findDamage'

export const epochColumns = {
  id: int,
  epoch: int,
  cursor: int64('cursor_revision'),
  firstRevision: int64.orNull,
  lastMs: int.orNull,
  startedMs: int,
  resyncOpen: flag,
}
type Epoch = RowOf<typeof epochColumns>

const gapReason = 'damaged when etcdscope 2.0 or earlier could not write to its database'

/** Repairs an epoch in the caller's transaction. It changes nothing if the epoch is intact. */
export function repairEpoch(
  statements: Statements,
  cluster: ClusterRef,
  epoch: Epoch,
  damaged: readonly DamagedLink[],
  nowMs: number,
): void {
  // Corruption of another kind stays for `verify`, and must not stop the upgrade.
  const strayThrough = unlessCorrupt(() => dropStrayRows(statements, cluster, epoch)) ?? null
  const { amended = [], lost = [] } = unlessCorrupt(() => amendLinks(statements, cluster.id, damaged)) ?? {}
  if (amended.length === 0 && strayThrough === null) return
  const chain = createChainWriter(statements)
  const claimed = amended.map(({ link }) => link.throughRevision).reduce(maxBigInt, strayThrough ?? 0n)
  const rewound = claimed > epoch.cursor ? [{ fromRevision: epoch.cursor + 1n, toRevision: claimed }] : []
  const ranges: RepairEntry['ranges'] = [...lost, ...rewound].map((range) => ({
    from: String(range.fromRevision),
    to: String(range.toRevision),
    outcome: range.fromRevision > epoch.cursor ? 'rewound' : 'gap',
  }))
  const by = recordRepair({ statements, chain }, cluster, epoch, {
    atMs: nowMs,
    ranges,
    digests: Object.fromEntries(amended.map(({ link, digest }) => [link.seq, digest])),
    ends: { firstRevision: epoch.firstRevision === null ? null : String(epoch.firstRevision), lastMs: epoch.lastMs },
  })
  for (const { link, to, checksums } of amended) {
    statements.run('DELETE FROM chain_link WHERE cluster_id = ? AND seq = ?').run(cluster.id, link.seq)
    const body = JSON.stringify({ ...JSON.parse(link.body ?? '{}'), purgedBy: by })
    chain.put({ ...link, clusterId: cluster.id }, { to, hash: link.hash, body, checksums: checksumBytes(checksums) })
  }
  discard(statements, epoch, amended, lost)
  for (const range of lost) {
    const gap = { ...range, kind: 'lost', reason: gapReason, atMs: timeAfter(statements, epoch, range) } as const
    recordGap({ statements, chain }, cluster.id, epoch, { ...gap, staleThrough: maxInt64 })
  }
  forgetDerived(statements, cluster, epoch)
}

/**
 * Deletes what a failed transaction left above the cursor, and returns its last revision. The rows of an unfinished resync
 * stay if they can be read, because an earlier release may still be running it.
 */
function dropStrayRows(statements: Statements, cluster: ClusterRef, epoch: Epoch): bigint | null {
  const above = 'WHERE epoch_id = ? AND revision > ?'
  const last =
    statements.select(int64.orNull('max(revision)')).from(`change ${above}`).get(epoch.id, epoch.cursor) ?? null
  if (last === null) return null
  const rest = { after: endOfRevision(epoch.cursor), through: endOfRevision(last) }
  const link = { kind: 'resync', seq: newestSeq(statements, cluster.id) + 1, epoch, ...rest } as const
  const changes = changesOf(createChainRows(statements), cluster.id, link)
  if (epoch.resyncOpen && changes.every(({ change }) => change?.origin === ORIGIN_RESYNC)) return null
  statements.run(`DELETE FROM change ${above}`).run(epoch.id, epoch.cursor)
  statements.run('DELETE FROM unobserved WHERE epoch_id = ? AND from_revision > ?').run(epoch.id, epoch.cursor)
  return last
}

function discard(
  statements: Statements,
  { id }: Epoch,
  amended: readonly AmendedLink[],
  lost: readonly RevisionRange[],
) {
  const here = 'WHERE epoch_id = ? AND revision = ? AND ordinal = ?'
  const remove = statements.returning({ revision: int64, summaryId: int.orNull }, `DELETE FROM change ${here}`)
  const positions = amended.flatMap(({ discarded }) => discarded)
  const removed = statements.each(positions, ({ revision, ordinal }) => [remove, id, revision, ordinal]).flat()
  // The next summary could get the same ID.
  for (const { revision, ordinal } of amended.flatMap(({ withoutSummary }) => withoutSummary))
    statements.run(`UPDATE change SET summary_id = NULL ${here}`).run(id, revision, ordinal)
  unlessCorrupt(() => pruneSummaries(statements, id, removed))
  const orphans = { late_change: true, audit_match: false }
  for (const { fromRevision, toRevision } of lost) {
    for (const [table, hasOrdinal] of Object.entries(orphans)) {
      statements
        .run(`DELETE FROM ${table} WHERE epoch_id = ? AND revision >= ? AND revision <= ? AND NOT EXISTS (SELECT 1
          FROM change AS c WHERE c.epoch_id = ${table}.epoch_id AND c.revision = ${table}.revision
          ${hasOrdinal ? `AND c.ordinal = ${table}.ordinal` : ''})`)
        .run(id, fromRevision, toRevision)
    }
  }
}

function timeAfter(statements: Statements, epoch: Epoch, { toRevision }: RevisionRange): number {
  const next = statements
    .select(int('at_ms'))
    .from('change WHERE epoch_id = ? AND revision > ? AND revision <= ? ORDER BY revision LIMIT 1')
    .get(epoch.id, toRevision, epoch.cursor)
  return next ?? epoch.lastMs ?? epoch.startedMs
}

/** The next census and the deriver rebuild these from the changes that are left. */
function forgetDerived(statements: Statements, cluster: ClusterRef, epoch: Epoch): void {
  statements.run('DELETE FROM census WHERE epoch_id = ?').run(epoch.id)
  statements
    .run('UPDATE key SET ended_epoch_id = NULL, ended_revision = NULL, began_revision = NULL WHERE ended_epoch_id = ?')
    .run(epoch.id)
  forgetSums(statements, cluster.id, 0)
  statements.run('DELETE FROM workload_checkpoint WHERE cluster_id = ?').run(cluster.id)
  statements.upsert('upkeep', 'name', 'value').run(unsweptMark, 1)
}
