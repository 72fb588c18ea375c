import { listText } from '../../core/text/listText'
import { etcdctlAtMember } from '../../format/clusterCommands'
import { quorumSize } from '../../members/quorum'
import { type Finder, stateClue } from '../finding'
import { membershipOf } from '../timeline/clusterChanges'
import { episodesOf } from '../timeline/episodes'
import { votersAt } from '../timeline/outages'
import { stepMs } from '../timeline/sampleGrid'
import { unstartedOf } from '../timeline/unstarted'

/** An operator who replaces a member has normally added the new one within this time. */
export const replacedWithinMs = 5 * 60_000

/** Finds a removal that leaves no spare voter. No member is down afterwards, so no other cause or rule reports it. */
export const lostTolerance: Finder = {
  kind: 'membership-change',
  quietWhen: {},
  isChronic: true,
  // It is found minutes after the removal, when the outage before it has had its own messages.
  isSeparate: true,
  detect: (timeline) =>
    membershipOf(timeline).flatMap(({ member, atMs, to }) => {
      const toleratedAt = (ms: number) => votersAt(timeline, ms).length - quorumSize(votersAt(timeline, ms).length)
      if (to !== null || toleratedAt(atMs - 2 * stepMs) < 1) return []
      const isExposed = (step: number) => {
        const ms = timeline.timeOf(step)
        const hasLearner = timeline.members.some((name) => timeline.stateAt(name, ms) === 'learner')
        return ms > atMs && toleratedAt(ms) === 0 && !hasLearner
      }
      const [episode] = episodesOf(timeline, member, isExposed)
      if (episode === undefined || episode.fromMs > atMs + 60_000 || episode.activeMs < replacedWithinMs) return []
      const voters = listText(votersAt(timeline, episode.fromMs))
      const added = [...unstartedOf(timeline, 'voter'), ...unstartedOf(timeline, 'learner')].find(
        ({ toMs }) => toMs >= episode.toMs - timeline.scrapeMs,
      )
      return {
        ...episode,
        opens: 'warning' as const,
        title: `No failure is tolerated since ${member} was removed`,
        summary: `${member} was removed and has not been replaced. Only ${voters} vote, so one more failure stops all writes.`,
        rivals: null,
        nextStep: `Add a member with \`${etcdctlAtMember} member add NAME --learner --peer-urls=PEER_URL\`, and promote it. Do not restart a member until then.`,
        // etcd refuses another addition until that member has started or is removed.
        ...(added && {
          summary: `${member} was removed, and the added member ${added.id} has not started. Only ${voters} vote, so one more failure stops all writes.`,
          stepKind: 'start',
          nextStep: `Start the added member ${added.id}, and promote it if it is a learner. Do not add or restart another member until then.`,
        }),
        clues: [stateClue(0.9, `${member} left the member list.`)],
      }
    }),
}
