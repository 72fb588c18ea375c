import type { Caveat } from '../../contract'
import { timeOf } from '../../core/time/instant'
import { hullOf, overlaps, type TimeSpan } from '../../core/time/timeSpan'
import { formatUtc } from '../../format/units'
import { caveat } from '../../history/common/caveats'
import { lastSeenMs, writesRecordedFromMs } from '../../history/common/coverage'
import type { RecordedSnapshot } from '../../history/common/recordedSnapshot'
import type { Scope } from '../../history/common/scope'
import type { ChangeFilter, ClusterRow, GapRow, RevisionAt } from '../../store/store'
import type { AskedKeys } from './askedKeys'

/** Finds the times in which changes of the asked keys can be missing. */

/** More intervals than this share one line. */
const maxLines = 2
const maxIntervals = 100
/** Each costs a read. */
const maxCheckedGaps = 10

/** The first lists of all resources are this close together. */
const firstListsMs = 60_000

export function between({ fromMs, toMs }: TimeSpan): string {
  const from = formatUtc(fromMs)
  const to = formatUtc(toMs)
  return from === to ? `at ${from}` : `between ${from} and ${to}`
}

export function intervalCaveats(
  kind: Caveat['kind'],
  spans: readonly TimeSpan[],
  text: (when: string) => string,
): Caveat[] {
  const line = (span: TimeSpan, when: string) => caveat(kind, text(when), span.fromMs, span.toMs)
  if (spans.length <= maxLines) return spans.map((span) => line(span, between(span)))
  const all: Caveat = line(hullOf(spans), `in ${spans.length} intervals ${between(hullOf(spans))}`)
  if (spans.length > maxIntervals) return [all]
  return [{ ...all, intervals: spans.map(({ fromMs, toMs }) => ({ from: timeOf(fromMs), to: timeOf(toMs) })) }]
}

export const startCaveat = (atMs: number) => caveat('gap', `The recording began at ${formatUtc(atMs)}.`, null, atMs)

export interface GapQuestion {
  readonly asked: AskedKeys
  readonly span: TimeSpan
  readonly revisions: Pick<ChangeFilter, 'epoch' | 'fromRevision' | 'toRevision'>
}

export async function gapCaveats(
  scope: Scope,
  cluster: ClusterRow,
  snapshot: RecordedSnapshot | null,
  { asked, span, revisions }: GapQuestion,
): Promise<Caveat[]> {
  const startMs = writesRecordedFromMs(cluster)
  if (startMs === null) return [caveat('gap', 'No change has been recorded yet.')]
  const isAsked = (gap: GapRow) =>
    (revisions.epoch ?? gap.epoch) === gap.epoch &&
    gap.toRevision >= (revisions.fromRevision ?? gap.toRevision) &&
    gap.fromRevision <= (revisions.toRevision ?? gap.fromRevision) &&
    (gap.keyPrefixes?.some(asked.mayBeUnder) ?? true)
  const gaps = [...cluster.gaps, ...(cluster.minorGaps ?? [])].filter(isAsked)
  // A resource that is permitted later also has a gap from the first revision on.
  const isStart = (gap: GapRow) =>
    gap.beforeMs === null &&
    gap.epoch === cluster.epochs[0]?.epoch &&
    (gap.keyPrefixes === undefined || gap.atMs <= Math.max(startMs, cluster.epochs[0].startedMs) + firstListsMs)
  const later = gaps.filter((gap) => !isStart(gap) && gap.kind !== 'earlier-scope')
  const spanOf = (gap: GapRow) => spanOfGap(cluster, snapshot, gap)
  const inSpan = await withoutUntouched(
    scope,
    cluster,
    asked.key,
    later.filter((gap) => overlaps(spanOf(gap), span)),
  )
  const spansOf = (isMinor: boolean) => inSpan.filter((gap) => (gap.kind === 'minor') === isMinor).map(spanOf)
  // A cluster that was restored or replaced took writes that we never saw, even if all of its new ones are recorded.
  const endings = cluster.epochs
    .slice(1)
    .filter((one) => one.kind !== 'scope-changed' && revisions.epoch === undefined)
    .filter(({ epoch }) => !later.some((gap) => gap.epoch === epoch && gap.beforeMs === null))
    .map(({ epoch, startedMs }) => ({ fromMs: endOfEpochMs(cluster, snapshot, epoch - 1), toMs: startedMs }))
    .filter((one) => one.fromMs < one.toMs && overlaps(one, span))
  // Without a first gap, the history has every revision. Only a range of times can then miss some of them.
  const hasTimes = Number.isFinite(span.fromMs) || span.toMs < startMs
  const lacksStart = span.fromMs < startMs && (hasTimes || gaps.some(isStart))
  return [
    ...(lacksStart ? [startCaveat(startMs)] : []),
    ...intervalCaveats('gap', [...spansOf(false), ...endings], (when) => `Changes ${when} can be missing.`),
    ...intervalCaveats('gap', spansOf(true), (when) => `Short-lived objects ${when} can be missing.`),
  ]
}

