import { causeKinds } from '../../contract'
import type { TimeSpan } from '../../core/time/timeSpan'
import { formatMetric } from '../../format/units'
import { type Detector, metricClue } from '../finding'
import { episodesOf, severityOfLoad, sustainedMs } from '../timeline/episodes'
import { always, type IsQuiet } from '../timeline/quietLimits'
import { stepMs } from '../timeline/sampleGrid'
import { baselineMs, highest, middle, type Timeline } from '../timeline/timeline'

/** The lowest usual rates. The one for reads is far above the rate of etcdscope's own probes. */
const traffic = [
  { signal: 'puts', noun: 'Writes', floor: 1 },
  { signal: 'ranges', noun: 'Reads', floor: 20 },
] as const

/** Returns the periods in which steady traffic fell by 90%. The end of a burst or of a batch job does not count. */
export function trafficDropsOf(timeline: Timeline) {
  return traffic.flatMap(({ signal, noun, floor }) => {
    // Use the busiest member, because clients can move. Unless all members were scraped, the traffic may be elsewhere.
    const rates = Array.from({ length: timeline.length }, (_, step) => {
      const each = timeline.members.map((member) => timeline.at(signal, member, step))
      return signal === 'puts' ? highest(each) : Math.max(...each)
    })
    const stepOf = (atMs: number) => Math.max(0, (atMs - timeline.span.fromMs) / stepMs)
    const steadyRateBefore = (atMs: number) => {
      const before = rates.slice(stepOf(atMs - baselineMs), stepOf(atMs - stepMs)).filter((rate) => rate >= 0)
      const usual = middle(before)
      const isSteady = before.length >= 5 && before.filter((rate) => rate < usual / 3).length <= before.length / 20
      return isSteady && usual >= floor ? usual : Number.NaN
    }
    const peak = highest(rates)
    const hasDropped = (step: number, sinceMs: number) => {
      const tenfold = 10 * (rates[step] ?? Number.NaN)
      return peak >= floor && tenfold <= peak && tenfold <= steadyRateBefore(sinceMs)
    }
    return episodesOf(timeline, '', hasDropped)
      .filter(({ activeMs }) => activeMs >= sustainedMs)
      .map((episode) => {
        const rate = middle(rates.slice(stepOf(episode.fromMs), stepOf(episode.toMs)))
        const text = `${noun} fell from ${formatMetric(steadyRateBefore(episode.fromMs), '1/s')} to ${rate > 0 ? formatMetric(rate, '1/s') : 'none'}.`
        return { ...episode, members: [], signal, hasStopped: rate === 0, text }
      })
  })
}

/** Whether etcd served consistent reads of etcdscope for most of a period. Reads that fail are a symptom of their own. */
function keptServing(timeline: Timeline, span: TimeSpan): boolean {
  const count = (signal: 'readProbes' | 'readFailures') =>
    timeline.members.map((member) => timeline.total(signal, member, span))
  const probes = count('readProbes')
  const failures = count('readFailures')
  if (probes.some((sent) => sent > 0)) return probes.some((sent, index) => sent > 2 * (failures[index] ?? 0))
  // Through an API server or a load balancer no member is probed, but the recording is live only while it can read.
  return timeline.mean('ownReads', '', span) > 0.5
}

const staysAboveATenth =
  (floor: number): IsQuiet =>
  ({ min, max }) =>
    max < Math.max(floor, 10 * min)

export const trafficDrop: Detector = {
  kind: 'traffic-drop',
  rivals: [
    'clients that were stopped or have finished their work',
    "etcd's log shows rejected certificates, and the clients' logs show other errors.",
  ],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [],
  quietWhen: {
    ...Object.fromEntries(traffic.map(({ signal, floor }) => [signal, staysAboveATenth(floor)])),
    ownReads: always,
  },
  isChronic: true,
  isClusterWide: true,
  effectOf: causeKinds.filter((kind) => kind !== 'traffic-drop' && kind !== 'clock-drift' && kind !== 'lease-expiry'),
  detect: (timeline) =>
    trafficDropsOf(timeline).map(({ signal, hasStopped, text, ...episode }) => {
      const isSlow = timeline.members.some((member) => timeline.mean('readLatency', member, episode) >= 0.2)
      const title = `Client traffic has ${hasStopped ? 'stopped' : 'dropped'}`
      const isServing = keptServing(timeline, episode)
      return {
        ...episode,
        opens: severityOfLoad(episode, hasStopped && !isServing),
        title,
        suspectedTitle: `${title}: clients possibly ${isServing ? 'were stopped or ' : ''}cannot connect`,
        summary: isServing
          ? `${text} etcd kept serving the reads of etcdscope. The clients may have been stopped, or be unable to connect.`
          : `${text} The clients may be unable to connect.`,
        nextStep:
          'Check that the clients are running. Then check their certificates, their credentials and their route to etcd.',
        clues: [
          metricClue(0.5, signal, text),
          isSlow && metricClue(-0.3, 'readLatency', 'etcd was slow, which also reduces traffic.'),
        ],
      }
    }),
}
