import { repairedText } from '@/lib/contract/history/repairs'
import type { ClusterRef } from '../../store'
import { appendToOperatorLog } from '../access/operatorLog'
import type { ChainWriter, LinkEpoch } from '../chain/chainWriter'
import type { Statements } from '../engine/statements'
import type { RepairEntry } from './repairEntry'

/** Adds a repair to the hash chain and the operator log, in the transaction that makes it. Returns its link's number. */
export function recordRepair(
  { statements, chain }: { readonly statements: Statements; readonly chain: ChainWriter },
  cluster: ClusterRef,
  epoch: LinkEpoch,
  entry: RepairEntry,
): number {
  for (const { from, to, outcome } of entry.ranges) {
    const note = `Revisions ${repairedText({ epoch: epoch.epoch, fromRevision: from, toRevision: to, outcome })}.`
    const logged = { by: 'etcdscope', kind: 'repair', name: cluster.name, note, before: null, after: null }
    appendToOperatorLog(statements, { atMs: entry.atMs, ...logged })
  }
  return chain.recordAction(cluster.id, epoch, 'repair', entry)
}
