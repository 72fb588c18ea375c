import { chained, contains, lengthOf, widened } from '../../core/time/timeSpan'
import { formatDuration, plural } from '../../format/units'
import { type Finder, logClue, type Suspicion } from '../finding'
import { sustainedMs } from '../timeline/episodes'
import { linesIn, slowestLine, spanOfLine, type TimelineLogLine } from '../timeline/logLines'
import type { Timeline } from '../timeline/timeline'
import { unmeasuredEpisodes } from './withoutMetrics'

/**
 * Without metrics, the leader's late heartbeats are often the only lines that locate a delay. The leader times them by
 * its own clock, so the network cannot make them late. It syncs its WAL before each, so its disk usually does.
 */

const gapMs = 60_000
/** The leader logs one line for each follower within this time. */
const sameHeartbeatMs = 50
/** A busy host makes a heartbeat late now and then, and many by less than their default interval. */
const minRepeats = 3
const minSlight = 20
const slightMs = 100
/** etcd logs every sync that takes this long, and followers start an election after it. */
const longMs = 1_000

export const lateHeartbeats: Finder = {
  kind: 'slow-disk',
  quietWhen: {},
  effectOf: ['defragmentation', 'expensive-reads'],
  detect(timeline) {
    const leaders = new Set(linesIn(timeline, timeline.span, 'late-heartbeat').map(({ member }) => member))
    return [...leaders].flatMap((leader) =>
      unmeasuredEpisodes(timeline, ({ kind, member }) => kind === 'late-heartbeat' && member === leader, gapMs)
        // A logged sync is the better evidence, and its finding cites these lines.
        .filter((one) => linesIn(timeline, { ...one, ...widened(one, sustainedMs) }, 'slow-fsync').length === 0)
        .map(({ lines, toMs }) => suspicionOf(timeline, leader, lines, toMs)),
    )
  },
}

const heartbeatsIn = (lines: readonly TimelineLogLine[]) =>
  chained(
    lines.map(({ atMs }) => ({ fromMs: atMs, toMs: atMs })),
    sameHeartbeatMs,
  ).length

function suspicionOf(timeline: Timeline, member: string, lines: readonly TimelineLogLine[], toMs: number): Suspicion {
  const span = { fromMs: Math.min(...lines.map((line) => spanOfLine(line).fromMs)), toMs }
  const worst = slowestLine(lines)
  const lateMs = worst?.fields.tookMs ?? 0
  const count = heartbeatsIn(lines)
  const isRepeated =
    count >= minSlight || heartbeatsIn(lines.filter(({ fields }) => (fields.tookMs ?? 0) >= slightMs)) >= minRepeats
  const fact = `${member} sent ${plural(count, 'heartbeat')} late, by ${count > 1 ? 'up to ' : ''}${formatDuration(lateMs)}.`
  const isListed = lateMs >= longMs || (isRepeated && lengthOf(span) >= sustainedMs)
  const common = {
    ...span,
    members: [member],
    opens: lateMs >= sustainedMs ? ('warning' as const) : isListed ? ('info' as const) : null,
    clues: [logClue(isRepeated || lateMs >= longMs ? 0.55 : 0.3, worst)],
  }
  // No single sync took as long as this heartbeat was late, or etcd would have logged it.
  if (worst !== undefined && lateMs >= longMs && !isRepeated && wasSilent(timeline, worst))
    return {
      ...common,
      kind: 'cpu-starvation',
      title: `${member} paused or short of CPU`,
      summary: `${fact} It logged no slow sync, and no slow request while it was late.`,
      rivals: [
        'a disk or a log pipe that hangs',
        "Compare the host's CPU pressure with its disk latency at that time.",
      ],
      nextStep: `Check ${member} for CPU limits and throttling, swapping and virtual machine pauses.`,
    }
  return {
    ...common,
    title: `Slow disk on ${member}`,
    suspectedTitle: `Late heartbeats from ${member}: possibly a slow disk or a lack of CPU`,
    summary: `${fact} A leader waits for its disk before each heartbeat.`,
    rivals: ['a lack of CPU', 'The write latency in `iostat -x 1` is high only if the disk is slow.'],
    nextStep: `Look for other heavy users of the disk of ${member}, and for exhausted IOPS limits.`,
  }
}

/** A process that only waits for its disk goes on logging the requests that time out. */
function wasSilent({ logLines }: Timeline, late: TimelineLogLine): boolean {
  const inner = widened(spanOfLine(late), -longMs / 2)
  return !logLines.some(({ member, atMs }) => member === late.member && contains(inner, atMs))
}
