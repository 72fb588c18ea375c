import type { Reading, SignalName } from './signals'
import { countWords, percentWords, plural, secondsWords } from './words'

/**
 * Scores a metric from the minute before a leader was lost as a possible cause. A reading is not a cause if it is below
 * `notable`, or below `timesUsual` times the member's usual value. `weight` is the maximum score. Signals that block
 * the leader's heartbeats weigh more than signals that only accompany the problem.
 */
export interface MeasureRule {
  readonly kind: string
  readonly signal: SignalName
  /** The score rises from `notable` to `decisive`. Both are in the metric's own unit. */
  readonly notable: number
  readonly decisive: number
  readonly timesUsual: number
  readonly weight: number
  /** Multiplies the score if the reading is from a member other than the leader. */
  readonly elsewhere: number
  readonly words: (reading: Reading) => string
}

/** etcd's defaults: the leader sends a heartbeat every 0.1 s, and followers start an election after 1 s without one. */
const electionTimeoutS = 1
const heartbeatIntervalS = 0.1

const usually = (words: string | null) => (words === null ? '' : ` (usually ${words})`)
const secondsOf = (what: string) => (reading: Reading) => {
  const whose = reading.to === null ? `on ${reading.member}` : `from ${reading.member} to ${reading.to}`
  const usual = reading.usual === null ? null : secondsWords(reading.usual)
  return `${what} ${whose} reached ${secondsWords(reading.before)} around the change${usually(usual)}`
}
const countOf = (did: (count: number, to: string) => string) => (reading: Reading) => {
  const usual = reading.usual === null ? null : reading.usual === 0 ? 'none' : `${countWords(reading.usual)} per minute`
  return `${reading.member} ${did(reading.before, reading.to ?? 'its peers')} around the change${usually(usual)}`
}

export const measureRules: readonly MeasureRule[] = [
  {
    kind: 'wal-fsync',
    signal: 'walFsync',
    // A leader syncs its WAL before it sends the next heartbeat.
    notable: heartbeatIntervalS,
    decisive: electionTimeoutS,
    timesUsual: 3,
    weight: 0.9,
    elsewhere: 0.5,
    words: secondsOf('WAL fsync p99'),
  },
  {
    kind: 'defragmentation',
    signal: 'defragmentation',
    // A member does not respond while it defragments.
    notable: 0.05,
    decisive: 2 * electionTimeoutS,
    timesUsual: 1,
    weight: 0.85,
    elsewhere: 0.3,
    words: (reading) => `${reading.member} defragmented its database for ${secondsWords(reading.before)}`,
  },
  {
    kind: 'peer-round-trip',
    signal: 'peerRoundTrip',
    // The threshold of etcd's upstream alert.
    notable: 0.15,
    decisive: electionTimeoutS,
    timesUsual: 3,
    weight: 0.8,
    elsewhere: 0.4,
    words: secondsOf('Peer round trip p99'),
  },
  {
    kind: 'heartbeat-failures',
    signal: 'heartbeatFailures',
    // A failure is a heartbeat that was delayed by more than twice its interval. Ten intervals are one election
    // timeout.
    notable: 1,
    decisive: 10,
    timesUsual: 3,
    weight: 0.7,
    elsewhere: 0.3,
    words: countOf((count) => `sent ${plural(count, 'heartbeat')} late`),
  },
  {
    kind: 'backend-commit',
    signal: 'backendCommit',
    // The threshold of etcd's upstream alert. Commits do not block the WAL, so they slow applies before they cause an
    // election.
    notable: 0.25,
    decisive: 2 * electionTimeoutS,
    timesUsual: 3,
    weight: 0.65,
    elsewhere: 0.4,
    words: secondsOf('Backend commit p99'),
  },
  {
    kind: 'network-failures',
    signal: 'sendFailures',
    notable: 1,
    decisive: 50,
    timesUsual: 3,
    weight: 0.6,
    elsewhere: 0.6,
    words: countOf((count, to) => `failed to send ${plural(count, 'message')} to ${to}`),
  },
  {
    kind: 'snapshot',
    signal: 'snapshot',
    // Sending the database to a client or a lagging member competes for disk and network bandwidth.
    notable: 0.5,
    decisive: 30,
    timesUsual: 1,
    weight: 0.5,
    elsewhere: 0.3,
    words: (reading) => `${reading.member} sent a snapshot of its database for ${secondsWords(reading.before)}`,
  },
  {
    kind: 'cpu',
    signal: 'cpu',
    // In cores. The number of cores is unknown, so high usage alone is never conclusive.
    notable: 0.8,
    decisive: 4,
    timesUsual: 2,
    weight: 0.5,
    elsewhere: 0.3,
    words: (reading) => {
      const usual = reading.usual === null ? null : percentWords(reading.usual)
      return `${reading.member} used ${percentWords(reading.before)} of one core around the change${usually(usual)}`
    },
  },
  {
    kind: 'slow-apply',
    signal: 'slowApply',
    notable: 1,
    decisive: 100,
    timesUsual: 3,
    weight: 0.45,
    elsewhere: 0.4,
    words: countOf((count) => `applied ${plural(count, 'entry').replace(/entrys$/, 'entries')} slowly`),
  },
  {
    kind: 'compaction',
    signal: 'compactedKeys',
    notable: 10_000,
    decisive: 1_000_000,
    timesUsual: 3,
    weight: 0.4,
    elsewhere: 0.4,
    words: countOf((count) => `compacted ${plural(count, 'revision')}`),
  },
]

/** The fraction of its weight that a reading scores at `notable`. At `decisive`, it scores the full weight. */
const floorShare = 0.3

/** Returns 0 if the reading is not a cause. The scale is logarithmic, so each doubling adds the same amount. */
export function measuredScore(rule: MeasureRule, reading: Reading, fromLeader: boolean): number {
  if (reading.before < rule.notable || reading.before < rule.timesUsual * (reading.usual ?? 0)) return 0
  const reach = Math.log(reading.before / rule.notable) / Math.log(rule.decisive / rule.notable)
  const grade = floorShare + (1 - floorShare) * Math.min(1, reach)
  return rule.weight * grade * (fromLeader ? 1 : rule.elsewhere)
}
