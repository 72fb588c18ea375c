import { describe, expect, it } from 'vitest'
import { classificationOf, type LeaderTransition } from '@/lib/contract/clusters/leaderTransition'
import { rankCauses } from '@/lib/query/leaderCauses/rankCauses'
import type {
  MemberSignals,
  ProcessLifetime,
  Reading,
  SignalName,
  Signals,
  WriteSignals,
} from '@/lib/query/leaderCauses/signals'

/** Times are in seconds relative to the leader change, which is at 12:00:00 UTC. */

const atMs = Date.UTC(2026, 0, 5, 12)
const at = (seconds: number) => atMs + seconds * 1000
const span = (from: number, to: number) => ({ fromMs: at(from), toMs: at(to) })
const lifetime = (start: number, from = start, to = 900): ProcessLifetime => ({
  startMs: at(start),
  firstSeenMs: at(from),
  lastSeenMs: at(to),
})
const oldLifetime = lifetime(-86_400, -900)

function member(name: string, overrides: Partial<MemberSignals> = {}): MemberSignals {
  return {
    memberId: `id-${name}`,
    name,
    down: [],
    leaderless: [],
    respondedMs: overrides.down?.[0]?.toMs ?? atMs,
    wasRemoved: false,
    lifetimes: [oldLifetime],
    ...overrides,
  }
}

function reading(name: string, before: number, usual: number | null, to: string | null = null): Reading {
  return { memberId: `id-${name}`, member: name, to, before, usual }
}

interface Incident {
  readonly transition?: LeaderTransition
  readonly elections?: number
  readonly m1?: Partial<MemberSignals>
  readonly m2?: Partial<MemberSignals>
  readonly m3?: Partial<MemberSignals>
  readonly readings?: Partial<Record<SignalName, readonly Reading[]>>
  readonly writes?: WriteSignals
}

/** m1 was the leader until 2 s before the change, and m2 is the new leader. */
function signalsOf({ transition, elections = 1, m1, m2, m3, readings = {}, writes }: Incident): Signals {
  return {
    change: {
      atMs,
      term: 7n,
      fromMemberId: 'id-m1',
      fromName: 'm1',
      toMemberId: 'id-m2',
      toName: 'm2',
      leaderlessMs: 2_000,
      ...(transition === undefined
        ? { planned: false }
        : { transition, planned: classificationOf({ transition }) === 'planned' }),
      elections,
      revision: 100n,
    },
    lastLedMs: at(-2),
    members: [member('m1', m1), member('m2', m2), member('m3', m3)],
    readings: new Map(Object.entries(readings) as [SignalName, readonly Reading[]][]),
    writes: writes ?? null,
  }
}

const quiet = { walFsync: [reading('m1', 0.004, 0.003), reading('m2', 0.004, 0.003)], cpu: [reading('m1', 0.05, 0.05)] }
const restarted = (start: number): Partial<MemberSignals> => ({
  lifetimes: [lifetime(-86_400, -900, start - 1), lifetime(start)],
})

