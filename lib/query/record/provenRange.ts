import type { VerifyResponse } from '../../contract'
import type { ClusterRow } from '../../store/store'
import { stateCoverage } from '../common/coverage'
import { parseRange, timeOf } from '../common/instant'
import { snapshotOf } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'
import { thinnedSince } from '../common/thinned'

type ProvenRange = NonNullable<VerifyResponse['range']>

/** The collector's latest snapshot can be this old, so more recent times do not count as missing. */
const slackMs = 10_000

/** Lists the intervals of a time range in which not every change is recorded, with the reasons. */
export async function provenRange(
  scope: Scope,
  cluster: ClusterRow,
  asked: { readonly from: string; readonly to: string },
): Promise<ProvenRange> {
  const snapshot = snapshotOf(cluster, scope.nowMs)
  const stretches = stateCoverage(cluster, snapshot).flatMap((stretch) =>
    stretch.fromMs === null ? [] : [{ ...stretch, fromMs: stretch.fromMs, toMs: stretch.toMs ?? stretch.fromMs }],
  )
  // `start` means the beginning of the first epoch, not of the current one.
  const start = stretches[0] === undefined ? 'now' : timeOf(stretches[0].fromMs)
  const range = parseRange({ ...asked, from: asked.from === 'start' ? start : asked.from }, scope.nowMs)
  const isArchive = snapshot?.document.state === 'archived'
  // An archived cluster is not expected to have history after its last change.
  const toMs = isArchive ? Math.min(range.toMs, cluster.epochs.at(-1)?.lastMs ?? range.toMs) : range.toMs
  const fromMs = Math.min(range.fromMs, toMs)
  const missing: ProvenRange['missing'] = []
  let knownToMs = fromMs
  for (const [index, stretch] of stretches.entries()) {
    if (stretch.toMs < fromMs) continue
    if (stretch.fromMs >= toMs) break
    // Revisions are missing between two covered ranges, even if no time passed between them.
    const isBreak = index > 0 && stretch.fromMs >= fromMs
    if (isBreak || stretch.fromMs > knownToMs) {
      missing.push(missingOf(knownToMs, stretch.fromMs, reasonBefore(cluster, stretch, stretch === stretches[0])))
    }
    knownToMs = Math.max(knownToMs, stretch.toMs)
  }
  if (knownToMs < Math.min(toMs, scope.nowMs) - slackMs) {
    missing.push(missingOf(knownToMs, toMs, stretches.length === 0 ? 'nothing is recorded' : 'not recorded since then'))
  }
  const epochs = stretches
    .filter((stretch) => stretch.toMs >= fromMs && stretch.fromMs <= toMs)
    .map(({ epoch, fromRevision, toRevision }) => ({
      epoch,
      fromRevision: String(fromRevision),
      toRevision: String(toRevision),
    }))
  const thinned = await thinnedSince(scope, cluster, { fromMs })
  return { from: timeOf(fromMs), to: timeOf(toMs), missing, epochs, thinned }
}

const missingOf = (fromMs: number, toMs: number, reason: string) => ({ from: timeOf(fromMs), to: timeOf(toMs), reason })

function reasonBefore(
  cluster: ClusterRow,
  stretch: { readonly epoch: number; readonly fromRevision: bigint },
  isFirst: boolean,
): string {
  if (isFirst) return 'before recording started'
  const gap = cluster.gaps.find(
    ({ epoch, toRevision }) => epoch === stretch.epoch && toRevision === stretch.fromRevision,
  )
  const reason = cluster.epochs.find(({ epoch }) => epoch === stretch.epoch)?.reason
  return gap?.reason ?? reason ?? 'the cluster was not being recorded'
}
