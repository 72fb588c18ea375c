import { percentText, plural, roundedCountText, secondsText } from './evidenceText'
import type { Reading, SignalName } from './signals'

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
  readonly followerFactor: number
  readonly evidence: (reading: Reading) => string
}

/** etcd's defaults: the leader sends a heartbeat every 0.1 s, and followers start an election after 1 s without one. */
const electionTimeoutS = 1
const heartbeatIntervalS = 0.1

const usually = (text: string | null) => (text === null ? '' : ` (usually ${text})`)
const durationEvidence = (what: string) => (reading: Reading) => {
  const location = reading.to === null ? `on ${reading.member}` : `from ${reading.member} to ${reading.to}`
  const usual = reading.usual === null ? null : secondsText(reading.usual)
  return `${what} ${location} reached ${secondsText(reading.before)} around the change${usually(usual)}`
}
const countEvidence = (describeCount: (count: number, to: string) => string) => (reading: Reading) => {
  const usual =
    reading.usual === null ? null : reading.usual === 0 ? 'none' : `${roundedCountText(reading.usual)} per minute`
  return `${reading.member} ${describeCount(reading.before, reading.to ?? 'its peers')} around the change${usually(usual)}`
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
    followerFactor: 0.5,
    evidence: durationEvidence('WAL fsync p99'),
  },
  {
    kind: 'defragmentation',
    signal: 'defragmentation',
    // A member does not respond while it defragments.
    notable: 0.05,
    decisive: 2 * electionTimeoutS,
    timesUsual: 1,
    weight: 0.85,
    followerFactor: 0.3,
    evidence: (reading) => `${reading.member} defragmented its database for ${secondsText(reading.before)}`,
  },
  {
    kind: 'peer-round-trip',
    signal: 'peerRoundTrip',
    // `notable` is the threshold of etcd's upstream alert.
    notable: 0.15,
    decisive: electionTimeoutS,
    timesUsual: 3,
    weight: 0.8,
    followerFactor: 0.4,
    evidence: durationEvidence('Peer round trip p99'),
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
    followerFactor: 0.3,
    evidence: countEvidence((count) => `sent ${plural(count, 'heartbeat')} late`),
  },
  {
    kind: 'backend-commit',
    signal: 'backendCommit',
    // `notable` is the threshold of etcd's upstream alert. `decisive` is higher than for the WAL, because slow commits
    // delay applies well before they cause an election.
    notable: 0.25,
    decisive: 2 * electionTimeoutS,
    timesUsual: 3,
    weight: 0.65,
    followerFactor: 0.4,
    evidence: durationEvidence('Backend commit p99'),
  },
  {
    kind: 'network-failures',
    signal: 'sendFailures',
    notable: 1,
    decisive: 50,
    timesUsual: 3,
    weight: 0.6,
    followerFactor: 0.6,
    evidence: countEvidence((count, to) => `failed to send ${plural(count, 'message')} to ${to}`),
  },
  {
    kind: 'snapshot',
    signal: 'snapshot',
    // Sending the database to a client or a lagging member competes for disk and network bandwidth.
    notable: 0.5,
    decisive: 30,
    timesUsual: 1,
    weight: 0.5,
    followerFactor: 0.3,
    evidence: (reading) => `${reading.member} sent a snapshot of its database for ${secondsText(reading.before)}`,
  },
  {
    kind: 'cpu',
    signal: 'cpu',
    // The thresholds are in CPU cores. The host's core count is unknown, so high usage alone is never conclusive.
    notable: 0.8,
    decisive: 4,
    timesUsual: 2,
    weight: 0.5,
    followerFactor: 0.3,
    evidence: (reading) => {
      const usual = reading.usual === null ? null : percentText(reading.usual)
      return `${reading.member} used ${percentText(reading.before)} of one core around the change${usually(usual)}`
    },
  },
  {
    kind: 'slow-apply',
    signal: 'slowApply',
    notable: 1,
    decisive: 100,
    timesUsual: 3,
    weight: 0.45,
    followerFactor: 0.4,
    evidence: countEvidence((count) => `applied ${plural(count, 'entry').replace(/entrys$/, 'entries')} slowly`),
  },
  {
    kind: 'compaction',
    signal: 'compactedKeys',
    notable: 10_000,
    decisive: 1_000_000,
    timesUsual: 3,
    weight: 0.4,
    followerFactor: 0.4,
    evidence: countEvidence((count) => `compacted ${plural(count, 'revision')}`),
  },
]

/** The fraction of its weight that a reading scores at `notable`. At `decisive`, it scores the full weight. */
const floorShare = 0.3

/** Returns 0 if the reading is not a cause. The scale is logarithmic, so each doubling adds the same amount. */
export function measuredScore(rule: MeasureRule, reading: Reading, fromLeader: boolean): number {
  if (reading.before < rule.notable || reading.before < rule.timesUsual * (reading.usual ?? 0)) return 0
  const strength = Math.log(reading.before / rule.notable) / Math.log(rule.decisive / rule.notable)
  const grade = floorShare + (1 - floorShare) * Math.min(1, strength)
  return rule.weight * grade * (fromLeader ? 1 : rule.followerFactor)
}
