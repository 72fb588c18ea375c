import { timeOf } from '../../core/time/instant'
import type { ChangeFilter, ClusterRow, GapRow } from '../../store/store'
import { rangeItem, stateCoverage, writesRecordedFromMs } from '../common/coverage'
import { prunedSince } from '../common/pruned'
import { scopeNotice } from '../common/recordedScope'
import { snapshotOf } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'

/** A history that ends this recently is up to date, because a collector confirms its position every few seconds. */
const currentWithinMs = 10_000
/** Audit events can arrive this late, because the API server retries a webhook batch for about 90 seconds. */
const auditDelayMs = 120_000

/** Everything that can make an export of the history incomplete. */
export async function limitationsOf(scope: Scope, cluster: ClusterRow, filter: ChangeFilter) {
  const { fromMs = Number.NEGATIVE_INFINITY, toMs = scope.nowMs } = filter
  const inRange = ({ epoch, fromRevision, toRevision, beforeMs, afterMs, atMs }: GapRow) =>
    (filter.epoch ?? epoch) === epoch &&
    toRevision >= (filter.fromRevision ?? toRevision) &&
    fromRevision <= (filter.toRevision ?? fromRevision) &&
    Math.max(atMs, afterMs ?? atMs) >= fromMs &&
    (beforeMs ?? toMs) <= toMs
  const gaps = [...cluster.gaps, ...(cluster.minorGaps ?? [])]
    .filter(inRange)
    .map((gap) => ({ ...rangeItem(gap), reason: gap.reason, keyPrefixes: gap.keyPrefixes ?? null }))

  const snapshot = snapshotOf(cluster, scope.nowMs)
  const firstMs = writesRecordedFromMs(cluster)
  const lastMs = stateCoverage(cluster, snapshot).at(-1)?.toMs ?? null
  const hasAudit = (await scope.reader.auditSpan(cluster)) !== null
  const warnings = [
    firstMs === null ? 'Nothing has been recorded.' : null,
    firstMs !== null && firstMs > fromMs ? `The history starts at ${timeOf(firstMs)}.` : null,
    lastMs !== null && lastMs < Math.min(toMs, scope.nowMs) - currentWithinMs
      ? `The history ends at ${timeOf(lastMs)}.`
      : null,
    snapshot?.document.error ? `The collector reports: ${snapshot.document.error}` : null,
    ...cluster.epochs
      .slice(1)
      .filter(({ startedMs }) => startedMs >= fromMs && startedMs <= toMs)
      .map(({ epoch, startedMs, reason }) => `Epoch ${epoch} started at ${timeOf(startedMs)}: ${reason}.`),
    ...cluster.epochs.map(({ epoch }) => scopeNotice(cluster, epoch)),
    ...(await prunedSince(scope, cluster, filter)).map(
      ({ class: name, at }) => `Retention removed ${name} changes up to ${at}.`,
    ),
    hasAudit ? null : 'No audit events are stored, so no change has an author.',
    hasAudit && toMs > scope.nowMs - auditDelayMs
      ? 'Authors of changes in the last two minutes can still change, because audit events arrive late.'
      : null,
  ]
  return { gaps, warnings: warnings.filter((warning) => warning !== null) }
}
