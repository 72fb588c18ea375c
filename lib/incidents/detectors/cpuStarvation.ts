import { chained, hullOf, lengthOf, overlaps, widened } from '../../core/time/timeSpan'
import { formatDuration, formatMetric } from '../../format/units'
import { compareWithBaseline, type Detector, listText, metricClue, type Suspicion, stateClue } from '../finding'
import { type Episode, episodesOf, joined, sustainedMs } from '../timeline/episodes'
import { receivingPeers } from '../timeline/outages'
import { stepMs } from '../timeline/sampleGrid'
import { highest, lowest, middle, sumOf, type Timeline } from '../timeline/timeline'

/** A Status call does almost no work. If only one member is slow to respond, that member probably gets no CPU time. */
const slowStatusS = 0.03
/** A shorter outage is just one late response, and does not count as a pause. */
const minPauseMs = 1_500

export const cpuStarvation: Detector = {
  kind: 'cpu-starvation',
  effectOf: ['defragmentation', 'fd-exhaustion'],
  detect(timeline) {
    const perMember = timeline.members.flatMap((member) => {
      const lateSteps = episodesOf(timeline, member, (step) => respondsLate(timeline, member, step))
      return chained([...lateSteps, ...pausesOf(timeline, member)], 15_000).map((chain) => ({
        ...hullOf(chain),
        members: [member],
        activeMs: sumOf(chain.map(({ activeMs }) => activeMs)),
      }))
    })
    return joined(perMember).map((episode) => suspicionOf(timeline, episode))
  },
}

function respondsLate(timeline: Timeline, member: string, step: number): boolean {
  const latency = timeline.at('statusLatency', member, step)
  if (latency < slowStatusS) return false
  const others = timeline.othersThan(member)
  if (Number.isNaN(latency)) {
    // Imported metrics lack Status latency. Instead, check if round trips to the member are much slower than from it.
    const inbound = highest(others.map((peer) => timeline.at('roundTrip', peer, step, member)))
    return (
      inbound >= 0.1 &&
      inbound >=
        4 *
          timeline.mean('roundTrip', member, { fromMs: timeline.timeOf(step - 6), toMs: timeline.timeOf(step + 6) }) &&
      !timeline.isRestarting(member, step)
    )
  }
  if (timeline.wasStalled(step) || timeline.isRestarting(member, step)) return false
  const reference = middle(others.map((other) => timeline.at('statusLatency', other, step)))
  return (
    !(latency < 4 * reference) &&
    !(latency < 4 * timeline.usual('statusLatency', member, timeline.timeOf(step) - 20_000) && latency < 0.2)
  )
}

/** Returns the periods in which the member did not respond, although its process continued afterwards. */
function pausesOf(timeline: Timeline, member: string): Episode[] {
  const { outages = [], lifetimes = [] } = timeline.historyOf(member) ?? {}
  const paused = outages.filter((one) => one.end === 'resumed' && lengthOf(one) >= minPauseMs)
  const deposed = timeline.leaderChanges
    .filter(({ fromName, transition }) => fromName === member && transition === 'unresponsive')
    .map(({ atMs, leaderlessMs }) => ({ fromMs: atMs - Math.min(leaderlessMs, 10_000), toMs: atMs }))
    .filter((span) => lifetimes.some((one) => one.startMs < span.fromMs && one.lastSeenMs > span.toMs + stepMs))
  return [...paused, ...deposed].map((span) => ({ ...hullOf([span]), members: [member], activeMs: lengthOf(span) }))
}

