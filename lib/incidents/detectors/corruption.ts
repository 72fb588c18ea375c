import { quorumSize } from '../../contract'
import { listText } from '../../core/text/listText'
import { type TimeSpan, widened } from '../../core/time/timeSpan'
import { type Detector, logClue, metricClue, quoteOf, type Suspicion } from '../finding'
import { peerMismatchOf } from '../timeline/dataFaults'
import { episodesOf, episodesWhere, joined } from '../timeline/episodes'
import { linesIn } from '../timeline/logLines'
import { outagesOf } from '../timeline/outages'
import type { Timeline } from '../timeline/timeline'
import { unusableData } from './unusableData'

export const corruption: Detector = {
  kind: 'corruption',
  rivals: null,
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [{ inputs: /^(alarm CORRUPT|hash-divergence)$/ }],
  quietWhen: {},
  isChronic: true,
  detect: (timeline) => [...divergences(timeline), ...refusedStarts(timeline), ...unusableData(timeline, ['damaged'])],
}

/** When a verdict becomes a tie or the reverse, one series ends and another begins. */
const handoverMs = 10_000

const compareFirst =
  'Do not stop or replace a member yet. Run `etcdscope recover`, whose steps save the data of every member and show the differences.'

/** Whether a majority of the voters outvoted the member. Earlier releases also stored a 0 for both sides of a tie. */
function wasOutvoted(timeline: Timeline, member: string, { fromMs, toMs }: TimeSpan, { byHash = false } = {}): boolean {
  for (let step = timeline.stepAt(fromMs); timeline.timeOf(step) < toMs; step++) {
    if (timeline.at('hashAgrees', member, step) !== 0 || timeline.at('hashAgrees', '', step) === 0) continue
    if (byHash && timeline.at('onlyRevisionDiffers', member, step) > 0) continue
    const voters = timeline.members.filter(
      (one) =>
        timeline.at('voting', one, step) !== 0 &&
        (timeline.stateAt(one, timeline.timeOf(step)) ?? 'learner') !== 'learner',
    )
    if (voters.filter((one) => timeline.at('hashAgrees', one, step) === 1).length >= quorumSize(voters.length))
      return true
  }
  return false
}

function divergences(timeline: Timeline): Suspicion[] {
  const differs = (member: string, step: number) => timeline.at('hashAgrees', member, step) === 0
  const isAffected = (member: string, step: number) =>
    timeline.at('corruptAlarm', member, step) > 0 || differs(member, step)
  const clusterWide = episodesOf(timeline, '', (step) => isAffected('', step))
  return joined([...episodesWhere(timeline, isAffected), ...clusterWide], handoverMs).map((episode) => {
    // An alarm blames nobody. It names a member that differs from the leader, even if the leader has the wrong data.
    const members = timeline.members.filter((member) => wasOutvoted(timeline, member, episode))
    // Members with the same revision can still have different data, so only hashes make a majority that proves damage.
    const damaged = members.filter((member) => wasOutvoted(timeline, member, episode, { byHash: true }))
    const names = listText(members)
    const hasAlarm = episode.members.some((member) => timeline.peak('corruptAlarm', member, episode) > 0)
    const wasCompared = episode.members.some((member) => timeline.within('hashAgrees', member, episode).includes(0))
    const effect = hasAlarm
      ? 'etcd rejects requests until the CORRUPT alarm is disarmed.'
      : 'Clients get different results from different members.'
    const difference =
      members.length > 0
        ? `The hash or revision of ${names} differs from that of the majority.`
        : 'The hashes or revisions of the members differ, and no majority decides.'
    return {
      ...episode,
      members,
      opens: hasAlarm ? 'critical' : 'warning',
      damagedMemberIds: timeline.idsAt(damaged, episode.fromMs),
      ...(members.length > 0
        ? {
            title: `Data of ${names} differs`,
            summary: `The members do not have the same data: ${names} differs. ${effect}`,
            nextStep:
              damaged.length === 0
                ? compareFirst
                : `Keep clients away from ${names}. Then run \`etcdscope recover\`, whose steps save the data of every member and check the majority before they replace one.`,
          }
        : {
            title: 'The members have different data',
            summary: `The members do not have the same data, and it is not known whose is right. ${effect}`,
            nextStep: compareFirst,
          }),
      clues: [
        hasAlarm && metricClue(0.97, 'corruptAlarm', 'etcd raised the CORRUPT alarm.'),
        wasCompared && metricClue(0.95, 'hashAgrees', difference),
        logClue(0.02, linesIn(timeline, { ...widened(episode, 10_000) }, 'corruption')[0]),
      ],
    }
  })
}

/** The initial corruption check stops the member that starts, whichever side has the wrong data. */
function refusedStarts(timeline: Timeline): Suspicion[] {
  return outagesOf(timeline).flatMap((outage) => {
    const line = peerMismatchOf(timeline, outage)
    if (line === undefined) return []
    const title = `${outage.member} refuses to start, because its data differs from that of a peer`
    return {
      ...outage,
      opens: 'warning' as const,
      title,
      summary: `${title}. That does not show which of them has the wrong data. ${quoteOf(line)}`,
      nextStep: compareFirst,
      clues: [logClue(0.96, line)],
    }
  })
}
