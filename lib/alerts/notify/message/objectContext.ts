import { keyTextOf } from '../../../explain/objectHistory'
import { keyOfKind } from '../../../explain/ownership'
import { chainText } from '../../../format/explanation'
import { clusterOf, type Scope } from '../../../query/common/scope'
import { explainAt, historyFor } from '../../../query/explain/explain'
import { stepsForMessage } from '../../../query/explain/stepsForMessage'
import { resolveTimedPoint } from '../../../query/workloads/span'
import type { NotifiedAlert } from '../notification'

/** Describes the chain of causes behind an object's failure. Returns null if the alert has no failing object. */
export async function workloadContext(
  scope: Scope,
  { cluster, labels, annotations }: NotifiedAlert,
  quoteValues = false,
): Promise<string | null> {
  const { object_kind: objectKind, kind = objectKind, namespace = null } = labels
  const name = annotations.run ?? labels.name
  if (kind === undefined || name === undefined) return null
  const row = await clusterOf(scope, cluster)
  const point = await resolveTimedPoint(scope, row, 'now', {})
  const workload = await scope.reader.findTracked(row, point.epoch, { kind, group: null, namespace, name })
  const history = historyFor(scope, row, point, '')
  const key = workload === null ? await keyOfKind(history, { kind, group: '', name }, namespace) : keyTextOf(workload)
  if ((await history.rowAt(key, point.revision)) === null) return null
  const explanation = await explainAt(scope, row, point, key)
  return chainText(quoteValues ? explanation : await stepsForMessage(scope, row, explanation))
}
