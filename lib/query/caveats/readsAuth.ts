import type { TimeSpan } from '../../core/time/timeSpan'
import { formatUtc } from '../../format/units'
import { addCaveat } from '../../history/common/caveats'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { Scope } from '../../history/common/scope'
import type { ClusterRow, StoreReader } from '../../store'

/** A scrape confirms the users and roles more often than this, even in a large or overloaded fleet. */
const currentMs = 90_000

/** For an answer about the changes of etcd's users and roles. */
export function readsAuth(
  scope: Scope,
  cluster: ClusterRow,
  state: Awaited<ReturnType<StoreReader['authState']>>,
  { fromMs, toMs }: TimeSpan,
): void {
  const snapshot = snapshotOf(cluster, scope.nowMs)
  const status = snapshot?.document.auth
  const cause = status?.problem ? ` ${status.problem}` : ''
  const isDirect = cluster.source === 'etcd'
  if (state === null) {
    const text = isDirect ? `have not been read yet.${cause}` : 'are recorded only with a direct connection to etcd.'
    addCaveat(scope, 'scope', `etcd's users and roles ${text}`)
    return
  }
  const { sinceMs, deniedSinceMs, readMs } = state
  if (fromMs < sinceMs)
    addCaveat(scope, 'gap', `Changes of users and roles before ${formatUtc(sinceMs)} are not recorded.`, null, sinceMs)
  if (deniedSinceMs !== null && deniedSinceMs < toMs) {
    const text = `Since ${formatUtc(deniedSinceMs)}, the users and roles are unknown. Reading them needs etcd's root role, which also allows every write.`
    addCaveat(scope, 'scope', `${text}${cause}`, deniedSinceMs)
  }
  const untilMs = Math.max(readMs, status?.knownUntilMs ?? 0)
  if (untilMs < toMs && (!snapshot?.fresh || scope.nowMs - untilMs > currentMs)) {
    const text = `Changes of users and roles are known only until ${formatUtc(untilMs)}.`
    addCaveat(scope, 'outdated', deniedSinceMs === null ? `${text}${cause}` : text, untilMs)
  }
}
