import type { Describer } from '../../applications'
import type { KeyEvent } from '../../etcd'
import type { ClusterRef, StoreWriter } from '../../store'

/**
 * The describer learns from writes which workloads have an autoscaler, and which custom resources are runs. After a
 * restart, it gets stored objects instead: every autoscaler, and a sample of each custom resource before one is created.
 */

const autoscalers = 'horizontalpodautoscalers'
const sampleSize = 20
const stored = {
  op: 'put',
  created: true,
  leaseId: 0n,
  previous: null,
  previousFingerprint: null,
  isSnapshot: true,
} as const

export function createRecall(writer: StoreWriter, describer: Describer) {
  const recalled = new Set<string>()
  return async (
    { cluster, epoch }: { readonly cluster: ClusterRef; readonly epoch: number },
    revision: bigint,
    events: readonly KeyEvent[],
  ): Promise<void> => {
    const created = events.flatMap(({ key, version }) => (version === 1n ? (describer.resourceOf(key) ?? []) : []))
    for (const resource of [autoscalers, ...created.filter((one) => one.includes('.'))]) {
      if (recalled.has(resource)) continue
      const filter = { resources: new Set([resource]), custom: false, withHeartbeats: new Set<string>(), rules: '' }
      for await (const rows of writer.objectsAt(cluster, epoch, revision, filter, () => false)) {
        const wanted = resource === autoscalers ? rows : rows.slice(-sampleSize)
        for (const { key, value } of wanted) if (value !== null) describer.describe({ ...stored, key, value })
        if (resource !== autoscalers && rows.length > 0) break
      }
      recalled.add(resource)
    }
  }
}
