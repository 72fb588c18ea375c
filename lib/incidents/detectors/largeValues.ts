import { listText } from '../../core/text/listText'
import { widened } from '../../core/time/timeSpan'
import { formatBytes, formatMetric } from '../../format/units'
import { compareWithBaseline, type Detector, metricClue } from '../finding'
import { episodesWhere, isHarmful, severityOfLoad, surgeOf } from '../timeline/episodes'
import { heaviest, linesIn, remoteHostOf } from '../timeline/logLines'
import { always, noSurgeAbove } from '../timeline/quietLimits'
import { stepMs } from '../timeline/sampleGrid'
import { sumOf } from '../timeline/timeline'
import { entryMembersOf } from './writeFlood'

const manyBytesPerS = 200_000
export const largeValueBytes = 50_000

export const largeValues: Detector = {
  kind: 'large-values',
  rivals: ['large transactions or rejected writes', 'The busiest prefixes in History show what was written.'],
  slowsClients: 'often',
  electionCause: 'write-burst',
  explains: [],
  measuredBy: 'bytes',
  quietWhen: { bytesIn: noSurgeAbove(manyBytesPerS), dbInUse: always },
  isClusterWide: true,
  effectOf: ['rejected-requests'],
  detect(timeline) {
    const receivesMuch = surgeOf(timeline, 'bytesIn', { floor: manyBytesPerS, times: 5 })
    // Estimates the size of the additional writes. A plain mean would hide a few large writes among ordinary ones.
    const sizeOf = (bytes: number, puts: number, usualPuts: number) =>
      bytes / Math.max(puts - (usualPuts || 0), puts / 10, 0.2)
    // A rejected write counts as traffic but not as a put, so it would make the other writes look larger.
    const rejectsWrites = (step: number) =>
      timeline.members.some(
        (member) => timeline.at('noSpaceAlarm', member, step) > 0 || timeline.at('corruptAlarm', member, step) > 0,
      )
    const isLarge = (member: string, step: number, sinceMs: number) =>
      receivesMuch(member, step, sinceMs) &&
      !rejectsWrites(step) &&
      sizeOf(
        timeline.at('bytesIn', member, step),
        timeline.at('puts', member, step) + (timeline.at('failedCalls', member, step) || 0),
        timeline.usual('puts', member, sinceMs),
      ) >= largeValueBytes
    return episodesWhere(timeline, isLarge).map((episode) => {
      const members = entryMembersOf(timeline, episode)
      const received = compareWithBaseline(timeline, 'bytesIn', { ...episode, members })
      const puts = compareWithBaseline(timeline, 'puts', { ...episode, members })
      const failed = sumOf(members.map((member) => timeline.mean('failedCalls', member, episode)))
      const meanBytes = (received.during * members.length) / Math.max(puts.during + failed, 0.2)
      const lines = linesIn(timeline, widened(episode, stepMs), 'slow-call', 'slow-apply').filter(
        ({ fields }) => (fields.requestBytes ?? 0) >= largeValueBytes,
      )
      const [line] = lines
      const excess = ((received.during - (received.before || 0)) * members.length * episode.activeMs) / 1000
      return {
        ...episode,
        members,
        prefix: heaviest(lines, ({ fields }) => fields.prefix),
        client: heaviest(lines, remoteHostOf),
        opens: severityOfLoad(episode, received.during >= 500_000 && isHarmful(timeline, episode)),
        excess,
        title: 'Large values',
        summary: `Clients write large values through ${listText(members)}: they send ${received.text}.`,
        nextStep:
          'Find the largest keys in History, and store that data outside etcd. Every version counts towards the quota until it is compacted.',
        clues: [
          received.clue(0.55),
          metricClue(
            0.25,
            'puts',
            `The put rate was only ${formatMetric(puts.during, '1/s')}, and a request had about ${formatBytes(meanBytes)} on average.`,
          ),
          line !== undefined && {
            weight: 0.05,
            source: 'log',
            text: `${line.member} logged a slow write of ${formatBytes(line.fields.requestBytes ?? 0)}.`,
          },
        ],
      }
    })
  },
}
