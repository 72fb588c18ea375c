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
export const epochIdentity = {
  epoch: int,
  etcdClusterId: text.orNull,
  startedMs: int,
  reason: text.orNull,
  kind: text.orNull,
  fellTo: int64.orNull,
}
export type EpochIdentity = RowOf<typeof epochIdentity>
export const gapColumns = {
  from: int64('from_revision'),
  to: int64('to_revision'),
  reason: text,
  atMs: int,
  keyPrefixes: text.orNull,
  kind: text.orNull,
  ordinal: int,
}

type Body = Readonly<Record<string, unknown>>

/** Omits the fields that are null, so that links written before those fields existed keep their hashes. */
const laterFields = (fields: Body): Body =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null))

/** Includes the cluster name, so that one cluster's history cannot pass for another's. */
export function epochEntry(cluster: Pick<ClusterRef, 'name'>, identity: EpochIdentity): Body {
  const { kind, fellTo, ...original } = identity
  return {
    cluster: cluster.name,
    ...original,
    ...laterFields({ kind, fellTo: fellTo === null ? null : String(fellTo) }),
  }
}

export function namedBody(etcdClusterId: string): Body {
  return { etcdClusterId }
}

export const readGaps = (statements: Statements, epochId: number) =>
  statements.select(gapColumns).from('gap WHERE epoch_id = ? ORDER BY from_revision, ordinal').all(epochId)

export function gapBody({ from, to, reason, atMs, keyPrefixes, kind, ordinal }: RowOf<typeof gapColumns>): Body {
  return {
    from: String(from),
    ...(ordinal !== 0 && { ordinal }),
    to: String(to),
    reason,
    atMs,
    ...laterFields({ keyPrefixes, kind }),
  }
}

/** Identifies the gap of a link's body within its epoch. A later link of the same gap replaces the earlier one. */
export function gapIdentity(body: string): { readonly id: string; readonly from: bigint } {
  const [id = body, from = '0'] = /^\{"from":"(\d+)"(?:,"ordinal":-?\d+)?/.exec(body) ?? []
  return { id, from: BigInt(from) }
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
