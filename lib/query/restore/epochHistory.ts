import { keyTextOf, type ObjectHistory } from '../../explain/objectHistory'
import type { ClusterRow } from '../../store/store'
import type { Scope } from '../common/scope'
import { historyFor } from '../explain/explain'

/** Opens the objects around `key` as they were last recorded in an epoch, which is the newest one by default. */
export function epochHistory(
  scope: Scope,
  cluster: ClusterRow,
  key: Uint8Array,
  epoch = cluster.epochs.at(-1)?.epoch ?? 1,
): ObjectHistory {
  const revision = cluster.epochs.find((one) => one.epoch === epoch)?.storedRevision ?? 0n
  return historyFor(scope, cluster, { epoch, revision, atMs: scope.nowMs }, keyTextOf({ key }))
}
