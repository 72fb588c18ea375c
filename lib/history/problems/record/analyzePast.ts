import { minuteMs } from '../../../core/time/lengths'
import { contains, intersect, type TimeSpan } from '../../../core/time/timeSpan'
import { derivedResources } from '../../../explain/operation'
import { type Episode, isOpenEpisode } from '../../../store/interfaces/problems'
import type { StatusLane } from '../../../store/interfaces/workloads'
import type { ClusterRow } from '../../../store/store'
import { stateCoverage } from '../../common/coverage'
import { snapshotOf } from '../../common/recordedSnapshot'
import type { Scope } from '../../common/scope'
import { lanesWithDeadlines } from '../../workloads/deadlines'
import { ProblemFinder } from '../problemFinder'
import { advance } from './advance'
import { endedUnseen } from './episodeEnd'

/**
 * Finds the episodes of a time that no recorder saw. Their starts and ends come from the history, so it is enough to
 * search once while each lasts: just before a troubled object changes its state, after edits, and now and then.
 */

const gridMs = 5 * minuteMs
/** Searches that are closer than this are one. The live recorder searches as often. */
const spacingMs = 10_000
/** A minute with edits is followed by these searches, because some symptoms count only once they have lasted. */
const afterEditsMs = [minuteMs + spacingMs, 3 * minuteMs + spacingMs, 6 * minuteMs + spacingMs]

export interface PastProblems {
  /** Those that last at the end of the range are cut off there, with an unseen end. */
  readonly episodes: Episode[]
  readonly isTruncated: boolean
}

/** Yields after each search, so that the caller can let other work run. `isSampled` is faster, but misses short episodes. */
export async function* analyzePast(
  scope: Scope,
  cluster: ClusterRow,
  range: TimeSpan,
  { isSampled = false } = {},
): AsyncGenerator<void, PastProblems> {
  const { reader } = scope
  const episodes: Episode[] = []
  let isTruncated = false
  // Nothing is known in a gap. The gap of a single resource is left to the diagnosis.
  const whole = { ...cluster, gaps: cluster.gaps.filter(({ keyPrefixes }) => keyPrefixes === undefined) }
  for (const { epoch, fromMs, toMs } of stateCoverage(whole, snapshotOf(cluster, scope.nowMs))) {
    const span = intersect(range, { fromMs: fromMs ?? Infinity, toMs: toMs ?? 0 })
    if (span.fromMs > span.toMs) continue
    const finder = new ProblemFinder(reader, cluster)
    let [open, beforeMs]: [Episode[], number] = [[], span.fromMs]
    const times = isSampled || span.fromMs === span.toMs ? [] : await eventfulTimes(scope, cluster, epoch, span)
    for (const atMs of withGrid(times, span)) {
      scope.signal?.throwIfAborted()
      const revision = await reader.revisionAt(cluster, epoch, atMs)
      if (revision === null) continue
      const look = { scope: { ...scope, nowMs: atMs, caveats: undefined }, cluster, point: { epoch, revision, atMs } }
      const found = await finder.find(look)
      const { continued, begun } = await advance(look, open, found, beforeMs)
      episodes.push(...continued.filter((one) => !isOpenEpisode(one)))
      open = [...continued.filter(isOpenEpisode), ...begun]
      isTruncated ||= found.isTruncated
      beforeMs = atMs
      yield
    }
    episodes.push(...open.map((episode) => endedUnseen(episode, span.toMs)))
  }
  return { episodes, isTruncated }
}

async function eventfulTimes({ reader }: Scope, cluster: ClusterRow, epoch: number, span: TimeSpan): Promise<number[]> {
  const [from, to] = await Promise.all(
    [span.fromMs, span.toMs].map(async (ms) => (await reader.revisionAt(cluster, epoch, ms)) ?? 0n),
  )
  const revisions = { from: from ?? 0n, to: to ?? 0n }
  const lanes: StatusLane[] = [
    ...(await reader.troubledLanes(cluster, epoch, 'workload', { ...revisions, withoutBriefRuns: true })),
    ...(await reader.troubledLanes(cluster, epoch, 'node', revisions)),
    ...(await lanesWithDeadlines(reader, cluster, { epoch, ...revisions, ...span })),
  ]
  const times = lanes.flatMap(({ steps }) =>
    steps.flatMap(({ atMs, health, healthSinceMs }, at) => {
      const endMs = (steps[at + 1]?.atMs ?? Number.NaN) - 1
      // Time alone can end the last state.
      if (health === 'Degraded') return Number.isNaN(endMs) ? atMs + spacingMs : endMs
      return health === 'Progressing' && endMs - healthSinceMs >= 3 * spacingMs ? endMs : []
    }),
  )
  const edits = {
    epoch,
    significances: ['spec', 'metadata'] as const,
    notResources: derivedResources,
    routine: 'all' as const,
  }
  for (let fromMs = span.fromMs - Math.max(...afterEditsMs); fromMs <= span.toMs;) {
    const page = { order: 'asc', limit: 1, after: null, withoutSummaries: true } as const
    const [edit] = await reader.changes(cluster, { ...edits, fromMs: Math.max(0, fromMs), toMs: span.toMs }, page)
    if (edit === undefined) break
    const minuteStartMs = Math.max(fromMs, edit.atMs) - (Math.max(fromMs, edit.atMs) % minuteMs)
    times.push(edit.atMs + spacingMs, ...afterEditsMs.map((ms) => minuteStartMs + ms))
    fromMs = minuteStartMs + minuteMs
  }
  return times
}

function withGrid(eventful: readonly number[], span: TimeSpan): number[] {
  const times = [...eventful]
  for (let ms = span.fromMs + gridMs - (span.fromMs % gridMs); ms < span.toMs; ms += gridMs) times.push(ms)
  const sorted = times.filter((ms) => contains(span, ms)).sort((a, b) => a - b)
  const spaced = [span.fromMs]
  // The earlier of two close times stays, because it is the last at which its symptom is there.
  for (const ms of sorted) if (ms - (spaced.at(-1) ?? 0) >= spacingMs) spaced.push(ms)
  return spaced.at(-1) === span.toMs ? spaced : [...spaced, span.toMs]
}
