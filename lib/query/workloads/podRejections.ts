import type { StoredInsight, TrackedRow } from '../../store/interfaces/workloads'
import type { ClusterRow, StoreReader } from '../../store/store'
import { prefixRange } from '../common/keyBytes'
import { eventOf, prefixOf } from './events'

/**
 * These workloads report a rejected Pod creation, such as by a quota or webhook, only in an Event. Their newest
 * creation Event therefore has to be read. Deployments report it in their conditions instead.
 */
const eventOnlyResources: ReadonlySet<string> = new Set(['daemonsets', 'jobs', 'statefulsets'])

/** Older rejections are ignored. Controllers retry at least every 17 minutes, and Events expire after an hour. */
const freshMs = 3_600_000
/** Only this many workloads are examined. If more lack Pods, they usually share one reason, such as a quota. */
const maxWorkloads = 50
const maxEvents = 20

/** Adds a `PodsRefused` insight to the workloads whose Pods are rejected. */
export async function withPodRejections(
  reader: Pick<StoreReader, 'lastVersions'>,
  cluster: ClusterRow,
  { epoch, revision, atMs }: { readonly epoch: number; readonly revision: bigint; readonly atMs: number },
  rows: readonly TrackedRow[],
): Promise<TrackedRow[]> {
  const found = new Map<number, StoredInsight>()
  for (const row of rows.filter(lacksPods).slice(0, maxWorkloads)) {
    const keys = prefixRange(`${prefixOf(row) ?? ''}events/${row.namespace ?? ''}/${row.name ?? ''}.`)
    const versions = await reader.lastVersions(cluster, epoch, keys, { from: 0n, to: revision, limit: maxEvents })
    const [newest] = versions
      .flatMap((version) => eventOf(version, new Set([row.name ?? ''])))
      .filter(({ reason, regarding }) => regarding.kind === row.kind && /^(Failed|Successful)Create$/.test(reason))
      .sort((a, b) => (a.at < b.at ? 1 : -1))
    if (newest?.reason !== 'FailedCreate' || Date.parse(newest.at) < atMs - freshMs) continue
    const about = { fromMs: null, untilMs: null, count: 0, keyIds: [] }
    found.set(row.keyId, { kind: 'PodsRefused', detail: newest.message, ...about })
  }
  return rows.map((row) => {
    const rejection = found.get(row.keyId)
    return rejection === undefined
      ? row
      : { ...row, step: { ...row.step, insights: [rejection, ...row.step.insights] } }
  })
}

function lacksPods({ resource, step }: TrackedRow): boolean {
  if (!eventOnlyResources.has(resource ?? '') || step.status === 'Failed' || step.status === 'Terminating') return false
  // A Job's `available` counts its succeeded Pods, which do not have to be created again.
  const done = resource === 'jobs' ? (step.available ?? 0) : 0
  return (step.current ?? 0) + done < (step.desired ?? 0)
}
