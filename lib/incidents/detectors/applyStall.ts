import { lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { appliedLag, memberFailure } from '../explainedInputs'
import { compareWithBaseline, type Detector, logClue, metricClue } from '../finding'
import { episodesOf, sustainedMs } from '../timeline/episodes'
import { always } from '../timeline/quietLimits'
import { raftTrafficBytes, stepMs } from '../timeline/sampleGrid'
import { networkErrorOf } from './memberIsolated'

/** Heartbeats are small, so they can arrive while entries do not. Only a commit rules out the network. */
const withoutCommits = (member: string) => ({
  rivals: [
    'a peer network that drops large packets, or a disk that hangs',
    'Send large pings that may not be fragmented.',
  ] as const,
  nextStep: `Keep clients away from ${member}. Check the MTU and packet loss between ${member} and the leader. Then check whether its disk responds and its log still grows.`,
})

/** Finds a member that runs and receives entries, but applies none of them. */
export const applyStall: Detector = {
  kind: 'apply-stall',
  rivals: ['a disk that hangs or a snapshot that is being loaded', 'Its goroutine dump shows what it waits for.'],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure, appliedLag],
  // An idle cluster applies nothing either. The reads that wait for a stalled member are what ends the calm.
  quietWhen: { applied: always },
  effectOf: [
    'defragmentation',
    'slow-disk',
    'snapshot-transfer',
    'corruption',
    'disk-full',
    'link-cut',
    'member-isolated',
  ],
  detect: (timeline) =>
    timeline.members.flatMap((member) => {
      const isStalled = (step: number) =>
        timeline.at('applied', member, step) === 0 &&
        !timeline.isRestarting(member, step) &&
        (timeline.at('proposals', member, step) > 0 ||
          (timeline.at('peerBytes', member, step) >= raftTrafficBytes &&
            timeline.othersThan(member).every((other) => timeline.at('applied', other, step) !== 0) &&
            timeline.othersThan(member).some((other) => timeline.at('applied', other, step) > 0)))
      // One long scrape interval can end just after a commit. It shows a stall only if entries waited at its start.
      const hadBacklog = ({ fromMs }: TimeSpan) => {
        const before = { fromMs: fromMs - 2 * stepMs, toMs: fromMs - stepMs }
        return timeline.total('proposals', member, before) > timeline.total('applied', member, before)
      }
      return episodesOf(timeline, member, isStalled)
        .filter((one) => one.activeMs >= sustainedMs || (timeline.scrapeMs >= sustainedMs && hadBacklog(one)))
        .filter((one) => lengthOf(one) >= sustainedMs && !(timeline.total('applied', member, one) > 0))
        .map((episode) => {
          const committed = Math.round(timeline.total('proposals', member, episode))
          return {
            ...episode,
            opens: 'warning' as const,
            title: `${member} is running but applies nothing`,
            summary: `${member} applied no entries for ${formatDuration(lengthOf(episode))}, although it kept receiving Raft messages. Its writes and linearizable reads time out, and its watches are stale.`,
            nextStep: [
              `Keep clients away from ${member}. Check whether its log still grows, because etcd blocks if nothing reads its log pipe, and whether its disk responds.`,
              `Otherwise send it SIGQUIT, which prints what it waits for, and start it again.`,
            ],
            ...(committed === 0 && withoutCommits(member)),
            clues: [
              committed === 0 && logClue(-0.4, networkErrorOf(timeline, episode, [member])),
              compareWithBaseline(timeline, 'applied', episode).clue(0.8),
              committed > 0 &&
                metricClue(0.12, 'proposals', `${member} committed ${committed} entries, so its network and WAL work.`),
            ],
          }
        })
    }),
}
