import { listText } from '../../core/text/listText'
import { lengthOf, widened } from '../../core/time/timeSpan'
import { etcdctlAtMember } from '../../format/clusterCommands'
import { formatDuration, plural } from '../../format/units'
import { type Finder, logClue, type Suspicion } from '../finding'
import { episodesOfLines, sustainedMs } from '../timeline/episodes'
import type { TimelineLogLine } from '../timeline/logLines'
import { highest, type Timeline } from '../timeline/timeline'
import { isHeavyRead } from './expensiveReads'

/** Finds causes in the log for periods in which the detectors that need metrics have none. */

/** The others' metrics do not help if the member that logs its trouble is too slow to be scraped. */
const isUnmeasured = (timeline: Timeline, { member, atMs }: TimelineLogLine) =>
  !timeline.hasMetrics(
    { fromMs: atMs, toMs: atMs },
    timeline.historyOf(member) ? [member] : undefined,
    2 * timeline.scrapeMs + 20_000,
  )

export function unmeasuredEpisodes(
  timeline: Timeline,
  matches: (line: TimelineLogLine) => boolean,
  gapMs: number,
  lacksMetrics = isUnmeasured,
) {
  return episodesOfLines(
    timeline.logLines.filter((line) => matches(line) && lacksMetrics(timeline, line)),
    gapMs,
  )
}

export const slowestOf = (lines: readonly TimelineLogLine[]) =>
  formatDuration(highest(lines.map(({ fields }) => fields.tookMs ?? 0)))

const logged = (
  detector: Omit<Finder, 'detect' | 'quietWhen'>,
  matches: (line: TimelineLogLine) => boolean,
  describe: (
    names: string,
    lines: TimelineLogLine[],
  ) => Pick<Suspicion, 'title' | 'summary' | 'nextStep'> & Partial<Suspicion>,
  lacksMetrics = isUnmeasured,
  gapMs = 30_000,
): Finder => ({
  ...detector,
  quietWhen: {},
  detect: (timeline) =>
    unmeasuredEpisodes(timeline, matches, gapMs, lacksMetrics).map(({ lines, ...episode }) => ({
      ...episode,
      opens: lengthOf(episode) >= sustainedMs ? 'warning' : null,
      clues: [logClue(0.7, lines[0])],
      ...describe(listText(episode.members), lines),
    })),
})

/** etcd 3.6 does not log the alarm itself, but the write that raised it and those that were then rejected. */
const showsFullDatabase = ({ kind, fields }: TimelineLogLine) =>
  kind === 'quota-exceeded' ||
  (kind === 'alarm' && fields.alarm === 'NOSPACE') ||
  (kind === 'apply-failed' && fields.error === 'etcdserver: no space')

/** The leader's checks raise the alarm with each of these. The check at a member's start only stops that member. */
const raisesCorruptAlarm =
  /^(failed compaction hash check|detected compaction hash mismatch|found hash mismatch|(compact )?revision from follower|same compact revision then)/i

/** Likewise, it logs the check that raised the CORRUPT alarm, and the requests that were then rejected. */
const showsCorruption = ({ kind, message, fields }: TimelineLogLine) =>
  (kind === 'corruption' && raisesCorruptAlarm.test(message)) ||
  (kind === 'alarm' && fields.alarm === 'CORRUPT') ||
  (kind === 'apply-failed' && fields.error === 'etcdserver: corrupt cluster')

/** The leader repeats its check every minute, and without clients nothing else is logged in between. */
const corruptionGapMs = 90_000

const scrapesNear = (timeline: Timeline, { atMs }: TimelineLogLine) =>
  widened({ fromMs: atMs, toMs: atMs }, 2 * timeline.scrapeMs + 20_000)

/** No other metric shows this alarm, and etcd exports its state only from 3.6 on. */
const isCorruptionUnmeasured = (timeline: Timeline, line: TimelineLogLine) =>
  timeline.members.every((member) => Number.isNaN(timeline.peak('corruptAlarm', member, scrapesNear(timeline, line))))

/** Without the alarm's state, metrics miss a database that one more write would take over its quota. */
function isFullnessUnmeasured(timeline: Timeline, line: TimelineLogLine): boolean {
  const near = scrapesNear(timeline, line)
  return timeline.members.every(
    (member) =>
      Number.isNaN(timeline.peak('noSpaceAlarm', member, near)) &&
      !(timeline.peak('dbSize', member, near) >= timeline.peak('quota', member, near)),
  )
}

const alarm = { opens: 'critical', members: [] } as const

export const withoutMetrics: readonly Finder[] = [
  logged(
    { kind: 'slow-disk', effectOf: ['defragmentation'] },
    ({ kind }) => kind === 'slow-fsync',
    (names, lines) => ({
      // A sync is logged when it ends, so a disk that hangs has only one line.
      fromMs: Math.min(...lines.map(({ atMs, fields }) => atMs - (fields.tookMs ?? 0))),
      opens: lines.length > 2 || lines.some(({ fields }) => (fields.tookMs ?? 0) >= sustainedMs) ? 'warning' : 'info',
      title: `Slow disk on ${names}`,
      summary: `${names} logged ${plural(lines.length, 'slow WAL sync')} of up to ${slowestOf(lines)}.`,
      nextStep: 'Look for other heavy users of the disk and for exhausted IOPS limits.',
    }),
  ),
  logged(
    { kind: 'expensive-reads' },
    (line) => line.kind === 'slow-apply' && isHeavyRead(line),
    (names, lines) => ({
      title: `Expensive reads through ${names}`,
      summary: `${names} logged ${plural(lines.length, 'large read')} of up to ${slowestOf(lines)}.`,
      rivals: ['usual reads that something else delayed', 'Compare the response traffic with an earlier period.'],
      nextStep: 'Find the client among the expensive requests, and make it read in pages.',
    }),
  ),
  logged(
    { kind: 'quota-exceeded' },
    showsFullDatabase,
    () => ({
      ...alarm,
      title: 'Database quota exceeded',
      pausesMember: true,
      summary: 'etcd raised the NOSPACE alarm, which rejects writes. The log does not show when it ended.',
      nextStep: `Check that all members have the same \`--quota-backend-bytes\`. Then save a backup, compact the history, run \`${etcdctlAtMember} defrag\` on one member at a time, and run \`${etcdctlAtMember} alarm disarm\`.`,
    }),
    isFullnessUnmeasured,
  ),
  logged(
    { kind: 'corruption' },
    showsCorruption,
    () => ({
      ...alarm,
      title: 'Data corruption',
      summary: 'etcd raised the CORRUPT alarm, which rejects requests. How long it lasted is unknown.',
      nextStep:
        'Find the member that differs with `etcdctl endpoint hashkv --cluster`. Then run `etcdscope recover` for the steps to replace it.',
    }),
    isCorruptionUnmeasured,
    corruptionGapMs,
  ),
]
