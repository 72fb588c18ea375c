import { listText } from '../../core/text/listText'
import type { TimeSpan } from '../../core/time/timeSpan'
import { compareWithBaseline, type Detector } from '../finding'
import { episodesWhere, isHarmful, severityOfLoad, surgeOf } from '../timeline/episodes'
import { always, noSurgeAbove } from '../timeline/quietLimits'
import { highest, type Timeline } from '../timeline/timeline'

/** etcd starts to queue writes at this rate on a slow disk. */
const limits = { floor: 150, times: 5 }
const deleteLimits = { floor: 1_000, times: 10 }

/** Returns the members through which most of the client traffic arrived. */
export function entryMembersOf(timeline: Timeline, span: TimeSpan): string[] {
  const rates = timeline.members.map((member) => timeline.mean('bytesIn', member, span))
  return timeline.members.filter((_, index) => !((rates[index] ?? 0) < highest(rates) / 3))
}

export const writeFlood: Detector = {
  kind: 'write-flood',
  rivals: ['many lease operations or failed transactions', 'The busiest prefixes in History show what was written.'],
  slowsClients: 'often',
  electionCause: 'write-burst',
  explains: [],
  measuredBy: 'writes',
  quietWhen: {
    puts: noSurgeAbove(limits.floor),
    proposals: noSurgeAbove(limits.floor),
    deletes: noSurgeAbove(deleteLimits.floor),
    pendingProposals: always,
  },
  isClusterWide: true,
  effectOf: ['lease-expiry', 'large-values', 'auth-load'],
  detect(timeline) {
    const surges = [
      surgeOf(timeline, 'puts', limits),
      surgeOf(timeline, 'proposals', limits),
      surgeOf(timeline, 'deletes', deleteLimits),
    ]
    const isFlooded = (member: string, step: number, sinceMs: number) =>
      // Only the leader counts, because a follower also applies many writes when it catches up.
      timeline.stateAt(member, timeline.timeOf(step)) === 'leader' && surges.some((one) => one(member, step, sinceMs))
    return episodesWhere(timeline, isFlooded).map((episode) => {
      const all = { ...episode, members: timeline.members }
      const puts = compareWithBaseline(timeline, 'puts', all)
      const proposals = compareWithBaseline(timeline, 'proposals', all)
      const pending = compareWithBaseline(timeline, 'pendingProposals', all)
      const members = entryMembersOf(timeline, episode)
      const deletes = compareWithBaseline(timeline, 'deletes', all)
      const rate = deletes.during > puts.during ? deletes : proposals.during > 2 * puts.during ? proposals : puts
      return {
        ...episode,
        members,
        opens: severityOfLoad(episode, rate.during >= 20 * rate.before && isHarmful(timeline, episode)),
        excess: ((rate.during - (rate.before || 0)) * episode.activeMs) / 1000,
        title: 'Write flood',
        summary: `Clients write much more than usual through ${listText(members)}: ${rate.text}.`,
        nextStep: 'Find the writer of the busiest prefix in History, and stop it or limit its rate.',
        clues: [rate.clue(rate.during >= 20 * rate.before ? 0.75 : 0.65), pending.during >= 3 && pending.clue(0.05)],
      }
    })
  },
}
