import { groupBy } from '../../core/groupBy'
import { listText } from '../../core/text/listText'
import { hullOf, lengthOf, widened } from '../../core/time/timeSpan'
import { etcdctlAtMember } from '../../format/clusterCommands'
import { defragmentWarning } from '../../format/defragmentWarning'
import { formatBytes, formatDuration, plural } from '../../format/units'
import { isOwnMismatch } from '../../members/readLine'
import { type Clue, type Finder, logClue, type Suspicion } from '../finding'
import { episodesOfLines, sustainedMs } from '../timeline/episodes'
import {
  heaviest,
  isSlowRequest,
  linesIn,
  remoteHostOf,
  slowestLine,
  spanOfLine,
  type TimelineLogLine,
} from '../timeline/logLines'
import { versionsOf } from '../timeline/memberSettings'
import { highest, type Timeline } from '../timeline/timeline'
import { isHeavyRead } from './expensiveReads'
import { forcedClusterStep } from './forcedCluster'
import { largeValueBytes } from './largeValues'

/** Finds causes in the log for periods in which the detectors that need metrics have none. */

/** The others' metrics do not help if the member that logs its trouble is too slow to be scraped. */
export const isUnmeasured = (timeline: Timeline, { member, atMs }: TimelineLogLine) =>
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

const slowestOf = (lines: readonly TimelineLogLine[]) => formatDuration(longestMs(lines))

