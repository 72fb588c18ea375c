import type { TimeSpan } from '../../core/time/timeSpan'
import { memberIdOr, moveLeaderCommand } from '../../format/clusterCommands'
import { formatMetric } from '../../format/units'
import { type Detector, metricClue } from '../finding'
import { episodesOf, severityOfLoad, sustainedMs } from '../timeline/episodes'
import { votersAt } from '../timeline/outages'
import { below } from '../timeline/quietLimits'
import type { Timeline } from '../timeline/timeline'

/** Returns the round trip to the farthest member that a leader needs for a quorum. */
function quorumTripS(timeline: Timeline, leader: string, span: TimeSpan): number {
  const peers = votersAt(timeline, span.fromMs).filter((name) => name !== leader)
  const trips = peers.map((peer) => timeline.mean('roundTrip', leader, span, peer)).filter((trip) => trip >= 0)
  return trips.sort((a, b) => a - b)[Math.ceil(peers.length / 2) - 1] ?? Number.NaN
}

const slowerReadS = 0.05
const seconds = (value: number) => formatMetric(value, 'seconds')

export const leaderPlacement: Detector = {
  kind: 'leader-placement',
  rivals: [
    'a network that became slow at the same time',
    'Move the leadership back, and check whether clients recover.',
  ],
  slowsClients: 'often',
  electionCause: null,
  explains: [],
  quietWhen: { readLatency: below(slowerReadS) },
  isClusterWide: true,
  effectOf: ['cpu-starvation', 'slow-disk'],
  detect: (timeline) =>
    timeline.leaderChanges.flatMap(({ atMs, fromName: old, toName: leader }) => {
      if (old === null) return []
      const usualS = timeline.usual('readLatency', old, atMs)
      const isSlower = (step: number) =>
        timeline.timeOf(step) >= atMs &&
        timeline.at('readLatency', leader, step) >= Math.max(slowerReadS, 2 * usualS) &&
        timeline.leaderAt(timeline.timeOf(step)) === leader
      const [episode] = episodesOf(timeline, leader, isSlower)
      if (episode === undefined || episode.fromMs > atMs + sustainedMs) return []
      const [nearS, farS] = [quorumTripS(timeline, old, episode), quorumTripS(timeline, leader, episode)]
      if (!(farS >= Math.max(0.02, 2 * nearS))) return []
      const readS = timeline.mean('readLatency', leader, episode)
      const distance = `A round trip to a majority takes ${seconds(farS)} from ${leader}, and ${seconds(nearS)} from ${old}.`
      return {
        ...episode,
        fromMs: atMs,
        opens: severityOfLoad(episode, readS >= 0.1),
        title: `The new leader ${leader} is far from the majority`,
        summary: `Clients became slow when ${leader} became the leader. ${distance}`,
        nextStep: `Move the leadership back to ${old} with \`${moveLeaderCommand(memberIdOr(timeline.historyOf(old)?.memberId))}\`.`,
        clues: [
          metricClue(0.5, 'readLatency', `Reads through the leader rose from ${seconds(usualS)} to ${seconds(readS)}.`),
          metricClue(0.4, 'roundTrip', distance),
        ],
      }
    }),
}
