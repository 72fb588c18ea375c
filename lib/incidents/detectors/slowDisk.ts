import { slowScrapeSeconds } from '../../contract'
import { listText } from '../../core/text/listText'
import { lengthOf, overlaps, widened } from '../../core/time/timeSpan'
import { moveLeaderCommand } from '../../format/clusterCommands'
import { formatDuration } from '../../format/units'
import { appliedLag } from '../explainedInputs'
import { compareWithBaseline, type Detector, type Finder, logClue, metricClue, type Suspicion } from '../finding'
import { type Episode, episodesWhere, severityOfLoad, surgeOf, sustainedMs } from '../timeline/episodes'
import { linesIn } from '../timeline/logLines'
import { always, fasterThan, neverPauses } from '../timeline/quietLimits'
import { raftTrafficBytes, stepMs } from '../timeline/sampleGrid'
import { highest, type Timeline } from '../timeline/timeline'

const slowFsyncS = 0.025
const slowCommitS = 0.25
/** One heartbeat interval. A leader syncs its WAL before it can send the next heartbeat. */
const harmfulFsyncS = 0.1
/** Disk utilization from `saturatedShare` up is evidence for a slow disk. Below `idleShare`, it is evidence against. */
const saturatedShare = 0.7
const idleShare = 0.1
/** A disk does not delay etcd's probes of its peers. */
const slowTripS = 1

export const slowDisk: Detector = {
  kind: 'slow-disk',
  rivals: ['a paused process or larger writes', 'The write latency in `iostat -x 1` is high only if the disk is slow.'],
  slowsClients: 'often',
  electionCause: 'wal-fsync',
  explains: [{ inputs: /^etcd_disk_/, isPerMember: true }, appliedLag],
  quietWhen: {
    fsync: fasterThan(slowFsyncS),
    commit: fasterThan(slowCommitS),
    fsyncRate: neverPauses,
    proposals: neverPauses,
    slowFsyncShare: always,
    fsyncTime: always,
    claimsLeadership: always,
    hostDiskBusy: always,
  },
  effectOf: ['cpu-starvation', 'defragmentation'],
  detect: (timeline) =>
    troublesOf(timeline).flatMap(({ hungMs, ...one }) => (hungMs > 0 ? [] : suspicionOf(timeline, one))),
}

/** A paused process serves no metrics, so a lack of CPU does not explain this finding. */
export const hungDisk: Finder = {
  kind: 'slow-disk',
  quietWhen: {},
  effectOf: ['defragmentation'],
  detect: (timeline) =>
    troublesOf(timeline).flatMap(({ hungMs, ...one }) => (hungMs > 0 ? hangOf(timeline, one, hungMs) : [])),
}

function troublesOf(timeline: Timeline) {
  const isFsyncSlow = surgeOf(timeline, 'fsync', { floor: slowFsyncS, times: 5, always: harmfulFsyncS })
  const isCommitSlow = surgeOf(timeline, 'commit', { floor: slowCommitS, times: 10 })
  return episodesWhere(
    timeline,
    (member, step, sinceMs) =>
      isFsyncSlow(member, step, sinceMs) || isCommitSlow(member, step, sinceMs) || isHung(timeline, member, step),
  ).map((episode) => ({ ...episode, hungMs: hungMsOf(timeline, episode) }))
}

/** Detects a hung fsync, which the histogram counts only when it ends. It blocks the loop that sends Raft messages. */
function isHung(timeline: Timeline, member: string, step: number): boolean {
  if (timeline.at('fsyncRate', member, step) !== 0 || timeline.at('proposals', member, step) !== 0) return false
  if (timeline.isRestarting(member, step)) return false
  const peers = timeline.othersThan(member)
  const sendsNothingTo = (peer: string) =>
    timeline.at('peerBytesOut', member, step, peer) < raftTrafficBytes &&
    !(timeline.at('sendFailures', member, step, peer) > 0)
  // A late scrape leaves a step without gauges.
  const latest = (signal: 'claimsLeadership' | 'pendingProposals', one: string) =>
    timeline.within(signal, one, { fromMs: timeline.timeOf(step - 2), toMs: timeline.timeOf(step + 1) }).at(-1) ?? 0
  // A leader owes its peers heartbeats. They can be rare, so it must also have been replaced, or have writes waiting.
  const claims = (one: string) => latest('claimsLeadership', one) === 1
  if (claims(member))
    return peers.every(sendsNothingTo) && (peers.some(claims) || latest('pendingProposals', member) > 0)
  // A follower owes the leader replies.
  return peers.some(
    (peer) =>
      timeline.stateAt(peer, timeline.timeOf(step)) === 'leader' &&
      timeline.at('fsyncRate', peer, step) > 0 &&
      timeline.at('peerBytes', member, step, peer) >= raftTrafficBytes &&
      sendsNothingTo(peer),
  )
}

/** Returns for how long the disk hung in an episode, or 0 if its fsyncs were only slow. */
function hungMsOf(timeline: Timeline, episode: Episode): number {
  const hangs = episodesWhere(timeline, (member, step) => isHung(timeline, member, step), stepMs)
  const longestMs = highest(hangs.filter((one) => overlaps(one, episode)).map(lengthOf))
  return 2 * longestMs >= lengthOf(episode) ? longestMs : 0
}