const incidents: { name: string; incident: Incident; kinds: string[]; evidence: RegExp }[] = [
  {
    name: 'a restarted follower forces an election',
    incident: { transition: 'timeout', elections: 2, m3: restarted(-3) },
    kinds: ['member-rejoin'],
    evidence: /^m3 had restarted/,
  },
  {
    name: 'a crash is neither a rolling restart nor a partition',
    incident: {
      transition: 'crash',
      m1: { down: [span(-1, 6)], leaderless: [span(6, 7)], ...restarted(5) },
      m2: restarted(65),
      m3: restarted(-60),
      readings: { sendFailures: [reading('m2', 50, 0, 'm1')] },
    },
    kinds: ['crash'],
    evidence: /without transferring leadership. It restarted 5 s after/,
  },
  {
    name: 'a restart or a slow disk near a transfer is not its cause',
    incident: { transition: 'transfer', m1: restarted(5), readings: { walFsync: [reading('m1', 1.9, 0.004)] } },
    kinds: ['planned-move'],
    evidence: /became a follower$/,
  },
  {
    name: 'members that were down at different times did not break quorum',
    incident: { m2: { down: [span(-9, -3)] }, m3: { down: [span(-2, 5)] } },
    kinds: ['unknown'],
    evidence: /^No metrics/,
  },
  {
    name: 'a requested leadership transfer',
    incident: { transition: 'transfer', readings: quiet },
    kinds: ['planned-move'],
    evidence: /^m1 transferred leadership to m2 and became a follower$/,
  },
  {
    name: 'a leader that stopped gracefully and is not back yet',
    incident: { transition: 'shutdown', m1: { down: [span(-1, 60)] } },
    kinds: ['graceful-stop'],
    evidence: /^m1 transferred leadership to m2 while shutting down$/,
  },
  {
    name: 'a leader that stopped gracefully and started again',
    incident: { transition: 'shutdown', m1: { down: [span(-1, 6)], ...restarted(5) } },
    kinds: ['graceful-stop'],
    evidence: /shutting down. It restarted 5 s after the change$/,
  },
  {
    name: 'a rolling restart of all three',
    incident: {
      transition: 'shutdown',
      m1: { down: [span(-1, 6)], ...restarted(5) },
      m2: restarted(65),
      m3: restarted(-60),
    },
    kinds: ['rolling-restart', 'graceful-stop'],
    evidence: /^m3, m1 and m2 restarted one after another within 2 min$/,
  },
  {
    name: 'two of three restarting is not a rolling restart',
    incident: { m1: { down: [span(-1, 6)], ...restarted(5) }, m3: restarted(-60) },
    kinds: ['member-restart'],
    evidence: /ended. It restarted 5 s after the change$/,
  },
  {
    name: 'a leader that dies after its turn in a rolling restart',
    incident: {
      m1: { down: [span(-1, 6)], lifetimes: [lifetime(-86_400, -900, -61), lifetime(-60, -50, -2), lifetime(5)] },
      m2: restarted(-40),
      m3: restarted(-20),
    },
    kinds: ['member-restart'],
    evidence: /^The etcd process on m1 ended/,
  },
  {
    name: 'all three starting at once is not a rolling restart',
    incident: { m1: { down: [span(-1, 6)], ...restarted(5) }, m2: restarted(6), m3: restarted(5.5) },
    kinds: ['member-restart'],
    evidence: /^The etcd process on m1 ended/,
  },
  {
    name: 'a rolling restart long after the change does not explain it',
    incident: { m1: { down: [span(-1, 6)] }, m2: restarted(65), m3: restarted(200) },
    kinds: ['freeze'],
    evidence: /without a restart/,
  },
  {
    name: 'a leader that was down for minutes before it restarted',
    incident: { m1: { down: [span(-1, 300)], ...restarted(299) } },
    kinds: ['member-restart'],
    evidence: /restarted 5 min after the change$/,
  },
  {
    name: 'a frozen leader resumes without a restart',
    incident: { m1: { down: [span(-1, 5)] }, readings: { sendFailures: [reading('m2', 50, 0, 'm1')] } },
    kinds: ['freeze'],
    evidence: /^m1 stopped responding and returned without a restart/,
  },
  {
    name: 'a frozen leader that had been restarted some minutes before',
    incident: { m1: { down: [span(-1, 5)], lifetimes: [lifetime(-86_400, -900, -400), lifetime(-390)] } },
    kinds: ['freeze'],
    evidence: /without a restart/,
  },
  {
    name: 'a leader that is down and has not recovered',
    incident: { m1: { down: [span(-1, 60)], respondedMs: null, lifetimes: [lifetime(-86_400, -900, -5)] } },
    kinds: ['member-down'],
    evidence: /No recovery was observed$/,
  },
  {
    name: 'a freeze and a restart are indistinguishable without scrapes',
    incident: { m1: { down: [span(-1, 5)], lifetimes: [] } },
    kinds: ['member-down'],
    evidence: /next seen 5 s after the change$/,
  },
  {
    name: 'a leader cut off from its peers',
    incident: {
      m1: { leaderless: [span(0, 7)] },
      readings: { disconnects: [reading('m2', 2, 0, 'm1')], sendFailures: [reading('m1', 20, 0, 'm3')] },
    },
    kinds: ['partition', 'network-failures'],
    evidence: /Its connections to m2 and m3 failed$/,
  },
  {
    name: 'a stalled disk without failed connections is not a partition',
    incident: { m1: { leaderless: [span(0, 2)] }, readings: { walFsync: [reading('m1', 1.9, 0.004)] } },
    kinds: ['wal-fsync'],
    evidence: /^WAL fsync p99 on m1 reached 1.9 s around the change \(usually 4 ms\)$/,
  },
  {
    name: 'quorum is lost when two of three members are down',
    incident: { m2: { down: [span(-5, -1)] }, m3: { down: [span(-6, -1)] } },
    kinds: ['quorum-lost'],
    evidence: /^m2 and m3 did not respond. A quorum needs 2 of 3 voting members$/,
  },
  {
    name: 'an isolated member with a higher term forces an election',
    incident: { elections: 4, m3: { leaderless: [span(-40, 0)] } },
    kinds: ['member-rejoin'],
    evidence: /^m3 had restarted or lost contact with the leader, and the term then rose by 4/,
  },
  {
    name: 'a slow disk ranks above late heartbeats, which rank above high CPU usage',
    incident: {
      readings: {
        cpu: [reading('m1', 1.2, 0.2)],
        heartbeatFailures: [reading('m1', 4, 0)],
        walFsync: [reading('m1', 1.1, 0.004), reading('m2', 0.2, 0.004)],
      },
    },
    kinds: ['wal-fsync', 'heartbeat-failures', 'cpu'],
    evidence: /p99 on m1 reached 1.1 s/,
  },
  {
    name: 'a slow disk of a follower weighs less than a slow round trip of the leader',
    incident: {
      readings: { walFsync: [reading('m3', 1.5, 0.004)], peerRoundTrip: [reading('m1', 0.9, 0.001, 'm2')] },
    },
    kinds: ['peer-round-trip', 'wal-fsync'],
    evidence: /^Peer round trip p99 from m1 to m2 reached 900 ms/,
  },
  {
    name: 'a defragmentation of the leader',
    incident: { readings: { defragmentation: [reading('m1', 3.2, null)] } },
    kinds: ['defragmentation'],
    evidence: /^m1 defragmented its database for 3.2 s$/,
  },
  {
    name: 'a write burst with its prefixes',
    incident: {
      writes: {
        before: 4_000,
        usual: 20,
        busiest: [
          { label: '/load/', share: 0.92 },
          { label: '/app/', share: 0.05 },
        ],
      },
    },
    kinds: ['write-burst'],
    evidence: /^Writes peaked at 4,000 changes\/s \(usually 20\), mostly in \/load\/ \(92 %\) and/,
  },
  {
    name: 'a slow reading is not a cause if it is usual',
    incident: { readings: { walFsync: [reading('m1', 0.4, 0.3)], cpu: [reading('m1', 3, 2.9)] } },
    kinds: ['unknown'],
    evidence: /^No metric was unusual/,
  },
  {
    name: 'normal readings give an unknown cause',
    incident: { readings: quiet },
    kinds: ['unknown'],
    evidence: /^No metric was unusual/,
  },
  {
    name: 'missing readings are reported as such',
    incident: {},
    kinds: ['unknown'],
    evidence: /^No metrics were collected/,
  },
]

