import { listText } from '../../core/text/listText'
import { hullOf, overlaps } from '../../core/time/timeSpan'
import { type Detector, logClue, quoteOf, stateClue } from '../finding'
import { episodesOfLines } from '../timeline/episodes'
import { systemErrorsOf } from '../timeline/logLines'
import { outagesOf } from '../timeline/outages'

export const diskFull: Detector = {
  kind: 'disk-full',
  rivals: null,
  slowsClients: 'indirectly',
  electionCause: 'disk-full',
  explains: [],
  quietWhen: {},
  detect: (timeline) =>
    episodesOfLines(systemErrorsOf(timeline, 'disk-full', /no space left on device|disk quota exceeded/), 60_000).map(
      ({ lines, ...episode }) => {
        const names = listText(episode.members)
        const outages = outagesOf(timeline).filter(
          (one) => episode.members.includes(one.member) && overlaps(one, episode, 10_000),
        )
        return {
          ...episode,
          ...hullOf([episode, ...outages]),
          opens: 'warning',
          title: `Disk full on ${names}`,
          summary:
            `The file system of ${names} has no space left, so etcd cannot write its data. ${lines[0] ? quoteOf(lines[0]) : ''}`.trim(),
          stepKind: outages.length > 0 ? 'start' : undefined,
          nextStep: `Free space on ${names} or enlarge the volume${outages.length > 0 ? ', and then start etcd' : ''}. Do not delete WAL files.`,
          clues: [logClue(0.9, lines[0]), outages.length > 0 && stateClue(0.07, `${names} stopped responding.`)],
        }
      },
    ),
}