/** Describes a disk that hangs. Other things block the same loop, so it is proven only by the fsync that finally ends. */
function hangOf(timeline: Timeline, episode: Episode, hungMs: number): Suspicion {
  const names = listText(episode.members)
  const isMeasured = episode.members.every((member) => 2_000 * timeline.total('fsyncTime', member, episode) >= hungMs)
  const stall = `${names} completed no WAL fsync and sent no Raft messages for ${formatDuration(hungMs)}, but kept serving metrics.`
  return {
    ...episode,
    opens: episode.activeMs >= sustainedMs ? 'warning' : null,
    title: `The disk of ${names} hung`,
    suspectedTitle: isMeasured ? undefined : `The disk of ${names} possibly hangs`,
    summary: isMeasured ? `The disk of ${names} hung. ${stall}` : `The disk of ${names} may hang. ${stall}`,
    rivals: isMeasured
      ? null
      : [
          'a log pipe that nothing reads',
          'A disk that hangs has requests in `iostat -x 1`, but completes none. If the log pipe is full, `grep pipe_write /proc/PID/task/*/wchan` finds a thread of etcd.',
        ],
    stepKind: 'hung',
    nextStep: `Keep clients away from ${names}. Check the volume and its storage backend, and look for I/O errors with \`journalctl -k\`.`,
    clues: [
      metricClue(0.75, 'fsyncRate', stall),
      isMeasured && metricClue(0.15, 'fsyncTime', 'The fsync that finally ended accounts for that time.'),
      logClue(0.04, linesIn(timeline, { ...episode, ...widened(episode, stepMs) }, 'slow-fsync')[0]),
    ],
  }
}

function suspicionOf(timeline: Timeline, episode: Episode): Suspicion {
  const names = listText(episode.members)
  const fsync = compareWithBaseline(timeline, 'fsync', episode)
  const commit = compareWithBaseline(timeline, 'commit', episode)
  const share = compareWithBaseline(timeline, 'slowFsyncShare', episode)
  const status = compareWithBaseline(timeline, 'statusLatency', episode)
  const written = compareWithBaseline(timeline, 'bytesIn', { ...episode, members: timeline.members })
  const disk = compareWithBaseline(timeline, 'hostDiskBusy', episode)
  const scrape = compareWithBaseline(timeline, 'scrapeDuration', episode)
  const trip = compareWithBaseline(timeline, 'roundTrip', episode)
  const unrelated =
    scrape.during >= slowScrapeSeconds / 2 ? scrape : trip.during >= slowTripS && !(status.during < 0.05) && trip
  const isHarmful = fsync.during >= harmfulFsyncS
  const isOnlyHere = fsync.during >= 4 * fsync.others
  const isCommitOnly = !(fsync.during >= slowFsyncS)
  const leads = episode.members.some((member) =>
    timeline.historyOf(member)?.states.some((one) => one.state === 'leader' && overlaps(one, episode)),
  )
  const fact = isCommitOnly ? `a backend commit takes ${commit.text}` : `fsync takes ${fsync.text}`
  return {
    ...episode,
    opens:
      isHarmful && episode.activeMs >= sustainedMs
        ? 'warning'
        : severityOfLoad(episode, fsync.during >= harmfulFsyncS / 2),
    title: `Slow disk on ${names}`,
    summary: `The disk of ${names} is slow: ${fact}.`,
    nextStep:
      episode.members.length === timeline.members.length
        ? 'Check the storage that the members share for exhausted IOPS limits and for other heavy users, such as backups.'
        : ([
            `Run \`iostat -x 1\` on ${names}, and look for other heavy users of the disk and for exhausted IOPS limits.`,
            leads ? `Keep leadership on another member with \`${moveLeaderCommand()}\`.` : '',
          ] as const),
    clues: [
      !isCommitOnly && fsync.clue(isHarmful ? 0.6 : 0.45),
      commit.during >= 0.025 && !(commit.during < 4 * commit.before) && commit.clue(isCommitOnly ? 0.35 : 0.05),
      isOnlyHere && metricClue(0.1, 'fsync', 'The other members write the same data without delay.'),
      share.during >= 0.7 && share.clue(0.15),
      share.during < 0.3 && !isCommitOnly && share.clue(-0.1, 'Only a few calls were slow.'),
      status.during < 0.05 && status.clue(0.05, 'The process is running normally.'),
      disk.during >= saturatedShare && disk.clue(0.1, 'The disk is saturated.'),
      disk.during < idleShare && disk.clue(-0.1, 'No disk of the host was busy.'),
      logClue(
        0.1,
        linesIn(timeline, widened(episode, stepMs), 'slow-fsync').find(({ member }) =>
          episode.members.includes(member),
        ),
      ),
      unrelated &&
        !(disk.during >= saturatedShare) &&
        unrelated.clue(-0.3, 'Requests that need no disk are slow too, as on a host that is short of CPU.'),
      !isOnlyHere &&
        written.during >= Math.max(300_000, 5 * written.before) &&
        written.clue(-0.35, 'Each fsync has more data to write.'),
    ],
  }
}
