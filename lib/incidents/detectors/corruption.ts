import { listText } from '../../core/text/listText'
import { widened } from '../../core/time/timeSpan'
import { type Detector, logClue, metricClue, type Suspicion } from '../finding'
import { episodesOf, episodesWhere, joined } from '../timeline/episodes'
import { linesIn } from '../timeline/logLines'
import { lowest, type Timeline } from '../timeline/timeline'
import { unusableData } from './unusableData'

export const corruption: Detector = {
  kind: 'corruption',
  rivals: null,
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [{ inputs: /^(alarm CORRUPT|hash-divergence)$/ }],
  quietWhen: {},
  isChronic: true,
  detect: (timeline) => [...divergences(timeline), ...unusableData(timeline, ['damaged'])],
}

function divergences(timeline: Timeline): Suspicion[] {
  const isAffected = (member: string, step: number) =>
    timeline.at('corruptAlarm', member, step) > 0 || timeline.at('hashAgrees', member, step) === 0
  const clusterWide = episodesOf(timeline, '', (step) => isAffected('', step))
  return joined([...episodesWhere(timeline, isAffected), ...clusterWide]).map((episode) => {
    const named = episode.members.filter((member) => member !== '')
    const minority = timeline.members.filter((member) => lowest(timeline.within('hashAgrees', member, episode)) === 0)
    const differs = minority.length > 0
    // The alarm of etcd 3.6 names a member that differs from the leader, even if the leader has the wrong data.
    const members = differs ? minority : named
    const names = listText(members) || 'the affected member'
    const hasAlarm = episode.members.some((member) => timeline.peak('corruptAlarm', member, episode) > 0)
    return {
      ...episode,
      members,
      opens: hasAlarm ? 'critical' : 'warning',
      damagedMemberIds: timeline.idsAt(minority, episode.fromMs),
      title: members.length > 0 ? `Data of ${names} differs` : 'Data corruption',
      summary: `The members do not have the same data${members.length > 0 ? `: ${names} differs${differs ? '' : ' from the leader, but either can have the wrong data'}` : ''}. ${hasAlarm ? 'etcd rejects requests until the CORRUPT alarm is disarmed.' : 'Clients get different results from different members.'}`,
      nextStep: `${differs ? '' : 'Check which member differs from the majority with `etcdctl endpoint hashkv --cluster`. '}Keep clients away from ${names}, and keep a copy of the data directory. Then run \`etcdscope recover\`, which prints the steps to replace a member.${hasAlarm ? ' Finally, run `etcdctl alarm disarm`.' : ''}`,
      clues: [
        hasAlarm && metricClue(0.97, 'corruptAlarm', 'etcd raised the CORRUPT alarm.'),
        differs &&
          metricClue(0.95, 'hashAgrees', `The hash or revision of ${names} differs from that of the majority.`),
        logClue(0.02, linesIn(timeline, { ...widened(episode, 10_000) }, 'corruption')[0]),
      ],
    }
  })
}
