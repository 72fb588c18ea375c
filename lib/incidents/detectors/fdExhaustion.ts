import { listText } from '../../core/text/listText'
import { contains, hullOf, lengthOf, overlaps, widened } from '../../core/time/timeSpan'
import { formatCount } from '../../format/units'
import { type Detector, logClue, metricClue } from '../finding'
import { episodesOfLines, episodesWhere, joined, sustainedMs } from '../timeline/episodes'
import { systemErrorsOf } from '../timeline/logLines'
import { outagesOf } from '../timeline/outages'
import { stepMs } from '../timeline/sampleGrid'
import { lowest } from '../timeline/timeline'

/** etcd's own alert becomes critical when this share of the file descriptor limit is in use. */
const criticalShare = 0.9
const highShare = 0.75
/** etcd stops accepting clients this many file descriptors below its limit. */
const reservedFiles = 150

export const fdExhaustion: Detector = {
  kind: 'fd-exhaustion',
  rivals: [
    'a member that is near its limit but has another problem',
    'Its log has "too many open files" if it reached the limit.',
  ],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [],
  quietWhen: { openFiles: ({ max }, minOf) => max < minOf('maxFiles') / 2 },
  isChronic: true,
  unprobedImpact: (names) => `New connections to ${names} can wait or fail.`,
  detect(timeline) {
    const lowestLimit = lowest(timeline.members.flatMap((member) => timeline.within('maxFiles', member, timeline.span)))
    const isEverHigh = timeline.reaches('openFiles', lowestLimit / 2)
    const isShort = (member: string, step: number) => {
      if (!isEverHigh) return false
      const [open, limit] = [timeline.at('openFiles', member, step), timeline.at('maxFiles', member, step)]
      if (Number.isNaN(open)) {
        // A scrape needs a file descriptor too, so metrics stop at the limit. Check whether the last value was close.
        const last = timeline
          .values('openFiles', member)
          .subarray(0, step)
          .findLastIndex((value) => value > 0)
        const wasHigh = timeline.at('openFiles', member, last) >= highShare * timeline.at('maxFiles', member, last)
        return wasHigh && timeline.othersThan(member).some((other) => timeline.at('openFiles', other, step) > 0)
      }
      return open >= criticalShare * limit || (limit > 2 * reservedFiles && open >= limit - reservedFiles)
    }
    const errors = systemErrorsOf(timeline, 'too-many-files', /too many open files/)
    const logged = episodesOfLines(errors, 30_000).map(({ lines, ...one }) => ({ ...one, activeMs: sustainedMs }))
    return joined([...episodesWhere(timeline, isShort), ...logged], 10_000).map((episode) => {
      const [member = ''] = episode.members
      const names = listText(episode.members)
      // Include overlapping outages, because a member that accepts no connections cannot be scraped either.
      const outages = outagesOf(timeline).filter((one) => one.member === member && overlaps(one, episode, stepMs))
      const measured = widened(episode, 3 * stepMs, 0)
      const [open, limit] = [timeline.peak('openFiles', member, measured), timeline.peak('maxFiles', member, measured)]
      const reserve =
        limit > reservedFiles
          ? ` etcd reserves ${reservedFiles} for itself, so it accepts at most ${formatCount(limit - reservedFiles)} client connections.`
          : ''
      const isUnderstated =
        open < limit - reservedFiles &&
        timeline.within('openFiles', member, episode).length * stepMs < lengthOf(episode)
      const usage =
        open >= 0 && limit > 0
          ? `${member} had ${formatCount(open)} open files${isUnderstated ? ' before its metrics became unavailable' : ''}, and its limit is ${formatCount(limit)}.${reserve}`
          : null
      const exit = errors.find(({ kind, atMs }) => kind === 'fatal' && contains(episode, atMs))
      return {
        ...episode,
        ...hullOf([episode, ...outages]),
        opens: episode.activeMs >= 2 * stepMs || outages.length > 0 ? 'warning' : null,
        title: `${names} out of file descriptors`,
        summary: `${names} has used up nearly all file descriptors, so new connections wait or fail.${usage ? ` ${usage}` : ''}`,
        nextStep: `Find the client with the most connections to ${names} with \`ss -tn\`, and raise the limit with \`LimitNOFILE\`.`,
        ...(exit && {
          summary: `${exit.member} exited because it ran out of file descriptors.${usage ? ` ${usage}` : ''}`,
          stepKind: 'start',
          nextStep: `Raise the limit with \`LimitNOFILE\`, and start etcd on ${exit.member}. Then find the client with the most connections with \`ss -tn\`.`,
        }),
        clues: [
          usage !== null &&
            metricClue(open >= limit - reservedFiles || open >= highShare * limit ? 0.85 : 0, 'openFiles', usage),
          logClue(
            0.85,
            errors.find(({ atMs }) => contains(episode, atMs)),
          ),
        ],
      }
    })
  },
}
