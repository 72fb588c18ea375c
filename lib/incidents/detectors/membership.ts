import { overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { etcdctlAtMember } from '../../format/clusterCommands'
import { memberFailure } from '../explainedInputs'
import { type Detector, logClue, metricClue, type Suspicion, stateClue } from '../finding'
import { membershipOf } from '../timeline/clusterChanges'
import { episodesOf, sustainedMs } from '../timeline/episodes'
import { foreignOwnersOf } from '../timeline/foreignOwners'
import { linesIn } from '../timeline/logLines'
import { stepMs } from '../timeline/sampleGrid'
import type { Timeline } from '../timeline/timeline'
import { failedJoinsOf, unstartedOf } from '../timeline/unstarted'
import { describeFailedStart } from './failedStart'
import { quorumLossesOf } from './quorumLost'

/** An operator normally starts a new member within this time. */
const startWithinMs = 2 * 60_000

export const membershipChange: Detector = {
  kind: 'membership-change',
  rivals: ['a member that failed before it was removed', 'The last lines of its log show which came first.'],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure],
  quietWhen: {},
  detect: (timeline) => [...unstartedVoters(timeline), ...removals(timeline)],
}

function unstartedVoters(timeline: Timeline): Suspicion[] {
  return unstartedOf(timeline, 'voter').map(({ id, ...episode }) => {
    // A voter that only the logs show has states, so the lost quorum is reported with its name.
    const isLost = timeline.nameOf(id) === undefined && quorumLossesOf(timeline).some((loss) => overlaps(loss, episode))
    // Without a quorum of its own, such a member never reports its cluster ID to a client.
    const mismatch = linesIn(timeline, { ...episode, members: timeline.members }, 'cluster-mismatch').find(
      ({ fields }) => fields.peer === id,
    )
    if (mismatch !== undefined && !isLost) {
      return {
        ...episode,
        kind: 'cluster-mismatch',
        opens: episode.activeMs >= sustainedMs ? 'warning' : null,
        title: 'An added member has another cluster ID',
        summary: `Member ${id} cannot join, because the process at its peer URL belongs to another cluster.`,
        nextStep:
          'Check its peer URL. If the URL is right, move its data directory aside, and start the member with an empty one and `--initial-cluster-state=existing`.',
        clues: [logClue(0.96, mismatch)],
      }
    }
    const added = `Member ${id} was added as a voter but has not joined. It counts towards the quorum like a failed member.`
    const listed = `The member list has the voter ${id}, which has never joined.`
    const failure = describeFailedStart(timeline, failedJoinsOf(timeline, episode))
    if (failure !== undefined && !isLost) {
      const { line, summary, ...texts } = failure
      return {
        ...episode,
        ...texts,
        kind: 'failed-start',
        members: [line.member],
        opens: episode.activeMs >= sustainedMs ? 'warning' : null,
        summary: `${summary} ${added}`,
        clues: [stateClue(0.35, listed), logClue(0.6, line)],
      }
    }
    const refusal = refusedStartIn(timeline, episode)
    const start = refusal
      ? `${refusal.member} starts with the data of a removed member. If it is the added member, move its data directory aside, and start it with an empty one and \`--initial-cluster-state=existing\`. Start any member that is down.`
      : 'Start it with the peer URL under which it was added, and start any member that is down.'
    return {
      ...episode,
      opens: episode.activeMs >= startWithinMs ? 'warning' : episode.activeMs >= sustainedMs ? 'info' : null,
      title: isLost ? 'Quorum lost: an added member has not started' : 'An added member has not started',
      rivals: null,
      summary: failure ? `${added} ${failure.summary}` : added,
      stepKind: refusal && 'old data',
      nextStep: [
        start,
        isLost
          ? 'If that is not possible, run `etcdscope recover`.'
          : `While the cluster has a quorum, \`${etcdctlAtMember} member remove ${id}\` undoes the change, and \`${etcdctlAtMember} member update ${id} --peer-urls=PEER_URL\` corrects a wrong peer URL.`,
      ],
      clues: [stateClue(0.5, listed), isLost && stateClue(0.49, 'The cluster had no quorum.'), logClue(0, refusal)],
    }
  })
}