const spanOfGap = (cluster: ClusterRow, snapshot: RecordedSnapshot | null, gap: GapRow): TimeSpan => ({
  fromMs: gap.beforeMs ?? endOfEpochMs(cluster, snapshot, epochBefore(cluster, gap.epoch)),
  toMs: gap.atMs,
})

const epochBefore = ({ epochs }: ClusterRow, epoch: number) =>
  epochs.find((one) => one.epoch === epoch)?.continues ?? epoch - 1

/** For the state at a revision. Only a gap of some resources can contain it, because any other refuses the request. */
export function gapsAround(cluster: ClusterRow, snapshot: RecordedSnapshot | null, asked: AskedKeys, at: RevisionAt) {
  const spans = cluster.gaps
    .filter((gap) => gap.epoch === at.epoch && gap.fromRevision <= at.revision && at.revision < gap.toRevision)
    .filter((gap) => asked.key === undefined && gap.keyPrefixes?.some(asked.mayBeUnder))
    .map((gap) => spanOfGap(cluster, snapshot, gap))
  return intervalCaveats('gap', spans, (when) => `The state of some resources ${when} is not recorded.`)
}

/** For a state after a gap of a repair, whose keys were read only later. Without a revision, it is the present. */
export async function staleCaveats(scope: Scope, cluster: ClusterRow, key: Uint8Array | undefined, point?: RevisionAt) {
  const newest = cluster.epochs.at(-1)
  const { epoch, revision } = point ?? { epoch: newest?.epoch ?? 0, revision: newest?.storedRevision ?? 0n }
  const gaps = cluster.gaps.filter(
    (gap) => gap.epoch === epoch && gap.fromRevision <= revision && revision < (gap.staleThrough ?? 0n),
  )
  if (gaps.length === 0) return []
  const page = { order: 'desc', limit: 1, after: null } as const
  const [last] =
    key === undefined ? [] : await scope.reader.changes(cluster, { key, epoch, toRevision: revision }, page)
  const spans = gaps
    .filter((gap) => (last?.revision ?? 0n) <= gap.toRevision)
    .map((gap) => spanOfGap(cluster, null, gap))
  return intervalCaveats('gap', spans, (when) => `A key that was written ${when} can show an earlier version.`)
}

/** Before the first epoch, this is the start of the recording. */
function endOfEpochMs(cluster: ClusterRow, snapshot: RecordedSnapshot | null, number: number): number {
  const epoch = cluster.epochs.findLast((one) => one.epoch <= number)
  if (epoch === undefined) return writesRecordedFromMs(cluster) ?? 0
  return lastSeenMs(epoch, snapshot) ?? epoch.startedMs
}

/** All keys are read again after a gap, except one of a repair. A key that still had its earlier version was not written in the gap. */
async function withoutUntouched({ reader }: Scope, cluster: ClusterRow, key: Uint8Array | undefined, gaps: GapRow[]) {
  if (key === undefined || gaps.length > maxCheckedGaps) return gaps
  const page = { order: 'desc', limit: 1, after: null } as const
  const lastChanges = await Promise.all(
    gaps.map(({ epoch, toRevision }) => reader.changes(cluster, { key, epoch, toRevision }, page)),
  )
  return gaps.filter(({ fromRevision, staleThrough }, at) => {
    const [last] = lastChanges[at] ?? []
    return staleThrough !== undefined || last === undefined || last.op === 'delete' || last.revision >= fromRevision
  })
}
