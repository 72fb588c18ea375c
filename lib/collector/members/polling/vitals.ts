import type { Clock } from '../../../core/clock'
import type { MemberStatus, MemberTransport, ScrapedFamily } from '../memberTransport'

/**
 * A member's state according to `/metrics`. That endpoint needs no authentication, and it responds even while Status
 * waits for a lock. The vitals therefore identify the leader if Status is denied, and show that a busy member is alive.
 * Regular scrapes update the vitals, and `VitalsTracker.refresh` scrapes on demand.
 */

export interface Vitals {
  readonly atMs: number
  readonly isLeader: boolean
  readonly hasLeader: boolean
  /** Null if the metric is missing. */
  readonly isLearner: boolean | null
  readonly version: string | null
  readonly committedIndex: bigint | null
  readonly appliedIndex: bigint | null
  readonly dbSizeBytes: number | null
  readonly dbSizeInUseBytes: number | null
  readonly isDefragmenting: boolean
  /** True if the member has received writes through the v2 API since it started. */
  readonly hasV2Writes: boolean
  /** Whether this member is connected to each peer, by member ID. */
  readonly peers: ReadonlyMap<string, boolean>
}

const versionMetric = 'etcd_server_version'
const defragmentingMetric = 'etcd_disk_defrag_inflight'
const peersMetric = 'etcd_network_active_peers'
const idMetric = 'etcd_server_id'
/** Counts requests to `/v2/keys`. The v2 store's own counter is unsuitable, because it includes membership changes. */
const v2Metric = 'etcd_http_received_total'
/** The families that are read here, in addition to those that are stored as series. */
export const vitalFamilies: readonly string[] = [versionMetric, defragmentingMetric, peersMetric, idMetric, v2Metric]

/** A slower scrape is useless as a liveness check. */
const scrapeLimitMs = 700
/** Older scrapes are not evidence of a peer connection. */
const peerReportMs = 120_000
const versionRefreshMs = 300_000

export class VitalsTracker {
  readonly #transport: MemberTransport
  readonly #metricsUrls: readonly string[]
  readonly #clock: Clock
  readonly #known = new Map<string, Vitals>()
  readonly #versions = new Map<string, { readonly requestedMs: number; version: string | null }>()
  /** The URL at which each member's metrics were last found. */
  readonly #urls = new Map<string, string>()

  /** If `metricsUrls` is empty, the members' client URLs are scraped. */
  constructor(transport: MemberTransport, metricsUrls: readonly string[], clock: Clock) {
    this.#transport = transport
    this.#metricsUrls = metricsUrls
    this.#clock = clock
  }

  of(memberId: string): Vitals | null {
    return this.#known.get(memberId) ?? null
  }

  /** Scrapes through the transport, and updates the member's vitals as a side effect. */
  async scrape(baseUrl: string, signal: AbortSignal): Promise<readonly ScrapedFamily[]> {
    const families = await this.#transport.scrape(baseUrl, signal)
    const memberId = memberOf(families)
    if (memberId !== null) {
      this.#known.set(memberId, vitalsOf(families, this.#clock.nowMs()))
      this.#urls.set(memberId, baseUrl)
    }
    return families
  }

