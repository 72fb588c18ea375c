import { lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import { addCaveat } from '../../history/common/caveats'
import type { Scope } from '../../history/common/scope'
import type { ClusterRow } from '../../store/store'
import { intervalCaveats } from './gapCaveats'
import { expiredCaveat } from './retentionCaveats'
import { uncoveredTimes } from './uncoveredTimes'

/** Audit events can arrive this late, because the API server retries a webhook batch for about 90 seconds. */
export const auditDelayMs = 120_000

/** For an answer that only the audit log can give, such as the changes of one user. */
export async function readsAudit(scope: Scope, cluster: ClusterRow, { fromMs, toMs }: TimeSpan) {
  const { caveats, reader, nowMs } = scope
  if (caveats === undefined) return
  if ((await reader.lastAuditMs(cluster)) === null)
    return addCaveat(scope, 'scope', 'No audit events are stored, so users and their requests are unknown.')
  const span = {
    fromMs: Math.max(fromMs, cluster.epochs[0]?.startedMs ?? 0),
    toMs: Math.min(toMs, nowMs - auditDelayMs),
  }
  const silences = span.fromMs < span.toMs ? await uncoveredTimes(reader, cluster, span) : []
  const listed = silences.filter((one) => lengthOf(one) >= 1_000)
  caveats.push(...intervalCaveats('gap', listed, (when) => `The audit log has no events ${when}.`))
}

/** For a list of requests. They expire before the authors of changes, so a time can be covered and have none left. */
export async function readsRequests(scope: Scope, cluster: ClusterRow, range: TimeSpan) {
  if (scope.caveats === undefined) return
  await readsAudit(scope, cluster, range)
  const [periods, stored] = await Promise.all([scope.reader.auditPeriods(cluster), scope.reader.auditSpan(cluster)])
  const keptFromMs = stored?.firstMs ?? Math.max(...periods.map(({ toMs }) => toMs + 1))
  const hasExpired = periods.some(({ fromMs }) => fromMs < Math.min(keptFromMs, range.toMs))
  if (hasExpired && range.fromMs < keptFromMs) scope.caveats.push(expiredCaveat('requests', keptFromMs))
}
