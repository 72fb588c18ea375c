import { listText } from '../../core/text/listText'
import { chained, hullOf, lengthOf, type TimeSpan, widened } from '../../core/time/timeSpan'
import { formatDuration, formatMetric } from '../../format/units'
import { compareWithBaseline, type Detector, metricClue, type Suspicion } from '../finding'
import { type Episode, episodesOf, episodesWhere, joined, surgeOf, sustainedMs } from '../timeline/episodes'
import { votersAt } from '../timeline/outages'
import { below, fasterThan } from '../timeline/quietLimits'
import { stepMs } from '../timeline/sampleGrid'
import { highest, lowest, middle, sumOf, type Timeline } from '../timeline/timeline'

/** etcd reports a moving average of each round trip this often. The average lags when latency rises or falls. */
const reportIntervalMs = 30_000
const slowTripS = 0.04
const waitingReadS = 0.08
/** A rise of this size always counts. A high round-trip time alone does not, as clusters can span regions. */
const harmfulRiseS = 0.15

export const peerLatency: Detector = {
  kind: 'peer-latency',
  rivals: [
    'a peer that is busy or short of CPU',
    '`ping` between the hosts shows delay or loss only if it is the network.',
  ],
  slowsClients: 'often',
  electionCause: 'peer-round-trip',
  explains: [{ inputs: /^etcd_network_peer_round_trip/ }],
  quietWhen: { roundTrip: fasterThan(slowTripS), readLatency: below(waitingReadS) },
  effectOf: [
    'cpu-starvation',
    'member-isolated',
    'member-rejoin',
    'link-cut',
    'defragmentation',
    'peer-tls',
    'fd-exhaustion',
    'leader-placement',
    'apply-stall',
  ],
  detect(timeline) {
    const links = timeline.members.flatMap((from) =>
      timeline.othersThan(from).flatMap((to) => [...slowTrips(timeline, from, to), ...losses(timeline, from, to)]),
    )
    const readsSlowly = surgeOf(timeline, 'readLatency', { floor: waitingReadS, times: 8 })
    const waits = episodesWhere(
      timeline,
      (member, step, sinceMs) => readsSlowly(member, step, sinceMs) && waitsForPeers(timeline, member, step),
    )
    return chained<Link | Episode>([...links, ...waits], 10_000).map((chain) =>
      suspicionOf(
        timeline,
        chain.filter((one) => 'to' in one),
        joined(
          chain.filter((one) => !('to' in one)),
          reportIntervalMs,
        )[0],
      ),
    )
  },
}

interface Link extends Episode {
  readonly from: string
  readonly to: string
  readonly isLoss: boolean
}

const hadOutage = (timeline: Timeline, ends: readonly string[], step: number, withinMs: number) =>
  ends.some((end) =>
    timeline.wasCutOff(end, { fromMs: timeline.timeOf(step) - withinMs, toMs: timeline.timeOf(step + 2) }),
  )

function slowTrips(timeline: Timeline, from: string, to: string): Link[] {
  const isSlow = (step: number, sinceMs: number) => {
    const trip = timeline.at('roundTrip', from, step, to)
    if (!(trip >= slowTripS) || hadOutage(timeline, [from, to], step, 4 * reportIntervalMs)) return false
    const atMs = timeline.timeOf(step)
    const previous = timeline.within('roundTrip', from, { fromMs: atMs - 3 * reportIntervalMs, toMs: atMs }, to)
    // Ignore a value that is falling. The moving average stays high for minutes after the network recovers.
    if (trip < 0.7 * (previous.findLast((value) => value !== trip) ?? 0)) return false
    const usual = timeline.usual('roundTrip', from, sinceMs, to)
    if (!Number.isNaN(usual)) return trip >= 5 * usual || trip - usual >= harmfulRiseS
    // Without a baseline, the link must stand out from the others.
    const elsewhere = timeline.othersThan(from, to).map((other) => timeline.at('roundTrip', from, step, other))
    return trip >= harmfulRiseS && trip >= 5 * lowest(elsewhere)
  }
  return episodesOf(timeline, from, isSlow, reportIntervalMs + stepMs).map((one) => ({
    ...one,
    ...widened(one, stepMs, 0),
    from,
    to,
    isLoss: false,
  }))
}

