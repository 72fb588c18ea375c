import { type ExplainPoint, keyTextOf, type ObjectHistory } from '../../explain/objectHistory'
import { livePodsOf } from '../../explain/ownership'
import { awaitedComponent, type Component, expiredLeaseOf } from '../../explain/rules/stoppedComponent'
import { keyPrefixes } from '../../kubernetes/decode/parseKey'
import type { StoredInsight, TrackedRow } from '../../store/interfaces/workloads'
import type { ClusterRow, StoreReader } from '../../store/store'
import { historyFor } from '../common/historyFor'
import { kubernetesPrefixesOf } from '../common/kubernetesPrefixes'
import { mapInBatches } from '../common/mapInBatches'

/** Finds the workloads that wait for a stopped component. No write announces a stop, so this cannot be derived. */

const components: readonly Component[] = ['kube-controller-manager', 'kube-scheduler']
/** Only this many workloads are examined, and this many Pods of each. */
const maxWorkloads = 200
const maxPods = 5

/** Returns `ComponentStopped` insights by key ID. Without `rows`, it examines the whole cluster. */
export async function stoppedComponentInsights(
  reader: StoreReader,
  cluster: ClusterRow,
  point: ExplainPoint,
  rows?: readonly TrackedRow[],
): Promise<Map<number, StoredInsight>> {
  const found = new Map<number, StoredInsight>()
  if (rows?.every(({ step }) => step.health === 'Healthy')) return found
  const scope = { reader, nowMs: point.atMs, version: '' }
  for (const prefix of keyPrefixes(kubernetesPrefixesOf(scope, cluster))) {
    const history = historyFor(scope, cluster, point, prefix)
    const leases = await Promise.all(components.map((one) => expiredLeaseOf(history, one)))
    const stopped = components.filter((_, at) => leases[at] !== null)
    if (stopped.length === 0) continue
    const filter = { that: 'needAttention', newest: maxWorkloads } as const
    const examined = rows ?? (await reader.trackedAt(cluster, point.epoch, point.revision, 'workload', filter))
    await mapInBatches(examined.slice(0, maxWorkloads), async (row) => {
      const awaited = keyTextOf(row).startsWith(prefix) ? await awaitedBy(history, row) : []
      const detail = stopped.find((one) => awaited.includes(one))
      if (detail !== undefined)
        found.set(row.keyId, { kind: 'ComponentStopped', detail, fromMs: null, untilMs: null, count: 0, keyIds: [] })
    })
  }
  return found
}

async function awaitedBy(history: ObjectHistory, row: TrackedRow): Promise<(Component | null)[]> {
  const { revision } = history.now
  const workload = await history.at(keyTextOf(row), revision)
  if (workload === null) return []
  const unplaced = (await livePodsOf(history, workload, revision)).filter(({ node }) => node === null).slice(-maxPods)
  const pods = await Promise.all(unplaced.map(({ key }) => history.at(key, revision)))
  return [workload, ...pods].map((one) => one && awaitedComponent(one))
}
