import type { InputOf, ResponseOf } from '../../contract'
import { parseRange, timeOrNull } from '../../core/time/instant'
import type { ClusterRow, RevisionAt } from '../../store/store'
import { stateCoverage } from '../common/coverage'
import { snapshotOf } from '../common/recordedSnapshot'
import { resolveCoveredPoint } from '../common/resolvePoint'
import { clusterOf, type Scope } from '../common/scope'

/**
 * Compares the size of all existing keys at the start and end of a range. Keys that are only overwritten do not count
 * as growth. If the history starts within the range, the comparison starts there.
 */
export async function growth(scope: Scope, input: InputOf<'growth'>): Promise<ResponseOf<'growth'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const range = parseRange(input, scope.nowMs)
  const to = await resolveCoveredPoint(scope, cluster, input.to, { parameter: 'to' })
  const from = await startOf(scope, cluster, range.fromMs, to)
  const revisions = { epoch: to.epoch, from: from.revision, to: to.revision }
  const rows = await scope.reader.growth(cluster, { by: input.by, ...revisions })
  const [fromMs, toMs] = await Promise.all(
    [from, to].map(({ epoch, revision }) => scope.reader.timeOf(cluster, epoch, revision)),
  )
  const items = rows
    .map((row) => ({ ...row, grownBytes: row.bytes - row.bytesBefore }))
    .sort((a, b) => b.grownBytes - a.grownBytes || b.bytes - a.bytes || (a.label < b.label ? -1 : 1))
  return {
    from: { epoch: from.epoch, revision: String(from.revision), at: timeOrNull(fromMs ?? null) },
    to: { epoch: to.epoch, revision: String(to.revision), at: timeOrNull(toMs ?? null) },
    items: items.slice(0, input.limit),
    total: items.length,
  }
}

/** Returns the revision at `fromMs`, but no earlier than the start of the gapless history that contains `to`. */
async function startOf(scope: Scope, cluster: ClusterRow, fromMs: number, to: RevisionAt): Promise<RevisionAt> {
  const covered = stateCoverage(cluster, snapshotOf(cluster, scope.nowMs)).find(
    ({ epoch, fromRevision, toRevision }) =>
      epoch === to.epoch && fromRevision <= to.revision && to.revision <= toRevision,
  )
  const first = covered?.fromRevision ?? to.revision
  const requested = await scope.reader.revisionAt(cluster, to.epoch, fromMs)
  return { epoch: to.epoch, revision: requested === null || requested < first ? first : requested }
}
