import { keyTextOf } from '../../../explain/objectHistory'
import { chainText } from '../../../format/explanation'
import { clusterOf, type Scope } from '../../../query/common/scope'
import { explainAt } from '../../../query/explain/explain'
import { resolveTimedPoint } from '../../../query/workloads/span'
import type { NotifiedAlert } from '../notification'

/** Describes the chain of causes behind a workload's failure. Returns null if the alert has no failing workload. */
export async function workloadContext(scope: Scope, { cluster, labels }: NotifiedAlert): Promise<string | null> {
  const { kind, namespace = null, name } = labels
  if (kind === undefined || name === undefined) return null
  const row = await clusterOf(scope, cluster)
  const point = await resolveTimedPoint(scope, row, 'now', {})
  const workload = await scope.reader.findTracked(row, point.epoch, { kind, group: null, namespace, name })
  return workload && chainText(await explainAt(scope, row, point, keyTextOf(workload)))
}
