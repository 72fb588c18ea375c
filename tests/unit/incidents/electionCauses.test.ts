import { describe, expect, it } from 'vitest'
import type { CauseKind } from '@/lib/contract'
import { classificationOf, type LeaderTransition } from '@/lib/contract/clusters/leaderTransition'
import { detectors } from '@/lib/incidents/detectors'
import type { Election, Voter } from '@/lib/incidents/elections/election'
import { rankElection } from '@/lib/incidents/elections/rankElection'
import type { ProcessLifetime } from '@/lib/incidents/timeline/memberHistory'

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

function member(name: string, overrides: Partial<Voter> = {}): Voter {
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

function finding(kind: CauseKind, name: string, score = 0.9) {
  return {
    kind,
    detector: detectors.find((one) => one.kind === kind),
    members: [name],
    score,
    evidence: [],
    summary: `${kind} on ${name}.`,
  }
}

interface Incident {
  readonly transition?: LeaderTransition
  readonly elections?: number
  readonly m1?: Partial<Voter>
  readonly m2?: Partial<Voter>
  readonly m3?: Partial<Voter>
  readonly logged?: Pick<Election, 'transfer' | 'signal'>
  readonly findings?: readonly ReturnType<typeof finding>[]
}

/** m1 was the leader until 2 s before the change, and m2 is the new leader. */
function electionOf({ transition, elections = 1, m1, m2, m3, findings, logged }: Incident): Election {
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
    findings: findings ?? [],
    ...logged,
    hasMetrics: findings !== undefined,
  }
}

const restarted = (start: number): Partial<Voter> => ({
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
    },
    kinds: ['crash'],
    evidence: /without transferring leadership. It restarted 5 s after/,
  },
  {
    name: 'a restart or a slow disk near a transfer is not its cause',
    incident: { transition: 'transfer', m1: restarted(5), findings: [finding('slow-disk', 'm1')] },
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
    incident: { transition: 'transfer', findings: [] },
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
    incident: { m1: { down: [span(-1, 5)] } },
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
    evidence: /^m1 stopped responding$/,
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
      findings: [finding('member-isolated', 'm1')],
    },
    kinds: ['partition'],
    evidence: /did not learn that m2 had been elected$/,
  },
  {
    name: 'a stalled disk without failed connections is not a partition',
    incident: { m1: { leaderless: [span(0, 2)] }, findings: [finding('slow-disk', 'm1')] },
    kinds: ['wal-fsync'],
    evidence: /^slow-disk on m1$/,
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
    name: 'a slow disk of a follower weighs less than a slow network of the leader',
    incident: { findings: [finding('slow-disk', 'm3'), finding('peer-latency', 'm1', 0.6)] },
    kinds: ['peer-round-trip', 'wal-fsync'],
    evidence: /^peer-latency on m1$/,
  },
  {
    name: 'a leader that is being defragmented is not frozen',
    incident: { m1: { down: [span(-1, 5)] }, findings: [finding('defragmentation', 'm1')] },
    kinds: ['defragmentation'],
    evidence: /^defragmentation on m1$/,
  },
  {
    name: 'a write flood counts whichever member receives it',
    incident: { findings: [finding('write-flood', 'm3', 0.7), finding('slow-disk', 'm2')] },
    kinds: ['write-burst', 'wal-fsync'],
    evidence: /^write-flood on m3$/,
  },
  {
    name: 'a watcher leak does not cause an election',
    incident: { findings: [finding('watcher-leak', 'm1')] },
    kinds: ['unknown'],
    evidence: /^No metric was unusual/,
  },
  {
    name: 'normal readings give an unknown cause',
    incident: { findings: [] },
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

describe('rankElection', () => {
  it.each(incidents)('$name', ({ incident, kinds, evidence }) => {
    const causes = rankElection(electionOf(incident))
    expect(causes.map((cause) => cause.kind)).toEqual(kinds)
    expect(causes[0]?.evidence).toMatch(evidence)
    const scores = causes.map((cause) => cause.score)
    expect(scores).toEqual([...scores].sort((a, b) => b - a))
    for (const score of scores) expect(score >= 0 && score <= 1).toBe(true)
    expect(causes[0]?.score === 0).toBe(kinds[0] === 'unknown')
  })
})

it.each<[LeaderTransition, string]>([
  ['inconclusive', 'member-removed'],
  ['crash', 'member-removed'],
  ['shutdown', 'graceful-stop'],
])('a leader that left the member list after a transition of type %s has the cause %s', (transition, kind) => {
  expect(
    rankElection(electionOf({ transition, m1: { wasRemoved: true, lifetimes: [lifetime(-86_400, -900, -5)] } }))[0]
      .kind,
  ).toBe(kind)
})

describe('confidence', () => {
  const silent = { transition: 'unresponsive', m1: { down: [span(-2, 5)] } } as const
  const inLog = (kind: CauseKind) => [{ ...finding(kind, 'm1'), evidence: [{ source: 'log', supports: true }] }]
  const slowDisk = { ...inLog('slow-disk')[0], ...span(-60, 60), opens: 'warning' }
  const [transfer, signal] = [{ kind: 'leader-transfer' }, { kind: 'signal' }]

  it.each<[string, Incident, string]>([
    ['a logged handover', { transition: 'transfer', logged: { transfer } }, 'planned-move confirmed'],
    ['a handover that only polls suggest', { transition: 'transfer' }, 'planned-move possible'],
    [
      'a logged signal and handover',
      { transition: 'shutdown', logged: { transfer, signal } },
      'graceful-stop confirmed',
    ],
    ['a shutdown without a logged signal', { transition: 'shutdown', logged: { transfer } }, 'graceful-stop possible'],
    [
      'a signal without a handover',
      { transition: 'stopped', logged: { signal } },
      'shutdown-without-handover possible',
    ],
    ['a slow disk of the leader', { transition: 'timeout', findings: [slowDisk] }, 'wal-fsync possible'],
    ['a silent leader', silent, 'freeze possible'],
    ['a silent leader that was paused', { ...silent, findings: inLog('cpu-starvation') }, 'freeze possible'],
    ['a silent leader that kept running', { ...silent, findings: inLog('member-isolated') }, 'partition possible'],
    [
      'a write flood at the same time',
      { transition: 'timeout', findings: inLog('write-flood') },
      'write-burst possible',
    ],
  ])('for %s', (_, incident, expected) => {
    const [{ kind, confidence, check }] = rankElection(electionOf(incident))
    expect(`${kind} ${confidence}`).toBe(expected)
    expect(check === null).toBe(confidence === 'confirmed')
  })
})
