import { goDurationMs } from '../../core/parse/goText'
import { listText } from '../../core/text/listText'
import { chained, contains, hullOf, lengthOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { formatMetric } from '../../format/units'
import { appliedLag } from '../explainedInputs'
import {
  compareWithBaseline,
  type Detector,
  durationsText,
  metricClue,
  minAbsenceMs,
  type Suspicion,
  stateClue,
} from '../finding'
import { networkOrPause, networkOutage, unloggedPause } from '../silence'
import { type Episode, episodesOf, joined, sustainedMs } from '../timeline/episodes'
import { receivingPeers, votersAt } from '../timeline/outages'
import { always, below, fasterThan } from '../timeline/quietLimits'
import { stepMs } from '../timeline/sampleGrid'
import { highest, lowest, middle, sumOf, type Timeline } from '../timeline/timeline'

/** A Status call does almost no work. If only one member is slow to respond, that member probably gets no CPU time. */
const slowStatusS = 0.03
const slowInboundS = 0.1
/** A shorter outage is just one late response, and does not count as a pause. */
const minPauseMs = 1_500
/** Pauses up to this far apart are one fault. */
const repeatMs = 15_000

export const cpuStarvation: Detector = {
  kind: 'cpu-starvation',
  rivals: ['a congested network to its host', "Compare the host's CPU throttling and pressure with its `ping` times."],
  slowsClients: 'often',
  electionCause: 'freeze',
  explains: [appliedLag],
  quietWhen: {
    statusLatency: below(slowStatusS),
    roundTrip: fasterThan(slowInboundS),
    lateHeartbeats: always,
    hostCpuPressure: always,
    hostCpuSteal: always,
  },
  effectOf: ['defragmentation', 'fd-exhaustion'],
  detect(timeline) {
    const perMember = timeline.members.flatMap((member) => {
      const lateSteps = episodesOf(timeline, member, (step) => respondsLate(timeline, member, step))
      return chained([...lateSteps, ...pausesOf(timeline, member)], repeatMs).map((chain) => ({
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
      inbound >= slowInboundS &&
      inbound >=
        4 *
          timeline.mean('roundTrip', member, { fromMs: timeline.timeOf(step - 6), toMs: timeline.timeOf(step + 6) }) &&
      !timeline.isRestarting(member, step) &&
      !timeline.members.some((one) =>
        timeline.wasCutOff(one, widened({ fromMs: timeline.timeOf(step), toMs: timeline.timeOf(step) }, 60_000, 0)),
      )
    )
  }
  if (timeline.wasStalled(step) || timeline.isRestarting(member, step)) return false
  const reference = middle(others.map((other) => timeline.at('statusLatency', other, step)))
  const usual = () => timeline.usual('statusLatency', member, timeline.timeOf(step) - 20_000)
  // Without another member to compare with, the delay may be etcdscope's own. Read latency excludes that delay.
  if (Number.isNaN(reference)) return timeline.at('readLatency', member, step) >= latency / 4 && latency >= 4 * usual()
  return latency >= 4 * reference && !(latency < 4 * usual() && latency < 0.2)
}

/** Returns the periods in which the member did not respond, although its process continued afterwards. */
function pausesOf(timeline: Timeline, member: string): Episode[] {
  const { outages = [], lifetimes = [] } = timeline.historyOf(member) ?? {}
  const paused = outages.filter((one) => one.end === 'resumed' && lengthOf(one) >= minPauseMs)
  const deposed = timeline.leaderChanges
    .filter(({ fromName, transition }) => fromName === member && transition === 'unresponsive')
    .map(({ atMs, leaderlessMs }) => ({ fromMs: atMs - Math.min(leaderlessMs, 10_000), toMs: atMs }))
    .filter((span) => lifetimes.some((one) => one.startMs < span.fromMs && one.lastSeenMs > span.toMs + stepMs))
  return chained([...paused, ...deposed], minPauseMs)
    .map(hullOf)
    .map((span) => ({ ...span, members: [member], activeMs: lengthOf(span) }))
}

/** A pause also includes the election that it caused. Its text has the polled silence, as the incident's symptom has. */
function silenceText(timeline: Timeline, member: string, pauses: readonly TimeSpan[]): string {
  const polled = timeline.historyOf(member)?.outages.filter((one) => lengthOf(one) >= minAbsenceMs) ?? []
  const silences = polled.filter((one) => pauses.some((pause) => overlaps(one, pause)))
  return durationsText(silences.length > 0 ? silences : pauses)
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
  const silence = silenceText(timeline, member, pauses)
  const latencies = timeline.within('statusLatency', member, episode)
  const isSteady = latencies.length >= 3 && highest(latencies) < 1.25 * lowest(latencies)
  const isSlowForPeers = inbound >= 0.03 && !(inbound < 5 * usualTrip)
  const isSlow = status.during >= slowStatusS
  const wasHeard = pauses.some(
    (pause) =>
      lengthOf(pause) >= 15_000 && receivingPeers(timeline, member, pause).length > 0 && cpu.during >= 0.7 * cpu.before,
  )
  const isPressed = pressure.during >= 0.4 && !(pressure.during < 1.5 * pressure.before)
  const isLogSilent = pauses.some((pause) => loggedNothing(timeline, member, pause))
  // Only a later line proves that the log was still being read.
  const hasLogResumed = timeline.logLines.some(
    (line) => line.member === member && line.atMs >= hullOf(pauses).toMs - 2_000,
  )
  // The member times its heartbeats with its own clock, so the network cannot make them late. A slow disk can.
  const wasLate = heartbeats.during > 0 && !(heartbeats.before > 0) && slowFsyncs.during < 0.3
  const isOnHost = !wasHeard && (isPressed || steal.during >= 0.1 || (isLogSilent && hasLogResumed) || wasLate)
  return {
    ...episode,
    suspectedTitle: isOnHost ? undefined : `Late responses from ${names}: possibly a lack of CPU or the network`,
    opens:
      episode.activeMs >= Math.max(sustainedMs, lengthOf(episode) / 3) || pauses.length >= 3
        ? 'warning'
        : longestMs >= 5_000 || pauses.length > 1
          ? 'info'
          : null,
    // The next pause is recognized only after it has ended and the member has been scraped again.
    holdMs: pauses.length > 0 ? 3 * repeatMs : 0,
    title: `${names} paused or short of CPU`,
    summary: `The etcd process on ${names} ${isOnHost ? 'was' : 'may have been'} paused or short of CPU time. ${
      pauses.length > 0
        ? `It did not respond ${silence}, and continued without a restart.`
        : isSlow
          ? `A simple Status call takes ${status.text}.`
          : `Its peers wait ${formatMetric(inbound, 'seconds')} for it.`
    }`,
    nextStep: `Check ${names} for CPU limits and throttling, CPU steal, busy neighbours, swapping and virtual machine pauses.`,
    clues: [
      pauses.length > 0 &&
        stateClue(0.6, `${member} did not respond ${silence}, and the same process responded again.`),
      isSlow && status.clue(pauses.length > 0 ? 0.05 : Math.min(0.55, 0.15 + (0.1 * episode.activeMs) / stepMs)),
      isSlowForPeers &&
        metricClue(
          Number.isNaN(status.during) && pauses.length === 0 ? 0.5 : 0.2,
          'roundTrip',
          `Round trips to ${member} reached ${formatMetric(inbound, 'seconds')}. A slow disk does not delay them.`,
        ),
      cpu.during <= 0.7 * cpu.before && cpu.clue(0.2, 'The process ran less than usual.'),
      isSlow && reads.during >= 0.1 && !(reads.during < 3 * reads.before) && reads.clue(0.1),
      isLogSilent && {
        weight: 0.1,
        source: 'log',
        text: `${member} logged nothing meanwhile. Without a network, it would have logged election attempts.`,
      },
      isPressed && pressure.clue(0.15, 'Tasks were waiting for a CPU.'),
      steal.during >= 0.1 && steal.clue(0.15, 'The hypervisor gave this time to other machines.'),
      heartbeats.during > 0 && heartbeats.clue(0.05),
      cpu.during >= 2.5 * cpu.before && cpu.during >= 0.1 && cpu.clue(-0.4, 'The process was busy, not starved.'),
      pauses.length === 0 &&
        isSteady &&
        !(cpu.during <= 0.7 * cpu.before) &&
        !(inbound >= 0.03 && inbound > 2 * outbound) &&
        metricClue(-0.5, 'statusLatency', 'The delay is constant, as on a slow network.'),
      !isOnHost &&
        pauses.length === 0 &&
        cpu.during > 0.7 * cpu.before &&
        isSlowForPeers &&
        outbound >= inbound / 2 &&
        reads.during >= 1.25 * status.during &&
        metricClue(
          -0.45,
          'roundTrip',
          'Round trips are slow in both directions and each hop adds delay, as on a slow network.',
        ),
      slowFsyncs.during >= 0.6 &&
        slowFsyncs.clue(
          isSlowForPeers ? -0.2 : -0.5,
          'The disk is slow all the time, which can also block Status calls.',
        ),
      wasHeard && metricClue(-0.5, 'peerBytes', `The other members kept receiving messages from ${member}.`),
    ],
    ...(!isOnHost &&
      longestMs >= 3_000 &&
      (isLogSilent ? unloggedPause(episode.members) : networkOrPause(episode.members, silence))),
    ...networkOutage(timeline, member, pauses, silence),
  }
}

/** Whether a voter's log is empty for two election timeouts of a silence, although its level includes elections. */
function loggedNothing(timeline: Timeline, member: string, silence: TimeSpan): boolean {
  const own = timeline.logLines.filter((line) => line.member === member)
  const timeout = own.findLast(({ kind }) => kind === 'starting')?.fields.details?.['election-timeout']
  const inner = widened(silence, 0, -2_000)
  return (
    // Without the setting, assume the 5 s that some distributions use instead of the default.
    lengthOf(inner) >= 2 * (goDurationMs(timeout) ?? 5_000) &&
    votersAt(timeline, silence.fromMs).includes(member) &&
    !own.some(({ atMs }) => contains(inner, atMs)) &&
    own.some(({ level }) => level === 'info')
  )
}
