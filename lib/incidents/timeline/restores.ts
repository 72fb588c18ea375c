import { beganWithRestore } from '../../contract/history/kinds'
import { contains, type TimeSpan, widened } from '../../core/time/timeSpan'
import type { ClusterRef, StoreReader } from '../../store/store'

/** Reads the moments at which etcd no longer continued the recorded history, so that a new epoch began (ADR 0011). */

export interface Restore {
  readonly atMs: number
  /** `diverged` means that only one member had the recorded history. `replaced` means that the cluster ID changed. */
  readonly how: 'restored' | 'replaced' | 'diverged'
  /** The last revision of the old history. */
  readonly fromRevision: number
  /** The lowest revision that was seen afterwards, or Infinity. It can include new writes. */
  readonly toRevision: number
  /** True if the scraped members kept the old revision, while the API server answered with a lower one. */
  readonly hasOldMembers: boolean
  /** An API server does not show etcd's cluster ID. It identifies the Kubernetes cluster. */
  readonly isThroughApi: boolean
  /** Set if the epoch continues an earlier one. `afterMs` is the time since the epoch before it began. */
  readonly returnsTo?: { readonly epoch: number; readonly afterMs: number }
  /** When a later epoch continued the history that ended here. */
  readonly undoneMs?: number
}

/** The members are polled and the keys are read again within this time of a new epoch. */
const nearMs = 60_000

export async function readRestores(reader: StoreReader, cluster: ClusterRef, span: TimeSpan): Promise<Restore[]> {
  const { epochs = [], gaps = [], source } = (await reader.cluster(cluster.name)) ?? {}
  const restores: Restore[] = []
  for (const [index, row] of epochs.entries()) {
    const { epoch, startedMs: atMs, etcdClusterId } = row
    const before = epochs[index - 1]
    if (before === undefined || !contains(span, atMs) || !beganWithRestore(row)) continue
    const near = widened({ fromMs: atMs, toMs: atMs }, nearMs)
    const metrics = ['etcdscope_revision', 'etcd_debugging_mvcc_current_revision']
    const series = await reader.samples(cluster, { metrics, afterMs: near.fromMs, toMs: near.toMs })
    const seen = [
      row.fellTo,
      gaps.find((gap) => gap.epoch === epoch && gap.fromRevision === 1n)?.toRevision,
      ...series.flatMap(({ samples }) =>
        samples
          .filter((one, at) => one.atMs >= atMs || one.value < (samples[at - 1]?.value ?? 0))
          .map((one) => one.value),
      ),
    ]
    const isSameCluster = etcdClusterId === before.etcdClusterId && row.kind !== 'replaced'
    const [fromRevision, toRevision] = [
      Number(before.storedRevision),
      Math.min(...seen.map(Number).filter((revision) => revision > 0)),
    ]
    const scraped = series
      .filter(({ metric }) => metric === metrics[1])
      .flatMap(({ samples }) => samples.find((one) => one.atMs >= atMs) ?? [])
    const keepsRevision = scraped.length > 0 && scraped.every(({ value }) => value >= fromRevision)
    const undoing = epochs.find((later) => later.epoch > epoch && later.continues === before.epoch)
    const { continues = before.epoch } = row
    restores.push({
      atMs,
      how: row.kind === 'diverged' ? 'diverged' : isSameCluster ? 'restored' : 'replaced',
      fromRevision,
      toRevision,
      hasOldMembers: source === 'apiserver' && toRevision < fromRevision && keepsRevision,
      isThroughApi: source === 'apiserver',
      ...(continues < before.epoch && { returnsTo: { epoch: continues, afterMs: atMs - before.startedMs } }),
      ...(undoing && { undoneMs: undoing.startedMs }),
    })
  }
  return restores
}