  /** Scrapes these members again. Resolves when all have responded or timed out. */
  async refresh(members: readonly { readonly id: string; readonly endpoint: string | null }[]): Promise<void> {
    const urls = new Set<string>()
    for (const { id, endpoint } of members) {
      const url = this.#urls.get(id)
      if (url !== undefined) urls.add(url)
      else if (this.#metricsUrls.length > 0) for (const one of this.#metricsUrls) urls.add(one)
      else if (endpoint !== null) urls.add(endpoint)
    }
    // Failures are ignored here. The regular scraper uses the same addresses and reports them.
    await Promise.all([...urls].map((url) => this.#withTimeout(scrapeLimitMs, (signal) => this.scrape(url, signal))))
  }

  /** Returns the cached result of an unauthenticated version request, for members that serve no metrics. */
  versionOf(memberId: string, endpoint: string): string | null {
    const known = this.#versions.get(memberId)
    if (known === undefined || Math.abs(this.#clock.nowMs() - known.requestedMs) >= versionRefreshMs) {
      const entry = { requestedMs: this.#clock.nowMs(), version: known?.version ?? null }
      this.#versions.set(memberId, entry)
      void this.#withTimeout(scrapeLimitMs, async (signal) => {
        entry.version = await this.#transport.version(endpoint, signal)
      })
    }
    return this.#versions.get(memberId)?.version ?? null
  }

  async #withTimeout(limitMs: number, work: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
    const done = new AbortController()
    const late = new AbortController()
    void this.#clock.sleep(limitMs, done.signal).then(() => late.abort())
    await work(late.signal).catch(() => undefined)
    done.abort(null)
  }

  /** Whether any member in `witnesses` is connected to `memberId`. Null if none has recently reported its peers. */
  seenByPeers(memberId: string, witnesses: readonly string[]): boolean | null {
    const reports = witnesses
      .flatMap((id) => (id === memberId ? [] : (this.#known.get(id) ?? [])))
      .filter(({ atMs, peers }) => peers.size > 0 && this.#clock.nowMs() - atMs <= peerReportMs)
    // A member exports no series for a peer that it has never reached since startup. That peer counts as disconnected.
    return reports.length === 0 ? null : reports.some(({ peers }) => peers.get(memberId) === true)
  }
}

/** Null before etcd 3.4, whose metrics do not identify the member and are therefore ignored. */
function memberOf(families: readonly ScrapedFamily[]): string | null {
  return labelOf(families, idMetric, 'server_id')
}

export function vitalsOf(families: readonly ScrapedFamily[], atMs: number): Vitals {
  const numberIn = (name: string) => {
    const value = families.find((family) => family.name === name)?.series[0]?.value
    return value === undefined || !Number.isFinite(value) ? null : value
  }
  const learner = numberIn('etcd_server_is_learner')
  // After a start, an index is 0 until it is first set.
  const indexOf = (name: string) => {
    const value = numberIn(name)
    return value === null || value <= 0 ? null : BigInt(Math.round(value))
  }
  const connections = families.find((family) => family.name === peersMetric)?.series ?? []
  return {
    atMs,
    isLeader: numberIn('etcd_server_is_leader') === 1,
    hasLeader: numberIn('etcd_server_has_leader') === 1,
    isLearner: learner === null ? null : learner === 1,
    version: labelOf(families, versionMetric, 'server_version'),
    committedIndex: indexOf('etcd_server_proposals_committed_total'),
    appliedIndex: indexOf('etcd_server_proposals_applied_total'),
    dbSizeBytes: numberIn('etcd_mvcc_db_total_size_in_bytes'),
    dbSizeInUseBytes: numberIn('etcd_mvcc_db_total_size_in_use_in_bytes'),
    isDefragmenting: (numberIn(defragmentingMetric) ?? 0) > 0,
    hasV2Writes: families.some(
      ({ name, series }) =>
        name === v2Metric &&
        series.some(({ labels, value }) => value > 0 && /^(PUT|POST|DELETE)$/.test(labels.method ?? '')),
    ),
    peers: new Map(connections.map(({ labels, value }) => [labels.Remote ?? '', value > 0])),
  }
}

function labelOf(families: readonly ScrapedFamily[], name: string, label: string): string | null {
  return families.find((family) => family.name === name)?.series[0]?.labels[label] ?? null
}

/** Completes a header-only status with the values from the member's metrics. */
export function completeStatus(status: MemberStatus, vitals: Vitals): MemberStatus {
  return {
    ...status,
    version: vitals.version,
    leader: vitals.isLeader ? status.memberId : null,
    hasLeader: vitals.hasLeader,
    isLearner: vitals.isLearner,
    raftIndex: vitals.committedIndex,
    raftAppliedIndex: vitals.appliedIndex,
    dbSizeBytes: vitals.dbSizeBytes,
    dbSizeInUseBytes: vitals.dbSizeInUseBytes,
  }
}
