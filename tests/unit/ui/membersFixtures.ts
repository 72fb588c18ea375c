import type { Cluster, LeaderChange, Member, MemberState, SeriesResponse } from '@/lib/contract'
import { quorumOf } from '@/lib/contract/clusters/quorum'

/** Fixtures for a healthy three-member cluster with b as the leader. Each builder accepts overrides. */

export const NOW_MS = Date.parse('2026-03-10T14:02:00.000Z')
const ids = { a: '1a', b: '1b', c: '1c' } as const
export type Letter = keyof typeof ids

export function member(letter: Letter, overrides: Partial<Member> = {}): Member {
  return {
    id: ids[letter],
    name: `etcd-${letter}`,
    clientUrls: [`http://10.0.0.1:2379`],
    peerUrls: [],
    isLeader: letter === 'b',
    isLearner: false,
    version: '3.5.30',
    healthy: true,
    observed: true,
    latencyMs: 1.2,
    error: null,
    raftTerm: '118',
    raftIndex: '1000',
    raftAppliedIndex: '1000',
    revision: '900',
    dbSizeBytes: 1000,
    dbSizeInUseBytes: 600,
    quotaBytes: 2000,
    noQuota: false,
    hash: { revision: '890', compactRevision: '1', value: '77', agrees: true },
    agrees: true,
    difference: null,
    seenAt: new Date(NOW_MS).toISOString(),
    knownBugs: [],
    ...overrides,
  }
}

/** A member that does not respond to Status, so its Raft state, revision and version are unknown. */
export function unreachableMember(letter: Letter, error = 'connection refused at 10.0.0.1:2379.'): Member {
  return member(letter, {
    isLeader: false,
    healthy: false,
    latencyMs: null,
    error,
    raftTerm: null,
    raftIndex: null,
    raftAppliedIndex: null,
    revision: null,
    version: null,
    seenAt: new Date(NOW_MS - 60_000).toISOString(),
  })
}

export const threeMembers = (): Member[] => [member('a'), member('b'), member('c')]

/** Builds a cluster whose quorum counts only voting members, as the server does. */
export function clusterOf(members: readonly Member[], overrides: Partial<Cluster> = {}): Cluster {
  const leader = members.find((one) => one.isLeader)
  return {
    name: 'prod',
    clusterId: 'c1',
    epoch: 1,
    source: 'etcd',
    demo: false,
    labels: {},
    version: '3.5.30',
    state: 'live',
    error: null,
    since: new Date(NOW_MS - 3_600_000).toISOString(),
    leader:
      leader === undefined
        ? null
        : { memberId: leader.id, name: leader.name, since: new Date(NOW_MS - 41 * 60_000).toISOString() },
    raftTerm: '118',
    quorum: quorumOf(members, null),
    revision: '900',
    compactRevision: '1',
    storedRevision: '900',
    lagMs: 0,
    firstTime: null,
    epochs: [],
    coverage: [],
    gaps: [],
    dbSizeBytes: 1000,
    dbSizeInUseBytes: 600,
    quotaBytes: 2000,
    noQuota: false,
    quota: { fullAt: null, growthBytesPerDay: null, mainPrefix: null, reclaimableBytes: 400 },
    alarms: [],
    alarmsKnown: true,
    foreign: [],
    backup: null,
    diverged: members.flatMap(({ id, name, agrees }) => (agrees === false ? [{ memberId: id, name }] : [])),
    restrictions: [],
    ...overrides,
  }
}

export function leaderChange(overrides: Partial<LeaderChange> = {}): LeaderChange {
  return {
    at: new Date(NOW_MS - 41 * 60_000).toISOString(),
    term: '118',
    fromMemberId: ids.a,
    fromName: 'etcd-a',
    toMemberId: ids.b,
    toName: 'etcd-b',
    leaderlessMs: 1840,
    planned: false,
    classification: 'unplanned',
    elections: 1,
    revision: '890',
    causes: [],
    ...overrides,
  }
}

/** A member state from `fromS` to `toS`, in seconds relative to NOW_MS. */
export function memberState(letter: Letter, state: MemberState['state'], fromS: number, toS: number): MemberState {
  const at = (s: number) => new Date(NOW_MS + s * 1000).toISOString()
  return { memberId: ids[letter], name: `etcd-${letter}`, state, term: '118', from: at(fromS), to: at(toS) }
}

type Points = SeriesResponse['series'][number]['points']

export function seriesResponse(
  series: readonly { labels: Record<string, string>; points: Points }[],
  stepMs = 5000,
): SeriesResponse {
  return { metric: 'm', unit: 'seconds', stepMs, series: [...series] }
}

export const memberLabels = (letter: Letter, more: Record<string, string> = {}) => ({
  member: `etcd-${letter}`,
  member_id: ids[letter],
  ...more,
})