/** Returns the line with which a process said, after its latest start in a period, that its member was removed. */
function refusedStartIn(timeline: Timeline, { fromMs, toMs }: TimeSpan) {
  const line = linesIn(timeline, { fromMs, toMs }, 'member-removed').at(-1)
  if (line === undefined) return undefined
  const starts = linesIn(timeline, { fromMs, toMs, members: [line.member] }, 'starting')
  // A process that has only just started has not had the time to log it again.
  const isOutdated = starts.some(({ atMs }) => atMs > line.atMs && atMs < toMs - stepMs)
  return starts.some(({ atMs }) => atMs <= line.atMs) && !isOutdated ? line : undefined
}

/** A removal is routine, so it opens no incident. It explains the exit of the member and the election that follows. */
function removals(timeline: Timeline): Suspicion[] {
  return (
    membershipOf(timeline)
      .filter(({ to }) => to === null)
      // Removing a member that has long been down is the repair.
      .filter(({ member, atMs }) => timeline.stateAt(member, atMs - 2 * sustainedMs) !== 'down')
      .map(({ member, atMs }) => {
        const where = { ...widened({ fromMs: atMs, toMs: atMs }, sustainedMs, 0), members: [member] }
        const around = { fromMs: where.fromMs, toMs: atMs + sustainedMs }
        const line =
          linesIn(timeline, { ...around, members: [member] }, 'member-removed')[0] ??
          linesIn(timeline, around, 'peer-removed').find(
            ({ fields }) => fields.peer === timeline.historyOf(member)?.memberId,
          )
        // etcd refuses another addition while an added member has not started.
        const isReplaced = membershipOf(timeline).some((one) => one.from === null && one.atMs >= atMs)
        return {
          ...where,
          opens: null,
          title: `${member} was removed from the cluster`,
          summary: `${member} was removed from the member list. A removed member exits without transferring leadership.`,
          nextStep: `Take ${member} out of the clients' endpoints.${isReplaced ? '' : ' To bring it back, add it again with an empty data directory.'}`,
          clues: [stateClue(0.65, `${member} left the member list.`), logClue(0.25, line)],
        }
      })
  )
}

export const clusterMismatch: Detector = {
  kind: 'cluster-mismatch',
  rivals: null,
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure, { inputs: /^cluster-id-mismatch$/ }],
  quietWhen: {},
  isChronic: true,
  isClusterWide: true,
  // Restored members have a new cluster ID, and count as foreign until the new epoch starts.
  effectOf: ['restore'],
  detect: (timeline) =>
    timeline.namesOf('foreignEndpoint', 'peer').flatMap((endpoint) =>
      episodesOf(timeline, '', (step) => timeline.at('foreignEndpoint', '', step, endpoint) > 0).map((episode) => {
        const members = foreignOwnersOf(timeline, endpoint, episode)
        const [owner] = members
        return {
          ...episode,
          members,
          opens: episode.activeMs >= sustainedMs ? 'critical' : null,
          title: `${owner === undefined ? 'An endpoint' : `The endpoint of ${owner}`} belongs to another cluster`,
          summary: `${endpoint} responds with another cluster ID. Its clients read and write different data.`,
          nextStep: [
            'Keep clients away from this endpoint. Check that its address is right, and that the member uses its own data directory.',
            'Only if it was restored alone or started as a new cluster, save a snapshot of it, and run `etcdscope recover` for the steps to replace it.',
          ],
          clues: [metricClue(0.97, 'foreignEndpoint', `${endpoint} reported another cluster ID.`)],
        }
      }),
    ),
}
