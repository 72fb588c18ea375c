import { type ClusterSnapshot, type Member, member, noMetricsMessage, unscrapedMembersMessage } from '../../../contract'
import { timeOf } from '../../../core/time/instant'
import { knownBugs } from '../../../etcd/knownBugs'
import type { LeaderChangeInput } from '../../../store'
import type { MembersView } from '../membersView'
import type { ScrapedFamily } from '../memberTransport'
import { scrapedMemberId } from '../metrics/memberScrape'
import { vitalsOf } from '../polling/vitals'

/** One attempt to scrape a member. If it failed, `families` is empty. */
export interface ScrapeResult {
  readonly name: string
  readonly families: readonly ScrapedFamily[]
  readonly latencyMs: number | null
  readonly error: string | null
}

const numberIn = ({ families }: ScrapeResult, metric: string) =>
  families.find(({ name }) => name === metric)?.series[0]?.value ?? null

/** Derives members and leader changes from metrics alone. No metric has the Raft term or shows how a leader left. */
export class ScrapedCluster {
  #members: readonly Member[]
  /** `atMs` is when the member last reported itself as the leader. */
  #leader: { memberId: string; name: string; sinceMs: number | null; atMs: number } | null
  /** Each member's count of leader changes when the leader was last known. */
  readonly #changesSeen = new Map<string, number>()

  /** The stored members identify one that is down at startup, and show whether the leader has changed since. */
  constructor(stored: ClusterSnapshot['members']) {
    this.#members = stored
    const last = stored.find(({ isLeader }) => isLeader)
    this.#leader = last?.seenAt
      ? { memberId: last.id, name: last.name, sinceMs: null, atMs: Date.parse(last.seenAt) }
      : null
  }

  take(results: readonly ScrapeResult[], atMs: number) {
    const responses = results.flatMap((result) => {
      const id = scrapedMemberId(result.families)
      return id === null ? [] : { ...result, id, vitals: vitalsOf(result.families, atMs) }
    })
    const connected = new Set(
      responses.flatMap(({ vitals }) => [...vitals.peers].flatMap(([id, isUp]) => (isUp ? id : []))),
    )
    // A deposed leader can be slow to notice, so a new claim takes precedence over the known leader's.
    const claims = responses.filter(({ vitals }) => vitals.isLeader)
    const leading = claims.find(({ id }) => id !== this.#leader?.memberId) ?? claims[0]
    const changes = leading && claims.length === 1 ? this.#noteLeader(leading, responses, atMs) : []

    const members = results.flatMap((result) => {
      const response = responses.find(({ name }) => name === result.name)
      const before = this.#members.find(({ name }) => name === result.name)
      const { vitals, id = before?.id } = response ?? {}
      if (id === undefined) return []
      const quotaBytes = numberIn(result, 'etcd_server_quota_backend_bytes') ?? 0
      return member.parse({
        ...{ id, name: result.name, clientUrls: [], peerUrls: [], raftTerm: null, hash: null },
        isLeader: id === leading?.id,
        isLearner: vitals?.isLearner ?? before?.isLearner ?? false,
        version: vitals?.version ?? null,
        healthy: vitals?.hasLeader ?? false,
        // A scrape also fails if only the kubelet is down. A member counts as down only if its peers have lost it too.
        observed: vitals !== undefined || (responses.length > 0 && !connected.has(id)),
        latencyMs: response?.latencyMs ?? null,
        error: vitals?.hasLeader === false ? 'Responding, but has no leader' : result.error,
        raftIndex: vitals?.committedIndex?.toString() ?? null,
        raftAppliedIndex: vitals?.appliedIndex?.toString() ?? null,
        revision: numberIn(result, 'etcd_debugging_mvcc_current_revision')?.toFixed() ?? null,
        dbSizeBytes: vitals?.dbSizeBytes ?? null,
        dbSizeInUseBytes: vitals?.dbSizeInUseBytes ?? null,
        quotaBytes: quotaBytes > 0 ? quotaBytes : null,
        noQuota: quotaBytes < 0,
        seenAt: vitals ? timeOf(atMs) : (before?.seenAt ?? null),
        knownBugs: vitals?.version ? knownBugs(vitals.version) : [],
      })
    })
    this.#members = members
    const isPartial =
      members.length < results.length || [...connected].some((id) => !members.some((one) => one.id === id))
    const unexplained = results.find(({ name }) => !members.some((one) => one.name === name && one.observed))
    const view: Pick<MembersView, 'members' | 'leader' | 'restrictions'> = {
      members,
      leader: leading
        ? {
            memberId: leading.id,
            name: leading.name,
            sinceMs: claims.length === 1 ? (this.#leader?.sinceMs ?? null) : null,
          }
        : null,
      restrictions: [
        ...(unexplained
          ? [`${noMetricsMessage}: ${unexplained.error ?? `${unexplained.name} reports no etcd member ID`}`]
          : []),
        ...(isPartial && members.length > 0 ? [unscrapedMembersMessage] : []),
      ].map((what) => ({ what: what.replace(/\.$/, ''), remedy: null })),
    }
    return { view, changes, isPartial }
  }

  #noteLeader(now: ScrapeResult & { id: string }, all: readonly (typeof now)[], atMs: number): LeaderChangeInput[] {
    const countOf = (result: ScrapeResult) => numberIn(result, 'etcd_server_leader_changes_seen_total') ?? 0
    // The count also moves if leadership left and returned between two scrapes. A restart resets it.
    const counted = countOf(now) - (this.#changesSeen.get(now.id) ?? countOf(now))
    this.#changesSeen.clear()
    for (const one of all) this.#changesSeen.set(one.id, countOf(one))
    const before = this.#leader
    const isElected = before !== null && (before.memberId !== now.id || counted !== 0)
    this.#leader = { memberId: now.id, name: now.name, atMs, sinceMs: isElected ? atMs : (before?.sinceMs ?? null) }
    if (!isElected) return []
    return [
      {
        ...{ atMs, term: 0n, planned: false, revision: null, leaderlessMs: Math.max(0, atMs - before.atMs) },
        ...{ fromMemberId: before.memberId, fromName: before.name, toMemberId: now.id, toName: now.name },
        transition: 'metrics',
        elections: Math.max(1, counted),
      },
    ]
  }
}
