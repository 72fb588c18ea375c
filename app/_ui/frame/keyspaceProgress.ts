import type { Cluster, WorkloadsResponse } from '@/lib/contract'
import { backfillProgress } from '@/lib/format/clusterStatus'

/** A smaller keyspace is read within seconds, and a banner would only flash. */
const shownFromKeys = 5_000

/** Describes a read of the whole keyspace, or the first derivation of workloads that follows it. Null at other times. */
export function keyspaceProgress(
  cluster: Cluster,
  workloads: Pick<WorkloadsResponse, 'derivedThrough'> | undefined,
): { readonly title: string; readonly detail: string } | null {
  const { state, backfill, contents } = cluster
  if (backfill?.keys && (backfill.keys.total ?? backfill.keys.read) >= shownFromKeys) {
    return {
      title: `Reading the keyspace: ${backfillProgress(cluster)}.`,
      detail: 'Current keys and workloads appear when the read has finished.',
    }
  }
  const isRecording = state === 'live' || state === 'backfilling'
  if (workloads?.derivedThrough !== '0' || !isRecording || contents.kubernetes !== true) return null
  return {
    title: 'Computing workload states.',
    detail: 'Workload lists and counts are incomplete until this has finished.',
  }
}