function losses(timeline: Timeline, from: string, to: string): Link[] {
  const isLossy = (step: number) =>
    (timeline.at('sendFailures', from, step, to) > 0 || timeline.at('disconnects', from, step, to) > 0) &&
    !hadOutage(timeline, [from, to], step, stepMs) &&
    timeline.wasRunning(to, { fromMs: timeline.timeOf(step), toMs: timeline.timeOf(step + 1) })
  return episodesOf(timeline, from, isLossy).map((one) => ({ ...one, from, to, isLoss: true }))
}

/** Whether slow linearizable reads point to the network, because the process and disk are too fast to cause them. */
function waitsForPeers(timeline: Timeline, member: string, step: number): boolean {
  if (hadOutage(timeline, [member], step, 0)) return false
  const readS = timeline.at('readLatency', member, step)
  const isFast = (one: string) =>
    timeline.at('statusLatency', one, step) < readS / 4 &&
    !(timeline.at('fsync', one, step) >= readS / 8) &&
    !(timeline.at('commit', one, step) >= readS / 4) &&
    !(timeline.at('slowApplies', one, step) > 0 && timeline.at('cpu', one, step) >= 0.2)
  const atMs = timeline.timeOf(step)
  const involved = timeline.members.filter((one) => one === member || timeline.stateAt(one, atMs) === 'leader')
  // A read also waits for the followers that complete the quorum.
  const hasFastQuorum = timeline.members.filter(isFast).length * 2 > votersAt(timeline, atMs).length
  return (
    hasFastQuorum &&
    timeline.members.length > 1 &&
    timeline.stateAt(member, atMs) !== 'no-leader' &&
    involved.every(isFast)
  )
}

/** Returns the member that all affected links have in common, or else all of their ends. */
function membersOf(links: readonly Link[], waiting: readonly string[]): readonly string[] {
  const ends = [...new Set(links.flatMap(({ from, to }) => [from, to]))].sort()
  const shared = ends.filter((end) => links.every(({ from, to }) => from === end || to === end))
  return links.length === 0 ? waiting : shared.length > 0 ? shared : ends
}

/**
 * Whether the links that the suspects do not explain are typically slow too. Lost packets make round trips vary widely,
 * so the slowest link is a matter of chance.
 */
function isSlowElsewhere(timeline: Timeline, suspects: readonly string[], span: TimeSpan): boolean {
  const links = timeline.members.flatMap((from) =>
    timeline.othersThan(from).map((to) => ({
      isExplained: suspects.length <= 2 && suspects.every((one) => one === from || one === to),
      tripS: timeline.peak('roundTrip', from, span, to),
      usualS: timeline.usual('roundTrip', from, span.fromMs, to),
    })),
  )
  const [own, others] = [links.filter((one) => one.isExplained), links.filter((one) => !one.isExplained)]
  // All links of one member stand out together only if the fault is there. A single link can do so by chance.
  const share = suspects.length === 1 ? 0.4 : 0.1
  const limitS = Math.max(
    slowTripS / 2,
    5 * middle(others.map(({ usualS }) => usualS)),
    share * (middle(own.map(({ tripS }) => tripS)) || 0),
  )
  return middle(others.map(({ tripS }) => tripS)) >= limitS
}

