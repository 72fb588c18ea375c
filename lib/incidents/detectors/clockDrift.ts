import { listText } from '../../core/text/listText'
import { chained, hullOf, lengthOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { formatDuration, formatMetric } from '../../format/units'
import { compareWithBaseline, type Detector, logClue, metricClue } from '../finding'
import { episodesOfLines, episodesWhere, sustainedMs } from '../timeline/episodes'
import { heaviest, linesIn, type TimelineLogLine } from '../timeline/logLines'
import { always } from '../timeline/quietLimits'
import { highest, lowest, middle, type Timeline } from '../timeline/timeline'

/** etcd itself warns above one second. */
const maxDriftS = 1
/** etcd repeats its warning every 30 s. */
const repeatMs = 35_000

export const clockDrift: Detector = {
  kind: 'clock-drift',
  rivals: ['delayed responses between the members', 'Compare `date` on the hosts.'],
  slowsClients: 'never',
  electionCause: null,
  explains: [],
  quietWhen: { clockOffset: ({ min, max }) => min > -maxDriftS / 2 && max < maxDriftS / 2, hostClockOffset: always },
  isChronic: true,
  effectOf: ['cpu-starvation', 'peer-latency'],
  detect(timeline) {
    // Members are compared with each other, because etcdscope's own clock may be the wrong one.
    const driftOf = (member: string, step: number) => {
      const offset = timeline.at('clockOffset', member, step)
      if (timeline.members.every((one) => Math.abs(timeline.at('clockOffset', one, step)) < maxDriftS / 2)) return 0
      return offset - middle(timeline.members.map((one) => timeline.at('clockOffset', one, step)))
    }
    const measured = episodesWhere(timeline, (member, step) => Math.abs(driftOf(member, step)) >= maxDriftS).filter(
      ({ activeMs }) => activeMs >= sustainedMs,
    )
    const logged = episodesOfLines(linesIn(timeline, timeline.span, 'clock-drift'), repeatMs)
    return chained([...measured, ...logged], 0).map((chain) => {
      const span = hullOf(chain)
      const episode = measured.find((one) => overlaps(one, span))
      const lines = linesIn(timeline, span, 'clock-drift')
      // A drift warning names two members. The one with the wrong clock appears in the most warnings.
      const common = heaviest(
        lines.flatMap((line) => [peerOf(timeline, line), line.member]),
        (name) => name,
      )
      const members = episode?.members ?? (common === undefined ? [] : [common])
      const names = listText(members) || 'a member'
      const offset = episode && compareWithBaseline(timeline, 'clockOffset', episode)
      const host = compareWithBaseline(timeline, 'hostClockOffset', { ...span, members })
      const driftMs = highest([
        ...lines.map(({ fields }) => fields.driftMs ?? 0),
        Math.abs((offset?.during ?? Number.NaN) - (offset?.others ?? 0)) * 1000,
      ])
      return {
        ...span,
        members,
        opens: offset !== undefined || lengthOf(span) >= sustainedMs ? 'warning' : 'info',
        holdMs: episode === undefined ? repeatMs : 0,
        title: `Clock drift on ${names}`,
        summary: `The clock of ${names} differs from the others by about ${formatDuration(driftMs)}. Raft does not depend on it, but certificates, tokens and timestamps do.`,
        nextStep: `Check time synchronization on ${names}, for example with \`chronyc tracking\`.`,
        clues: [
          offset?.clue(0.65) ?? false,
          // Only a large offset is evidence, because the kernel reports none if nothing synchronizes its clock.
          Math.abs(host.during) >= maxDriftS / 10 && host.clue(0.15),
          logClue(offset ? 0.1 : 0.6, lines[0]),
          ...(offset ? [] : doubtsAbout(timeline, lines, span, driftMs / 1000)),
        ],
      }
    })
  },
}

function peerOf({ histories }: Timeline, { fields }: TimelineLogLine): string | undefined {
  return histories.find(({ memberId }) => memberId === fields.peer)?.name
}

/**
 * Returns the evidence against a logged clock drift. etcd assumes that both directions of a link take equally long,
 * so it mistakes a delayed response for drift.
 */
function doubtsAbout(timeline: Timeline, lines: readonly TimelineLogLine[], span: TimeSpan, driftS: number) {
  const around = widened(span, repeatMs)
  const tripS = highest(
    lines.flatMap((line) => {
      const peer = peerOf(timeline, line)
      return peer === undefined
        ? []
        : [timeline.peak('roundTrip', line.member, around, peer), timeline.peak('roundTrip', peer, around, line.member)]
    }),
  )
  const offsets = timeline.members.map((member) => middle(timeline.within('clockOffset', member, around)))
  const clocksAgree = offsets.every(Number.isFinite) && highest(offsets) - lowest(offsets) < maxDriftS / 2
  const trip = formatMetric(tripS, 'seconds')
  return [
    // A tenth of the drift is enough. The round trip is a moving average, so it understates one delayed response.
    tripS >= driftS / 10 &&
      metricClue(-0.4, 'roundTrip', `The round trip reached ${trip}, and etcd mistakes a delayed response for drift.`),
    clocksAgree && metricClue(-0.4, 'clockOffset', 'The clocks of all members agreed when etcdscope read them.'),
  ]
}