const logged = (
  detector: Omit<Finder, 'detect' | 'quietWhen'>,
  matches: (line: TimelineLogLine) => boolean,
  describe: (
    names: string,
    lines: TimelineLogLine[],
    timeline: Timeline,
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
      clues: [logClue(0.7, slowestLine(lines))],
      ...describe(listText(episode.members), lines, timeline),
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

/** A large database takes a few seconds to compact, in batches that delay nothing. */
const slowCompactionMs = 5_000

/** Imported metrics can lack the counters of compactions, which are only meant for debugging. */
const isCompactionUnmeasured = (timeline: Timeline, line: TimelineLogLine) =>
  timeline.members.every((member) => Number.isNaN(timeline.peak('compactedKeys', member, scrapesNear(timeline, line))))

const spanOfLines = (lines: readonly TimelineLogLine[]) => hullOf(lines.map(spanOfLine))

const requestsDuring = (timeline: Timeline, lines: readonly TimelineLogLine[]) =>
  linesIn(timeline, widened(spanOfLines(lines), 0, 1_000), 'slow-apply', 'slow-call').filter(isSlowRequest)

const longestMs = (lines: readonly TimelineLogLine[]) => slowestLine(lines)?.fields.tookMs ?? 0

const loggedClue = (weight: number, text: string): Clue => ({ weight, source: 'log', text })

const isLargeWrite = (line: TimelineLogLine) =>
  isSlowRequest(line) && (line.fields.requestBytes ?? 0) >= largeValueBytes

const minRejections = 30

const alarm = { opens: 'critical', members: [] } as const

export const withoutMetrics: readonly Finder[] = [
  logged(
    { kind: 'slow-disk', effectOf: ['defragmentation'] },
    ({ kind }) => kind === 'slow-fsync',
    (names, lines, timeline) => ({
      // A sync is logged when it ends, so a disk that hangs has only one line.
      ...spanOfLines(lines),
      opens: lines.length > 2 || lines.some(({ fields }) => (fields.tookMs ?? 0) >= sustainedMs) ? 'warning' : 'info',
      title: `Slow disk on ${names}`,
      summary: `${names} logged ${plural(lines.length, 'slow WAL sync')} of up to ${slowestOf(lines)}.`,
      nextStep: 'Look for other heavy users of the disk and for exhausted IOPS limits.',
      clues: [
        logClue(0.7, slowestLine(lines)),
        logClue(0.1, slowestLine(linesIn(timeline, widened(spanOfLines(lines), sustainedMs), 'late-heartbeat'))),
      ],
    }),
  ),
  logged(
    { kind: 'compaction', isClusterWide: true, effectOf: ['slow-disk', 'cpu-starvation', 'defragmentation'] },
    ({ kind, fields }) => kind === 'compaction' && (fields.tookMs ?? 0) >= slowCompactionMs,
    (names, lines, timeline) => {
      const delayed = requestsDuring(timeline, lines)
      return {
        ...spanOfLines(lines),
        opens: 'info',
        title: 'Slow compaction',
        summary: `A compaction took ${lines.length > 1 ? 'up to ' : ''}${slowestOf(lines)} on ${names}.`,
        rivals: ['a slow disk', 'Check whether requests are also slow between the compactions.'],
        nextStep: 'Check the latency of the disks. Compact more often, so that each run has less to remove.',
        clues: [
          loggedClue(0.35, `etcd logged that the compaction took ${slowestOf(lines)}.`),
          (longestMs(delayed) >= 1_000 || delayed.length >= 10) &&
            loggedClue(0.2, `Requests took up to ${slowestOf(delayed)} meanwhile.`),
        ],
      }
    },
    isCompactionUnmeasured,
  ),
  logged(
    { kind: 'large-values', isClusterWide: true, effectOf: ['slow-disk'] },
    isLargeWrite,
    (names, lines, timeline) => {
      const writes = requestsDuring(timeline, lines).filter(({ fields }) => (fields.requestBytes ?? 0) > 0)
      const largest = highest(lines.map(({ fields }) => fields.requestBytes ?? 0))
      const fact = `${names} logged ${plural(lines.length, 'slow write')} of up to ${formatBytes(largest)}.`
      return {
        opens: lengthOf(spanOfLines(lines)) >= sustainedMs ? 'info' : null,
        prefix: heaviest(lines, ({ fields }) => fields.prefix),
        client: heaviest(lines, remoteHostOf),
        title: 'Large values',
        summary: fact,
        rivals: ['usual writes that something else delayed', 'Compare the request traffic with an earlier period.'],
        nextStep: 'Find the client among the expensive requests, and store that data outside etcd.',
        // A few large writes are slow along with all others, whatever the cause.
        clues: [loggedClue(lines.length >= 10 && 2 * lines.length >= writes.length ? 0.5 : 0.2, fact)],
      }
    },
  ),
  logged(
    { kind: 'snapshot-transfer', effectOf: ['slow-disk'] },
    ({ kind }) => /^snapshot-(sending|sent|failed)$/.test(kind),
    (names, lines, timeline) => {
      const id = heaviest(lines, ({ fields }) => fields.peer) ?? ''
      const receiver = timeline.nameOf(id) ?? (id || 'a peer')
      const failures = lines.filter(({ kind }) => kind === 'snapshot-failed')
      const isNew = timeline.seatChanges.some((one) => one.id === id && one.from === null)
      return {
        ...(id !== '' && { members: [receiver] }),
        // Every new member starts from a snapshot.
        opens: failures.length > 2 ? 'warning' : isNew ? null : 'info',
        title: `Snapshot transfer to ${receiver}`,
        summary: `${names} logged a transfer of the database to ${receiver}${failures.length > 0 ? ', which failed' : ''}.`,
        nextStep: `If transfers repeat or fail, check the disk and the bandwidth of ${receiver}.`,
        clues: [logClue(0.6, failures[0] ?? lines[0])],
      }
    },
  ),
  logged(
    { kind: 'expensive-reads' },
    (line) => line.kind === 'slow-apply' && isHeavyRead(line),
    (names, lines, timeline) => ({
      title: `Expensive reads through ${names}`,
      summary: `${names} logged ${plural(lines.length, 'large read')} of up to ${slowestOf(lines)}.`,
      rivals: ['usual reads that something else delayed', 'Compare the response traffic with an earlier period.'],
      nextStep: 'Find the client among the expensive requests, and make it read in pages.',
      clues: [
        logClue(0.7, slowestLine(lines)),
        // A request that waits for a large read takes about as long as that read.
        longestMs(requestsDuring(timeline, lines)) >= Math.max(1_000, 5 * longestMs(lines)) &&
          loggedClue(-0.3, 'Small requests took much longer than the large reads.'),
      ],
    }),
  ),
  logged(
    { kind: 'rejected-requests' },
    ({ kind }) => kind === 'invalid-token' || kind === 'auth-failed',
    (_, lines) => {
      // A client whose token expires is rejected once by any member, and logs in again.
      const often = [...groupBy(lines, ({ member }) => member)].filter(([, own]) => own.length >= minRejections)
      const members = often.map(([member]) => member).sort()
      return {
        members,
        title: `${listText(members) || 'etcd'} rejects credentials`,
        summary: `etcd logged ${plural(lines.length, 'line')} about invalid tokens or passwords.`,
        nextStep: 'Check the credentials of the clients, and that all members have the same `--auth-token` keys.',
        impact: { level: 'degraded', members, summary: 'Requests with invalid credentials failed.' },
        clues: [logClue(members.length > 0 ? 0.6 : 0, lines[0])],
      }
    },
    isUnmeasured,
    15_000,
  ),
  logged(
    { kind: 'cluster-mismatch', isClusterWide: true, effectOf: ['never-formed', 'failed-start', 'restore'] },
    isOwnMismatch,
    (names, lines, timeline) => {
      const peers = [...new Set(lines.flatMap(({ fields: { peer } }) => (peer && timeline.nameOf(peer)) ?? []))]
      const loggers = [...new Set(lines.map(({ member }) => member))]
      // Each side rejects the other, so the smaller one has left the cluster.
      const members = (peers.length > 0 && peers.length < loggers.length ? peers : loggers).sort()
      const during = { ...widened(spanOfLines(lines), 1_000), members }
      const elections =
        linesIn(timeline, during, 'leader-elected').length > 0 ? [] : linesIn(timeline, during, 'election-started')
      const campaigns = [...groupBy(elections, ({ member }) => member)].map(
        ([member, own]) => ` ${member} started ${plural(own.length, 'election')} without finding a leader.`,
      )
      return {
        members,
        // A restore causes a brief mismatch, which must not notify. But an excerpt of a lasting one is as brief.
        opens: lengthOf(spanOfLines(lines)) >= sustainedMs ? 'warning' : 'info',
        title: `${listText(members)} and the other members have different cluster IDs`,
        summary: `The peers of ${names} ignored its requests, because they belong to another cluster.${campaigns.join('')}`,
        nextStep: `Keep clients away from ${listText(members)}, and check its data directory and \`--initial-cluster\`.`,
      }
    },
  ),
  logged(
    { kind: 'membership-change', isClusterWide: true },
    ({ kind, fields }) => kind === 'starting' && fields.details?.['force-new-cluster'] === 'true',
    (names, lines, timeline) => {
      // A recovery drops only members that are down, and those log nothing.
      const exits = linesIn(timeline, widened(spanOfLines(lines), 0, 60_000), 'member-removed')
      const dropped = [...new Set(exits.map(({ member }) => member))].sort()
      return {
        ...spanOfLines([...lines, ...exits]),
        members: [...new Set(lines.map(({ member }) => member)), ...dropped],
        opens: dropped.length > 0 ? 'critical' : 'warning',
        title: `${names} formed a cluster of its own`,
        summary: `${names} restarted with \`--force-new-cluster\`${dropped.length > 0 ? `, and dropped ${listText(dropped)} while running` : ''}.`,
        rivals: ['a deliberate recovery', `Ask who started ${names} with that flag.`],
        nextStep: forcedClusterStep(names, listText(dropped) || 'the other members'),
        clues: [loggedClue(0.4, `${names} logged \`force-new-cluster\` at its start.`), logClue(0.55, exits[0])],
      }
    },
  ),
  logged(
    { kind: 'quota-exceeded' },
    showsFullDatabase,
    (_names, _lines, timeline) => ({
      ...alarm,
      title: 'Database quota exceeded',
      pausesMember: true,
      summary: 'etcd raised the NOSPACE alarm, which rejects writes. The log does not show when it ended.',
      nextStep:
        `Check that all members have the same \`--quota-backend-bytes\`. Then save a backup, compact the history, run \`${etcdctlAtMember} defrag\` on one member at a time, and run \`${etcdctlAtMember} alarm disarm\`. ${defragmentWarning(versionsOf(timeline)) ?? ''}`.trim(),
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