function suspicionOf(timeline: Timeline, links: readonly Link[], wait: Episode | undefined): Suspicion {
  const span = hullOf(wait === undefined ? links : [...links, wait])
  const tripOf = (link: Link) => timeline.peak('roundTrip', link.from, link, link.to)
  const slowestS = highest(links.filter(({ isLoss }) => !isLoss).map(tripOf))
  // Keep only the worst links. Healthy links also slow down a little, and a slow link occasionally loses messages.
  const worst = links.filter((link) =>
    link.isLoss ? !(slowestS > 0) || link.activeMs >= sustainedMs : tripOf(link) >= slowestS / 2,
  )
  const suspects = membersOf(worst, wait?.members ?? [])
  const isEverywhere = worst.length > 0 && isSlowElsewhere(timeline, suspects, span)
  const members = isEverywhere ? timeline.members : suspects
  const ends = members.length > 2 && members.length === timeline.members.length ? 'all members' : listText(members)
  const where = members.length === 1 ? `to and from ${ends}` : `between ${ends}`
  const [slowest] = links
    .filter(({ isLoss }) => !isLoss)
    .map((link) => ({ ...link, tripS: tripOf(link) }))
    .sort((a, b) => b.tripS - a.tripS)
  const usualS = slowest ? timeline.usual('roundTrip', slowest.from, span.fromMs, slowest.to) : Number.NaN
  const trip =
    slowest &&
    `the round trip from ${slowest.from} to ${slowest.to} reached ${formatMetric(slowest.tripS, 'seconds')}${Number.isNaN(usualS) ? '' : `, against ${formatMetric(usualS, 'seconds')} before`}`
  const [lossy] = links.filter(({ isLoss }) => isLoss).sort((a, b) => b.activeMs - a.activeMs)
  const loss =
    lossy && `${lossy.from} lost messages or its connection to ${lossy.to} during ${formatDuration(lengthOf(lossy))}`
  const reads = wait && compareWithBaseline(timeline, 'readLatency', wait)
  const isWaiting = wait !== undefined && wait.activeMs >= sustainedMs
  const isLossy = lossy !== undefined && lossy.activeMs >= sustainedMs
  const reports = sumOf(links.map((link) => (link.isLoss ? 0 : link.activeMs / stepMs)))
  const cpu = compareWithBaseline(timeline, 'cpu', { ...span, members: timeline.members })
  const status = compareWithBaseline(timeline, 'statusLatency', { ...span, members: timeline.members })
  const isHostSlow = timeline.members.every(
    (member) => timeline.mean('statusLatency', member, span) >= Math.max(0.05, 3 * status.before),
  )
  // Waiting reads alone blame the network by elimination, so measurements that contradict it count against it.
  const isInferred = trip === undefined && loss === undefined
  const trips = compareWithBaseline(timeline, 'roundTrip', { ...span, fromMs: span.fromMs + reportIntervalMs, members })
  const applied = compareWithBaseline(timeline, 'applied', { ...widened(span, -stepMs), members })
  return {
    ...span,
    members,
    opens:
      isWaiting || isLossy || reports >= 2
        ? isLossy || (reports >= 2 && (slowest?.tripS ?? 0) >= 0.15)
          ? 'warning'
          : 'info'
        : null,
    holdMs: wait === undefined ? reportIntervalMs : 0,
    title: `Slow or lossy network ${where}`,
    summary: `Peer messages ${where} are ${slowest === undefined && loss ? 'lost' : 'slow'}: ${trip ?? loss ?? `reads take ${reads?.text}`}.`,
    nextStep: `Measure latency and packet loss ${where} with \`ping\` or \`mtr\`, and check whether the link is saturated.`,
    clues: [
      trip !== undefined && metricClue(reports >= 2 ? 0.6 : 0.45, 'roundTrip', `As measured by etcd, ${trip}.`),
      loss !== undefined && metricClue(isLossy ? 0.55 : 0.2, 'sendFailures', `${loss}, although both were running.`),
      reads?.clue(
        isWaiting && trip === undefined ? (members.length < timeline.members.length ? 0.55 : 0.45) : 0.3,
        'A majority has fast processes and disks, so the reads may wait for the network.',
      ) ?? false,
      isInferred &&
        trips.during < Math.min(slowTripS, 2 * trips.before) &&
        trips.clue(-0.25, 'A slow network would raise it.'),
      isInferred &&
        applied.during === 0 &&
        applied.others > 0 &&
        applied.clue(-0.25, 'A slow network delays entries, but does not stop them.'),
      isHostSlow && status.clue(-0.35, 'All members also respond late to calls that involve no peer.'),
      cpu.during >= 3 * cpu.before &&
        cpu.during >= 0.1 &&
        cpu.clue(-0.35, 'Busy members also respond late to their peers.'),
    ],
  }
}