describe('rankCauses', () => {
  it.each(incidents)('$name', ({ incident, kinds, evidence }) => {
    const causes = rankCauses(signalsOf(incident))
    expect(causes.map((cause) => cause.kind)).toEqual(kinds)
    expect(causes[0]?.evidence).toMatch(evidence)
    const scores = causes.map((cause) => cause.score)
    expect(scores).toEqual([...scores].sort((a, b) => b - a))
    for (const score of scores) expect(score >= 0 && score <= 1).toBe(true)
    expect(causes[0]?.score === 0).toBe(kinds[0] === 'unknown')
  })

  it('never gives a worse reading a lower score', () => {
    const scoreAt = (fsync: number) =>
      rankCauses(signalsOf({ readings: { walFsync: [reading('m1', fsync, 0.004)] } }))[0]?.score ?? 0
    const scores = [0.01, 0.1, 0.15, 0.3, 0.6, 1, 4].map(scoreAt)
    expect(scores).toEqual([...scores].sort((a, b) => a - b))
    expect(scores.at(0)).toBe(0)
    expect(scores.at(-1)).toBe(0.9)
  })
})

it.each<[LeaderTransition, string]>([
  ['inconclusive', 'member-removed'],
  ['crash', 'crash'],
  ['shutdown', 'graceful-stop'],
])('a leader that left the member list after a transition of type %s has the cause %s', (transition, kind) => {
  expect(
    rankCauses(signalsOf({ transition, m1: { wasRemoved: true, lifetimes: [lifetime(-86_400, -900, -5)] } }))[0].kind,
  ).toBe(kind)
})
