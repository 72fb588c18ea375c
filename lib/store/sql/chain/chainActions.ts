import type { ClusterRef } from '../../store'
import { int, int64, type RowOf, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { beforeAll } from './chainRows'
import type { ChainWriter, LinkEpoch } from './chainWriter'

/**
 * Builds the bodies of the hash chain links that record an action, such as a new epoch or a gap (see
 * lib/store/chain/README.md). Verification rebuilds these bodies from the tables.
 */

/** The field order is part of the hashed link body. */
export const epochIdentity = { epoch: int, etcdClusterId: text.orNull, startedMs: int, reason: text.orNull }
export type EpochIdentity = RowOf<typeof epochIdentity>
export const gapColumns = {
  from: int64('from_revision'),
  to: int64('to_revision'),
  reason: text,
  atMs: int,
  keyPrefixes: text.orNull,
}

type Body = Readonly<Record<string, unknown>>

/** Includes the cluster name, so that one cluster's history cannot pass for another's. */
export function epochEntry(cluster: Pick<ClusterRef, 'name'>, identity: EpochIdentity): Body {
  return { cluster: cluster.name, ...identity }
}

export function namedBody(etcdClusterId: string): Body {
  return { etcdClusterId }
}

export const readGaps = (statements: Statements, epochId: number) =>
  statements.select(gapColumns).from('gap WHERE epoch_id = ? ORDER BY from_revision, ordinal').all(epochId)

export function gapBody({ from, to, reason, atMs, keyPrefixes }: RowOf<typeof gapColumns>): Body {
  // `keyPrefixes` is omitted if null, so that links written before the field existed keep their hashes.
  return { from: String(from), to: String(to), reason, atMs, ...(keyPrefixes === null ? {} : { keyPrefixes }) }
}

/** Returns what identifies the gap of a link's body within its epoch: its first revision and when it was found. */
export function gapIdentity(body: string): { readonly id: string; readonly from: bigint } {
  const [, from = '0', atMs] = /^\{"from":"(\d+)".*?,"atMs":(-?\d+)/s.exec(body) ?? []
  return { id: `${from} ${atMs}`, from: BigInt(from) }
}

/** Builds the hash chain for history that predates the chain. Edits to that history are detectable from then on. */
export function adoptHistory(statements: Statements, chain: ChainWriter, cluster: ClusterRef): void {
  const epochs = statements
    .select({ identity: epochIdentity, id: int, cursor: int64('cursor_revision') })
    .from('epoch WHERE cluster_id = ? ORDER BY epoch')
    .all(cluster.id)
  for (const { identity, id, cursor } of epochs) {
    const epoch = { id, epoch: identity.epoch }
    chain.recordAction(cluster.id, epoch, 'epoch', epochEntry(cluster, identity))
    if (cursor > 0n) coverStored(chain, cluster.id, epoch, cursor)
    for (const gap of readGaps(statements, id)) chain.recordAction(cluster.id, epoch, 'gap', gapBody(gap))
  }
}

/** Writes `adopted` links over the epoch's stored changes up to `through`, in the caller's transaction. */
function coverStored(chain: ChainWriter, clusterId: number, epoch: LinkEpoch, through: bigint): void {
  const builder = chain.buildLinks(clusterId, epoch, 'adopted', beforeAll, through)
  for (let step = builder.next(); ; step = builder.next()) {
    if (!step.done) continue
    chain.write(step.value)
    return
  }
}
