import { type ExplainPoint, ObjectHistory } from '../../explain/objectHistory'
import { traceChange } from '../../explain/origin'
import { backendFinding } from '../../explain/rules/service'
import { podsFinding } from '../../explain/rules/workload'
import { keyPrefixes } from '../../kubernetes/decode/parseKey'
import type { ClusterRow } from '../../store/store'
import { kubernetesPrefixesOf } from './kubernetesPrefixes'
import { snapshotOf } from './recordedSnapshot'
import type { Scope } from './scope'

export function historyFor(scope: Scope, cluster: ClusterRow, point: ExplainPoint, key: string): ObjectHistory {
  const prefixes = keyPrefixes(kubernetesPrefixesOf(scope, cluster))
  const root = prefixes.find((one) => key.startsWith(one)) ?? prefixes[0] ?? ''
  const { unreadable = [] } = snapshotOf(cluster, scope.nowMs)?.document ?? {}
  return new ObjectHistory(scope, cluster, point, root, { traceChange, backendFinding, podsFinding }, unreadable)
}
