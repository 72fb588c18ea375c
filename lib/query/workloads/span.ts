import { keyPrefixes, parseKeyText } from '../../kubernetes/decode/parseKey'
import { listingOf } from '../../kubernetes/kinds/kinds'
import type { ClusterRow } from '../../store/store'
import { stateCoverage } from '../common/coverage'
import { parseInstant } from '../common/instant'
import { coveredMoment, findMoment, type Moment } from '../common/moment'
import { snapshotOf } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'

/** A point in history with its time. Workload state can depend on both the revision and the time. */
export interface TimedMoment extends Moment {
  readonly atMs: number
}

export async function timedMoment(
  scope: Scope,
  cluster: ClusterRow,
  at: string,
  options: { epoch?: number | undefined; parameter?: string; uncovered?: boolean },
): Promise<TimedMoment> {
  const find = options.uncovered === true ? findMoment : coveredMoment
  const known = { ...cluster, gaps: cluster.gaps.filter(isOfWorkloads) }
  const moment = await find(scope, known, at, options)
  return { ...moment, atMs: await timeOfMoment(scope, known, at, moment) }
}

const prefixes = keyPrefixes([])

/** A gap that affects only Events or one custom resource does not make the workload state unknown. */
function isOfWorkloads(gap: Pick<ClusterRow['gaps'][number], 'keyPrefixes'>): boolean {
  return (gap.keyPrefixes ?? ['']).some((prefix) => {
    const parsed = parseKeyText(`${prefix}x/x`, prefixes) ?? parseKeyText(`${prefix}x`, prefixes)
    const listing = parsed === null ? 'always' : listingOf(parsed.resource)
    return listing === 'always' || listing === 'bare'
  })
}

async function timeOfMoment(scope: Scope, cluster: ClusterRow, at: string, moment: Moment): Promise<number> {
  const storedMs = (await scope.reader.timeOf(cluster, moment.epoch, moment.revision)) ?? scope.nowMs
  if (/^\d{1,19}$/.test(at)) return storedMs
  // `now` is the latest time that the history is known to cover.
  if (at === 'now') return stateCoverage(cluster, snapshotOf(cluster, scope.nowMs)).at(-1)?.toMs ?? storedMs
  return parseInstant(at, scope.nowMs, 'at')
}

/** A range within one epoch, as both revisions and times. */
export interface Span {
  readonly epoch: number
  readonly from: bigint
  readonly to: bigint
  readonly fromMs: number
  readonly toMs: number
}

/** Without `from`, the range starts at the beginning of the epoch. */
export async function spanOf(
  scope: Scope,
  cluster: ClusterRow,
  range: { from?: string | undefined; to: string; epoch?: number | undefined },
): Promise<Span> {
  // Convert to RFC 3339, so that epoch milliseconds are not mistaken for a revision.
  const to = range.to === 'now' ? 'now' : new Date(parseInstant(range.to, scope.nowMs, 'to')).toISOString()
  const end = await timedMoment(scope, cluster, to, { epoch: range.epoch, parameter: 'to', uncovered: true })
  const epoch = cluster.epochs.find((one) => one.epoch === end.epoch)
  const firstMs = epoch?.firstMs ?? end.atMs
  const fromMs = range.from === undefined ? firstMs : parseInstant(range.from, scope.nowMs, 'from')
  const from = fromMs <= firstMs ? 0n : ((await scope.reader.revisionAt(cluster, end.epoch, fromMs)) ?? 0n)
  return { epoch: end.epoch, from, to: end.revision, fromMs, toMs: end.atMs }
}
