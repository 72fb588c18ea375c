import { codeOf, linkCodes } from '../../codes'
import { int, int64 } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { horizonBody, readHorizons } from '../retention/horizons'
import { emptyRangesSum, prunedRangeSums } from '../retention/prunedRanges'
import { type EpochIdentity, epochIdentity, gapBody, readGaps } from './chainActions'
import { selectNewestLink } from './chainWriter'

/** The end of a cluster's history at one instant. Verification checks up to here and ignores later writes. */
export interface HistoryHead {
  readonly epochs: readonly EpochFacts[]
  readonly links: number
  readonly hash: Buffer | null
}

export interface EpochFacts {
  readonly id: number
  readonly epoch: number
  readonly cursor: bigint
  readonly identity: EpochIdentity
  readonly firstRevision: bigint | null
  readonly lastMs: number | null
  /** The hash chain link body that each stored gap should have. */
  readonly gaps: readonly string[]
  /** The revision of a late change (stored below the cursor by a resync) that no link covers. Null if there is none. */
  readonly strayLate: bigint | null
  /** How far each retention class is pruned, and the checksum of the pruned ranges, as the hash chain stores them. */
  readonly horizons: string
  readonly prunedRangesSum: bigint
}

/** The number of the newest link, or 0 if the chain is empty. */
export const newestSeq = (statements: Statements, clusterId: number): number =>
  statements.select(int.orNull('max(seq)')).from('chain_link WHERE cluster_id = ?').get(clusterId) ?? 0

export function readNewestLink(statements: Statements, clusterId: number): Pick<HistoryHead, 'links' | 'hash'> {
  const newest = selectNewestLink(statements).get(clusterId)
  return { links: newest?.seq ?? 0, hash: newest?.hash ?? null }
}

/** Call it inside a transaction, so that all parts of the head are from the same instant. */
export function readHistoryHead(statements: Statements, clusterId: number): HistoryHead {
  const { links, hash } = readNewestLink(statements, clusterId)
  const epochs = statements
    .select({
      identity: epochIdentity,
      id: int,
      cursor: int64('cursor_revision'),
      firstRevision: int64.orNull,
      lastMs: int.orNull,
    })
    .from('epoch WHERE cluster_id = ? ORDER BY epoch')
    .all(clusterId)
  const sums = prunedRangeSums(statements, clusterId)
  const facts = epochs.map((row) => ({
    ...row,
    epoch: row.identity.epoch,
    gaps: readGaps(statements, row.id).map((gap) => JSON.stringify(gapBody(gap))),
    strayLate: strayLate(statements, clusterId, row.id),
    horizons: JSON.stringify(horizonBody(readHorizons(statements, row.id))),
    prunedRangesSum: sums.get(row.id) ?? emptyRangesSum,
  }))
  return { links, hash, epochs: facts }
}

function strayLate(statements: Statements, clusterId: number, epochId: number): bigint | null {
  const from = `late_change AS l WHERE l.epoch_id = ? AND NOT EXISTS (SELECT 1 FROM chain_link AS k
      WHERE k.cluster_id = ? AND k.seq = l.seq AND k.epoch_id = l.epoch_id AND k.kind = ${codeOf(linkCodes, 'late')})
    ORDER BY revision LIMIT 1`
  return statements.select(int64('revision')).from(from).get(epochId, clusterId) ?? null
}
