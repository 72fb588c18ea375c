import { keepAll, type RetentionResponse, retentionPolicy } from '../../contract'
import { timeOf } from '../../core/time/instant'
import type { Scope } from '../../history/common/scope'
import { effectivePolicy } from '../../store/interfaces/effectivePolicy'
import { isReplacedByFile } from '../../store/interfaces/retention'
import type { ClusterRow } from '../../store/store'

/** Returns the retention policy that applies to a cluster, and where it is set. */
export async function policyOf(
  scope: Scope,
  cluster: ClusterRow,
): Promise<Pick<RetentionResponse, 'policy' | 'undecided' | 'source' | 'setAt'>> {
  const file = scope.filePolicies?.[cluster.name]
  const stored = await scope.reader.uiPolicy(cluster)
  const isLapsed = file === undefined && isReplacedByFile(stored?.setMs ?? null, cluster.snapshot?.document)
  const saved = isLapsed ? undefined : retentionPolicy.safeParse(stored?.policy).data
  const effective = effectivePolicy({ file, saved, undecided: cluster.undecidedClasses })
  if (effective === undefined) return { policy: keepAll, undecided: [], source: 'default', setAt: null }
  if (file !== undefined || stored === null) return { ...effective, source: 'file', setAt: null }
  return { ...effective, source: 'screen', setAt: timeOf(stored.setMs) }
}
