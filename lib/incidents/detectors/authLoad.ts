import { listText } from '../../core/text/listText'
import { compareWithBaseline, type Detector, logClue } from '../finding'
import { episodesWhere, isHarmful, severityOfLoad, sustainedMs } from '../timeline/episodes'
import { heaviest, linesIn, remoteHostOf } from '../timeline/logLines'

export const authLoad: Detector = {
  kind: 'auth-load',
  rivals: [
    'other requests that use the CPU',
    'A CPU profile from `--enable-pprof` shows bcrypt if logins are the cause.',
  ],
  slowsClients: 'often',
  electionCause: 'auth-load',
  explains: [],
  quietWhen: {},
  detect(timeline) {
    // A login costs about 60 ms of CPU time with the default bcrypt cost.
    const isSurging = (member: string, step: number, sinceMs: number) => {
      const rate = timeline.at('logins', member, step)
      // Without a baseline, assume 0, because the counter does not exist before the first login.
      return rate >= 2 && rate >= 5 * (timeline.usual('logins', member, sinceMs - sustainedMs) || 0)
    }
    return episodesWhere(timeline, isSurging).map((episode) => {
      const names = listText(episode.members)
      const logins = compareWithBaseline(timeline, 'logins', episode)
      const cpu = compareWithBaseline(timeline, 'cpu', episode)
      const lines = linesIn(timeline, episode, 'slow-call', 'slow-apply', 'auth-failed').filter(
        ({ kind, fields }) => kind === 'auth-failed' || fields.operation === 'authenticate',
      )
      const isCostly = cpu.during >= 2 * cpu.before
      return {
        ...episode,
        client: heaviest(lines, remoteHostOf) ?? heaviest(lines, ({ fields }) => fields.user),
        opens: isCostly ? severityOfLoad(episode, cpu.during >= 0.25 && isHarmful(timeline, episode)) : null,
        title: `Frequent logins on ${names}`,
        summary: `Clients log in to ${names} at ${logins.text}. Each password check is expensive by design.`,
        nextStep: 'Make the client reuse its connection and token, or authenticate it with a client certificate.',
        clues: [
          logins.clue(0.5),
          isCostly ? cpu.clue(0.4) : cpu.during >= 0 && cpu.before >= 0 && cpu.clue(-0.1, 'The logins cost little.'),
          logClue(
            0.03,
            lines.find(({ kind }) => kind === 'auth-failed'),
          ),
        ],
      }
    })
  },
}
