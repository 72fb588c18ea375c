import { chained, hullOf, lengthOf, overlaps, widened } from '../../core/time/timeSpan'
import { formatBytes, formatDuration } from '../../format/units'
import { type Detector, metricClue } from '../finding'
import { episodesOf } from '../timeline/episodes'
import { linesIn } from '../timeline/logLines'
import { stepMs } from '../timeline/sampleGrid'
import type { Signal } from '../timeline/signals'
import type { Timeline } from '../timeline/timeline'

const maxUnendedMs = 60_000
const slowReadS = 0.2

/** Without a logged end, a defragmentation lasts only as long as the metrics show that the member does not serve. */
function blockedUntil(timeline: Timeline, member: string, startMs: number): number {
  const span = { fromMs: startMs, toMs: Math.min(timeline.span.toMs, startMs + maxUnendedMs) }
  if (!timeline.hasMetrics(span, [member])) return startMs
  for (let step = timeline.stepAt(startMs + timeline.scrapeMs) + 1; timeline.timeOf(step) < span.toMs; step++) {
    const at = (signal: Signal) => timeline.at(signal, member, step)
    if (at('defragmenting') === 0 || (at('readLatency') < slowReadS && !(at('readFailures') > 0)))
      return Math.max(startMs, timeline.timeOf(step) - 2 * timeline.scrapeMs)
  }
  return span.toMs
}

/** Returns the defragmentations of each member. `tookMs` is NaN until etcd reports it, and `seenMs` is how long its gauge was set. */
export function defragmentationsOf(timeline: Timeline) {
  return timeline.members.flatMap((member) => {
    const members = [member]
    const running = episodesOf(timeline, member, (step) => timeline.at('defragmenting', member, step) > 0, 0)
    // etcd 3.4 reports a defragmentation only when it has finished.
    const finished = episodesOf(
      timeline,
      member,
      (step) => timeline.at('defragmentationTime', member, step) > 0,
      0,
    ).map((one) => widened(one, Math.max(0, timeline.peak('defragmentationTime', member, one) * 1000 - stepMs / 2), 0))
    const logged = linesIn(timeline, { ...timeline.span, members }, 'defrag-started').map(({ atMs }) => {
      const after = { fromMs: atMs, toMs: timeline.span.toMs, members }
      const [end] = linesIn(timeline, after, 'defrag-finished', 'starting', 'disk-full')
      const blockedMs = blockedUntil(timeline, member, atMs)
      // etcd logs no end if a defragmentation fails, so the next end can be that of a later one.
      const isOwnEnd =
        end?.kind === 'defrag-finished' &&
        linesIn(timeline, { ...after, fromMs: atMs + 1_000, toMs: end.atMs }, 'defrag-started').length === 0
      return { fromMs: atMs, toMs: isOwnEnd ? end.atMs : Math.min(end?.atMs ?? blockedMs, blockedMs) }
    })
    return chained([...running, ...finished, ...logged], 0)
      .map(hullOf)
      .map((span) => {
        const [start] = linesIn(timeline, { ...span, members }, 'defrag-started')
        const [end] = linesIn(timeline, { ...span, members }, 'defrag-finished')
        const measuredMs = timeline.peak('defragmentationTime', member, span) * 1000
        const tookMs = measuredMs || (start && end ? end.atMs - start.atMs : Number.NaN)
        // One scrape that finds it in progress fills a whole interval, but proves no duration.
        const seenMs = Math.max(
          0,
          ...running.filter((one) => overlaps(one, span)).map((one) => lengthOf(one) - timeline.scrapeMs),
        )
        return { ...span, member, members, tookMs, seenMs }
      })
  })
}

export const defragmentation: Detector = {
  kind: 'defragmentation',
  rivals: ['other load at the same time', 'Check whether the problem returns with the next defragmentation.'],
  slowsClients: 'indirectly',
  electionCause: 'defragmentation',
  explains: [],
  quietWhen: {},
  detect: (timeline) =>
    defragmentationsOf(timeline).map(({ member, tookMs, seenMs, ...episode }) => {
      // Without an end, the period is a guess from the slow reads. It ranks the cause, but is no duration.
      const blockedMs = Number.isNaN(tookMs) ? Math.max(0, lengthOf(episode) - timeline.scrapeMs) : tookMs
      const fact = Number.isNaN(tookMs)
        ? `${member} ${seenMs > 0 ? `ran a defragmentation for at least ${formatDuration(seenMs)}` : 'began a defragmentation'}, and no end of it was seen.`
        : `${member} was defragmented for ${formatDuration(tookMs)}.`
      const weight = blockedMs >= 1_000 ? 0.92 : blockedMs >= 200 ? 0.45 : 0.1
      const sizes = timeline.within('dbSize', member, widened(episode, 2 * stepMs))
      const [before = 0, after = 0] = [sizes[0], sizes.at(-1)]
      return {
        ...episode,
        opens: blockedMs >= 2_000 ? 'info' : null,
        title: `Defragmentation of ${member}`,
        summary: `${fact} A member serves no requests during that time.`,
        nextStep:
          'Defragment one member at a time and outside peak hours. Move leadership and clients away from it first.',
        clues: [
          timeline.hasMetrics(episode, episode.members)
            ? metricClue(weight, 'defragmentationTime', fact)
            : { weight, source: 'log' as const, text: fact },
          after < 0.95 * before &&
            metricClue(0.04, 'dbSize', `Its database shrank from ${formatBytes(before)} to ${formatBytes(after)}.`),
        ],
      }
    }),
}
