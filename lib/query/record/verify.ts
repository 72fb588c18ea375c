import type { InputOf, ResponseOf } from '../../contract'
import { isMissing } from '../../contract/history/gaps'
import { keyFieldsOf } from '../../core/text/keyBytes'
import { timeOf } from '../../core/time/instant'
import { notVerifiedText } from '../../format/notVerified'
import { changeCoverage, rangeItem } from '../../history/common/coverage'
import { clusterOf, type Scope } from '../../history/common/scope'
import { startProgress } from './progress'
import { checkRangeCoverage } from './rangeCoverage'

/** Verifies the hash chain, every value, and that no revision is missing outside a gap. Slow on a large history. */
export async function verify(scope: Scope, input: InputOf<'verify'>): Promise<ResponseOf<'verify'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const startedMs = performance.now()
  const { report, end } = startProgress(scope, cluster, 'verify')
  const result = await scope.reader
    .verify(cluster, scope.signal, input.head, async (share) => report(share))
    .finally(end)
  const { checkedChanges, checkedValues, checkedAuthors, uncheckedAuthors, firstBad, chain, purged, repairs } = result
  const audit = await scope.reader.verifyAudit(cluster)
  return {
    ok: firstBad === null && chain.holdsKnownHead !== false && audit.firstBad === null,
    checkedChanges,
    checkedValues,
    checkedAuthors,
    uncheckedAuthors,
    notChecked: notVerifiedText(uncheckedAuthors),
    firstBad: firstBad && {
      epoch: firstBad.epoch,
      revision: String(firstBad.revision),
      toRevision: String(firstBad.toRevision),
      ...(firstBad.key === null ? {} : keyFieldsOf(firstBad.key)),
      reason: firstBad.reason,
    },
    chain: {
      links: chain.links,
      head: chain.head,
      holdsHead: chain.holdsKnownHead,
      ...(chain.mayBePruned && { headMayBePruned: true }),
    },
    coverage: changeCoverage(cluster).map(rangeItem),
    gaps: cluster.gaps.filter(isMissing).length,
    allGaps: cluster.gaps.length + (cluster.minorGaps?.length ?? 0),
    ...(purged && { purged: { changes: purged.changes, lastAt: timeOf(purged.lastMs) } }),
    ...(repairs.length > 0 && {
      repairs: repairs.map(({ fromRevision, toRevision, atMs, ...repair }) => ({
        ...repair,
        fromRevision: String(fromRevision),
        toRevision: String(toRevision),
        at: timeOf(atMs),
      })),
    }),
    ...(audit.pages === 0 && audit.firstBad === null ? {} : { audit }),
    ...(input.from === undefined
      ? {}
      : { range: await checkRangeCoverage(scope, cluster, { from: input.from, to: input.to }) }),
    checkedAt: timeOf(scope.nowMs),
    tookMs: Math.round(performance.now() - startedMs),
  }
}