function suspicionOf(timeline: Timeline, episode: Episode): Suspicion {
  const [member = ''] = episode.members
  const names = listText(episode.members)
  const peers = timeline.othersThan(...episode.members)
  const status = compareWithBaseline(timeline, 'statusLatency', episode)
  const cpu = compareWithBaseline(timeline, 'cpu', episode)
  const reads = compareWithBaseline(timeline, 'readLatency', episode)
  const heartbeats = compareWithBaseline(timeline, 'lateHeartbeats', episode)
  const slowFsyncs = compareWithBaseline(timeline, 'slowFsyncShare', episode)
  const pressure = compareWithBaseline(timeline, 'hostCpuPressure', episode)
  const steal = compareWithBaseline(timeline, 'hostCpuSteal', episode)
  // Look 30 s past the episode, because etcd reports round trips only that often.
  const reported = widened(episode, 0, 30_000)
  const inbound = highest(peers.map((peer) => timeline.peak('roundTrip', peer, reported, member)))
  const outbound = highest(peers.map((peer) => timeline.peak('roundTrip', member, reported, peer)))
  const usualTrip = highest(peers.map((peer) => timeline.usual('roundTrip', peer, episode.fromMs, member)))
  const pauses = pausesOf(timeline, member).filter((pause) => overlaps(pause, episode))
  const longestMs = highest(pauses.map(lengthOf))
  const latencies = timeline.within('statusLatency', member, episode)
  const isSteady = latencies.length >= 3 && highest(latencies) < 1.25 * lowest(latencies)
  const isSlowForPeers = inbound >= 0.03 && !(inbound < 5 * usualTrip)
  const isSlow = status.during >= slowStatusS
  const wasHeard = pauses.some(
    (pause) =>
      lengthOf(pause) >= 15_000 && receivingPeers(timeline, member, pause).length > 0 && cpu.during >= 0.7 * cpu.before,
  )
  return {
    ...episode,
    opens:
      episode.activeMs >= Math.max(sustainedMs, lengthOf(episode) / 3) ? 'warning' : longestMs >= 5_000 ? 'info' : null,
    holdMs: 10_000,
    title: `${names} paused or short of CPU`,
    summary: `The etcd process on ${names} was paused or got too little CPU time. ${
      pauses.length > 0
        ? `It did not respond for up to ${formatDuration(longestMs)}, and continued without a restart.`
        : isSlow
          ? `A simple Status call takes ${status.text}.`
          : `Its peers wait ${formatMetric(inbound, 'seconds')} for it.`
    }`,
    nextStep: `Check ${names} for CPU limits and throttling, CPU steal, busy neighbours, swapping and virtual machine pauses.`,
    clues: [
      pauses.length > 0 &&
        stateClue(
          0.6,
          `${member} did not respond for ${formatDuration(longestMs)}, and the same process responded again.`,
        ),
      isSlow && status.clue(pauses.length > 0 ? 0.05 : Math.min(0.55, 0.15 + (0.1 * episode.activeMs) / stepMs)),
      isSlowForPeers &&
        metricClue(
          Number.isNaN(status.during) && pauses.length === 0 ? 0.5 : 0.2,
          'roundTrip',
          `Round trips to ${member} reached ${formatMetric(inbound, 'seconds')}. A slow disk does not delay them.`,
        ),
      cpu.during <= 0.7 * cpu.before && cpu.clue(0.2, 'The process ran less than usual.'),
      isSlow && reads.during >= 0.1 && !(reads.during < 3 * reads.before) && reads.clue(0.1),
      pressure.during >= 0.4 &&
        !(pressure.during < 1.5 * pressure.before) &&
        pressure.clue(0.15, 'Tasks were waiting for a CPU.'),
      steal.during >= 0.1 && steal.clue(0.15, 'The hypervisor gave this time to other machines.'),
      heartbeats.during > 0 && heartbeats.clue(0.05),
      cpu.during >= 2.5 * cpu.before && cpu.during >= 0.1 && cpu.clue(-0.4, 'The process was busy, not starved.'),
      pauses.length === 0 &&
        isSteady &&
        !(cpu.during <= 0.7 * cpu.before) &&
        !(inbound >= 0.03 && inbound > 2 * outbound) &&
        metricClue(-0.5, 'statusLatency', 'The delay is constant, as on a slow network.'),
      slowFsyncs.during >= 0.6 &&
        slowFsyncs.clue(
          isSlowForPeers ? -0.2 : -0.5,
          'The disk is slow all the time, which can also block Status calls.',
        ),
      wasHeard && metricClue(-0.5, 'peerBytes', `The other members kept receiving messages from ${member}.`),
    ],
  }
}
