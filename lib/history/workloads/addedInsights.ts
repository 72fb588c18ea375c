import type { ExplainPoint } from '../../explain/objectHistory'
import type { StoredInsight, TrackedRow } from '../../store/interfaces/workloads'
import type { ClusterRow, StoreReader } from '../../store/store'
import { allPodRejections, podRejections } from './podRejections'
import { stoppedComponentInsights } from './stoppedComponents'

/** Adds the insights that are found when a workload is read, because its own objects do not show them. */

type Added = ReadonlyMap<number, StoredInsight>

export async function withAddedInsights(
  reader: StoreReader,
  cluster: ClusterRow,
  point: ExplainPoint,
  rows: readonly TrackedRow[],
): Promise<TrackedRow[]> {
  const found = [podRejections(reader, cluster, point, rows), stoppedComponentInsights(reader, cluster, point, rows)]
  return addInsights(rows, await joined(found))
}

/** The added insights of the whole cluster, by key ID. */
export const allAddedInsights = (reader: StoreReader, cluster: ClusterRow, point: ExplainPoint): Promise<Added> =>
  joined([allPodRejections(reader, cluster, point), stoppedComponentInsights(reader, cluster, point)])

const joined = async (found: readonly Promise<Added>[]) =>
  new Map((await Promise.all(found)).flatMap((one) => [...one]))

export function addInsights(rows: readonly TrackedRow[], found: Added): TrackedRow[] {
  return rows.map((row) => {
    const added = found.get(row.keyId)
    return added === undefined ? row : { ...row, step: { ...row.step, insights: [added, ...row.step.insights] } }
  })
}
