import type { Cluster, WorkloadsResponse } from '@/lib/contract'
import { backfillProgress, derivationNote } from '@/lib/format/clusterStatus'

/** The minimum number of keys for a banner. Fewer keys are read within seconds, so the banner would only flash. */
const shownFromKeys = 5_000

/** Returns the banner text while the whole keyspace is being read or workload states lag behind. Otherwise null. */
export function keyspaceProgress(
  cluster: Cluster,
  workloads: Pick<WorkloadsResponse, 'derivedThrough' | 'revision'> | undefined,
): { readonly title: string; readonly detail: string } | null {
  const { state, backfill, contents } = cluster
  if (backfill?.keys && (backfill.keys.total ?? backfill.keys.read) >= shownFromKeys) {
    return {
      title: `Reading the keyspace: ${backfillProgress(cluster)}.`,
      detail: 'Current keys appear when the read has finished. Until then, the list of workloads is provisional.',
    }
  }
  const detail = workloads && contents.kubernetes === true ? derivationNote(workloads) : null
  if (detail === null) return null
  const isRecording = state === 'live' || state === 'backfilling'
  return { title: isRecording ? 'Computing workload states.' : 'Workload states are not up to date.', detail }
}
