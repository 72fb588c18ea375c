import { prefixRange } from '../../core/text/keyBytes'
import type { ExplainPoint } from '../../explain/objectHistory'
import { rejectionEvents } from '../../kubernetes/kinds/podRejection'
import type { StoredInsight, TrackedRow } from '../../store/interfaces/workloads'
import type { ClusterRow, StoreReader } from '../../store/store'
import { mapInBatches } from '../common/mapInBatches'
import { eventOf, prefixOf } from './events'

/**
 * These workloads report a rejected Pod creation, such as by a quota or webhook, only in an Event. Their newest
 * creation Event therefore has to be read. Deployments report it in their conditions instead.
 */
const eventOnlyResources: ReadonlySet<string> = new Set(['daemonsets', 'jobs', 'statefulsets'])
const eventOnlyKinds = ['DaemonSet', 'Job', 'StatefulSet']

/** Only this many workloads are examined. If more lack Pods, they usually share one reason, such as a quota. */
const maxWorkloads = 50
const maxEvents = 20

/** The `PodsRefused` insights of the whole cluster, by key ID. */
export async function allPodRejections(reader: StoreReader, cluster: ClusterRow, point: ExplainPoint) {
  // Read extra rows, because the store's `lackPods` filter is broader than `lacksPods` and matches running Jobs.
  const filter = { kinds: eventOnlyKinds, that: 'lackPods', newest: 20 * maxWorkloads } as const
  const rows = await reader.trackedAt(cluster, point.epoch, point.revision, 'workload', filter)
  return podRejections(reader, cluster, point, rows)
}

export async function podRejections(
  reader: Pick<StoreReader, 'lastVersions'>,
  cluster: ClusterRow,
  { epoch, revision, atMs }: ExplainPoint,
  rows: readonly TrackedRow[],
): Promise<Map<number, StoredInsight>> {
  const found = new Map<number, StoredInsight>()
  await mapInBatches(rows.filter(lacksPods).slice(0, maxWorkloads), async (row) => {
    const keys = prefixRange(`${prefixOf(row) ?? ''}events/${row.namespace ?? ''}/${row.name ?? ''}.`)
    const versions = await reader.lastVersions(cluster, epoch, keys, { from: 0n, to: revision, limit: maxEvents })
    const events = versions
      .flatMap((version) => eventOf(version, new Set([row.name ?? ''])))
      .filter(({ regarding }) => regarding.kind === row.kind)
      .map((event) => ({ ...event, atMs: Date.parse(event.at) }))
    const [newest] = rejectionEvents(events, atMs)
    if (newest === undefined) return
    const about = { fromMs: null, untilMs: null, count: 0, keyIds: [] }
    found.set(row.keyId, { kind: 'PodsRefused', detail: newest.message, ...about })
  })
  return found
}

function lacksPods({ resource, step }: TrackedRow): boolean {
  if (!eventOnlyResources.has(resource ?? '') || step.status === 'Failed' || step.status === 'Terminating') return false
  // A Job's `available` counts its succeeded Pods, which do not have to be created again.
  const done = resource === 'jobs' ? (step.available ?? 0) : 0
  return (step.current ?? 0) + done < (step.desired ?? 0)
}
