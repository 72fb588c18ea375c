import type { Scope } from '../../history/common/scope'
import type { RolloutRow, StoredKeyName } from '../../store/interfaces/workloads'
import type { ClusterRow } from '../../store/store'
import { readsDerived } from '../caveats/readsWorkloads'

export interface Rollout extends RolloutRow {
  readonly epoch: number
  readonly kind: string
  readonly object: StoredKeyName
}

/** Returns the rollouts that ran between two revisions and that `isWanted` accepts. */
export async function rolloutsOf(
  scope: Scope,
  cluster: ClusterRow,
  { epoch, ...range }: { readonly epoch: number; readonly from: bigint; readonly to: bigint },
  isWanted: (rollout: RolloutRow) => boolean,
): Promise<Rollout[]> {
  const { reader } = scope
  const [rows, derived] = await Promise.all([
    reader.rolloutsWithin(cluster, epoch, range),
    reader.derivedThrough(cluster, epoch),
  ])
  if (rows.length > 0) readsDerived(scope, derived ?? 0n, range.to)
  const listed = rows.filter(isWanted)
  if (listed.length === 0) return []
  const names = await reader.keyNames(cluster, [...new Set(listed.map(({ keyId }) => keyId))])
  return listed.flatMap((row): Rollout | [] => {
    const object = names.get(row.keyId)
    return object === undefined ? [] : { ...row, epoch, object }
  })
}

const ranks = ['in-progress', 'failed', 'rolled-back', 'superseded', 'deleted', 'converged']
const rankOf = ({ outcome }: Rollout) => ranks.indexOf(outcome)

/** The first one gives its outcome to all of them. */
export const leadFirst = (rollouts: readonly Rollout[]): Rollout[] =>
  rollouts.toSorted((a, b) => rankOf(a) - rankOf(b) || b.startedMs - a.startedMs)

export const workloadOf = ({ kind, object: { resource, namespace, name } }: Rollout) => ({
  kind,
  group: resource?.split('.').slice(1).join('.') ?? '',
  namespace,
  name: name ?? '',
})
