import { type Caveat, hasCaveat } from '../../contract'
import { isMissing } from '../../contract/history/gaps'
import { timeOf } from '../../core/time/instant'
import type { TimeSpan } from '../../core/time/timeSpan'
import { caveatLine } from '../../format/caveats'
import { authorsOf } from '../../history/audit/auditItem'
import { rangeItem, stateCoverage, writesRecordedFromMs } from '../../history/common/coverage'
import { ifAllowed } from '../../history/common/ifAllowed'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { Scope } from '../../history/common/scope'
import type { ChangeFilter, ClusterRow, GapRow } from '../../store/store'
import { readsRange } from '../caveats/reads'
import { auditDelayMs } from '../caveats/readsAudit'
import { uncoveredTimes } from '../caveats/uncoveredTimes'

/** A history that ends this recently is up to date, because a collector confirms its position every few seconds. */
const currentWithinMs = 10_000
const maxCoverageWarnings = 1_000
const firstChanges = { order: 'asc', limit: 100, after: null } as const

/** Everything that can make an export of the history incomplete. */
export async function limitationsOf(
  scope: Scope,
  cluster: ClusterRow,
  filter: ChangeFilter,
  committed?: ChangeFilter['committed'],
) {
  const { fromMs = Number.NEGATIVE_INFINITY, toMs = scope.nowMs } = filter
  const inRange = ({ epoch, fromRevision, toRevision, beforeMs, afterMs, atMs }: GapRow) =>
    (filter.epoch ?? epoch) === epoch &&
    toRevision >= (filter.fromRevision ?? toRevision) &&
    fromRevision <= (filter.toRevision ?? fromRevision) &&
    Math.max(atMs, afterMs ?? atMs) >= fromMs &&
    (beforeMs ?? toMs) <= toMs
  const gaps = [...cluster.gaps, ...(cluster.minorGaps ?? [])]
    .filter((gap) => isMissing(gap) && inRange(gap))
    .map((gap) => ({ ...rangeItem(gap), reason: gap.reason, keyPrefixes: gap.keyPrefixes ?? null }))

  const caveats: Caveat[] = []
  await readsRange({ ...scope, caveats }, cluster, { ...filter, ...(committed && { committed }) })
  scope.caveats?.push(...caveats)
  const snapshot = snapshotOf(cluster, scope.nowMs)
  const firstMs = writesRecordedFromMs(cluster)
  const lastMs = stateCoverage(cluster, snapshot).at(-1)?.toMs ?? null
  const hasAudit = (await scope.reader.lastAuditMs(cluster)) !== null
  const authChanges = await ifAllowed(
    scope.reader.authChanges(cluster, { fromMs: Math.max(0, fromMs), toMs, limit: 1 }),
  )
  const coversExport = (period: TimeSpan) =>
    period.fromMs <= Math.max(fromMs, firstMs ?? 0) && period.toMs >= Math.min(toMs, lastMs ?? scope.nowMs)
  const marked = snapshot?.document.corrections?.automation ?? []
  const warnings = [
    // The gaps have their own rows.
    ...caveats.filter(({ kind, from }) => kind !== 'gap' || from === null).map((one) => caveatLine(one, timeOf)),
    firstMs !== null && firstMs > fromMs && (cluster.epochs[0]?.firstMs ?? firstMs) < firstMs
      ? 'Rows with an earlier time are objects that the first read found. Other writes of that time are not recorded.'
      : null,
    !hasCaveat({ caveats }, 'outdated') && lastMs !== null && lastMs < Math.min(toMs, scope.nowMs) - currentWithinMs
      ? `The history ends at ${timeOf(lastMs)}.`
      : null,
    toMs > scope.nowMs + currentWithinMs
      ? `The period has not ended. Changes after ${timeOf(scope.nowMs)} are missing.`
      : null,
    ...cluster.epochs
      .slice(1)
      .filter(({ startedMs }) => startedMs >= fromMs && startedMs <= toMs)
      .map(({ epoch, startedMs, reason }) => `Epoch ${epoch} started at ${timeOf(startedMs)}: ${reason}.`),
    filter.significances?.includes('status') === false && filter.routine !== 'all'
      ? "The filter leaves out status updates and routine work. On Kubernetes, that can include a person's deletion of a Pod."
      : null,
    marked.length > 0 && (filter.by?.people || typeof filter.routine === 'object')
      ? `An admin has marked these authors as automation: ${marked.join(', ')}. The filter leaves out their ${filter.by?.people ? 'changes' : 'routine work'}, also from before the mark.`
      : null,
    authChanges?.length
      ? "etcd's own users or roles changed in this period. Those changes are not included. History > etcd users lists them."
      : null,
    hasAudit ? null : 'No audit events are stored, so no change has an author.',
    ...(filter.by === undefined || filter.by.audited.some(coversExport)
      ? []
      : [
          `${hasAudit ? 'Outside the time of the audit log, the' : 'The'} filter by author used field managers, which a client chooses itself.`,
          "A deletion has no field manager. On Kubernetes, the filter can leave out a person's deletion of a Pod or another owned object.",
        ]),
    ...(hasAudit && firstMs !== null
      ? await coverageWarnings(scope, cluster, filter, {
          fromMs: Math.max(fromMs, firstMs),
          toMs: Math.min(toMs, scope.nowMs - auditDelayMs),
        })
      : []),
    hasAudit && toMs > scope.nowMs - auditDelayMs
      ? 'Authors of changes in the last two minutes can still change, because audit events arrive late.'
      : null,
  ]
  return { gaps, warnings: [...new Set(warnings.filter((warning) => warning !== null))] }
}

/** Names the times in which the audit log has no events, if a change without an author could belong in the export. */
async function coverageWarnings(scope: Scope, cluster: ClusterRow, filter: ChangeFilter, range: TimeSpan) {
  if (range.fromMs >= range.toMs) return []
  const { by, user, text, ...byAnyone } = filter
  const warnings: string[] = []
  for (const silence of await uncoveredTimes(scope.reader, cluster, range)) {
    scope.signal?.throwIfAborted()
    if (warnings.length === maxCoverageWarnings)
      return [
        ...warnings,
        `The audit log has more pauses from ${timeOf(silence.fromMs)} on. Export a shorter range to list them.`,
      ]
    const rows = await scope.reader.changes(cluster, { ...byAnyone, ...silence }, firstChanges)
    const byOf = await authorsOf(scope, cluster, rows)
    // The changes of the requests at both ends can have times just inside the silence.
    if (rows.length === firstChanges.limit || rows.some((row) => byOf(row) === undefined))
      warnings.push(
        `The audit log does not cover ${timeOf(silence.fromMs)} to ${timeOf(silence.toMs)}. Changes in this time have no author.`,
      )
  }
  return warnings
}
