import type { Clock } from '../../core/clock'
import type { MemberTransport, ScrapedFamily, StatusAnswer } from './memberTransport'

/**
 * What members say of themselves in `/metrics`, which needs no user and is answered while Status waits for a lock:
 * who leads, for whoever may not ask Status, and a sign of life, for a member that is busy. Every scrape that is made
 * anyway is read too; more are made only when somebody asks.
 */

export interface Vitals {
  readonly atMs: number
  readonly isLeader: boolean
  readonly hasLeader: boolean
  /** Null where the text does not say. */
  readonly isLearner: boolean | null
  readonly version: string | null
  readonly committedIndex: bigint | null
  readonly appliedIndex: bigint | null
  readonly dbSizeBytes: number | null
  readonly dbSizeInUseBytes: number | null
  readonly isDefragmenting: boolean
  /** It has received writes through the v2 API since it started. */
  readonly hasV2Writes: boolean
  /** Other members by id: whether this one is connected with them. */
  readonly peers: ReadonlyMap<string, boolean>
}

const versionMetric = 'etcd_server_version'
const defragmentingMetric = 'etcd_disk_defrag_inflight'
const peersMetric = 'etcd_network_active_peers'
const idMetric = 'etcd_server_id'
/** It counts only requests to `/v2/keys`, while the v2 store's own counter includes membership changes. */
const v2Metric = 'etcd_http_received_total'
/** Families that are read here, beside those that are kept as series. */
export const vitalFamilies: readonly string[] = [versionMetric, defragmentingMetric, peersMetric, idMetric, v2Metric]

/** A member whose metrics do not come within this time is no better known by them. */
const scrapeLimitMs = 700
/** Older scrapes are not evidence of a peer connection. */
const peerReportMs = 120_000
const versionAgainMs = 300_000

export class VitalSigns {
  readonly #transport: MemberTransport
  readonly #metricsUrls: readonly string[]
  readonly #clock: Clock
  readonly #known = new Map<string, Vitals>()
  readonly #versions = new Map<string, { readonly askedMs: number; version: string | null }>()
  /** Where each member's text was found last. */
  readonly #urls = new Map<string, string>()

  /** `metricsUrls` empty: the members' client URLs. */
  constructor(transport: MemberTransport, metricsUrls: readonly string[], clock: Clock) {
    this.#transport = transport
    this.#metricsUrls = metricsUrls
    this.#clock = clock
  }

  of(memberId: string): Vitals | null {
    return this.#known.get(memberId) ?? null
  }

  /** The transport's own scrape, read in passing. */
  async scrape(baseUrl: string, signal: AbortSignal): Promise<readonly ScrapedFamily[]> {
    const families = await this.#transport.scrape(baseUrl, signal)
    const memberId = memberOf(families)
    if (memberId !== null) {
      this.#known.set(memberId, vitalsOf(families, this.#clock.nowMs()))
      this.#urls.set(memberId, baseUrl)
    }
    return families
  }

  /** Asks these members again; resolves when they have answered, or have had their time. */
  async refresh(members: readonly { readonly id: string; readonly endpoint: string | null }[]): Promise<void> {
    const urls = new Set<string>()
    for (const { id, endpoint } of members) {
      const url = this.#urls.get(id)
      if (url !== undefined) urls.add(url)
      else if (this.#metricsUrls.length > 0) for (const one of this.#metricsUrls) urls.add(one)
      else if (endpoint !== null) urls.add(endpoint)
    }
    // A text that does not come is somebody else's to explain: the scraper asks the same addresses, and says so.
    await Promise.all([...urls].map((url) => this.#within(scrapeLimitMs, (signal) => this.scrape(url, signal))))
  }

  /** Where the metrics are not served: what the member answers to anybody who asks its version, once a while. */
  versionOf(memberId: string, endpoint: string): string | null {
    const known = this.#versions.get(memberId)
    if (known === undefined || Math.abs(this.#clock.nowMs() - known.askedMs) >= versionAgainMs) {
      const asked = { askedMs: this.#clock.nowMs(), version: known?.version ?? null }
      this.#versions.set(memberId, asked)
      void this.#within(scrapeLimitMs, async (signal) => {
        asked.version = await this.#transport.version(endpoint, signal)
      })
    }
    return this.#versions.get(memberId)?.version ?? null
  }

  /** Runs what may fail, and ends it after its time. */
  async #within(limitMs: number, work: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
    const done = new AbortController()
    const late = new AbortController()
    void this.#clock.sleep(limitMs, done.signal).then(() => late.abort())
    await work(late.signal).catch(() => undefined)
    done.abort()
  }

  /** Whether any of the `witnesses` has a peer connection to the member. Null if none has recently reported its peers. */
  seenByPeers(memberId: string, witnesses: readonly string[]): boolean | null {
    const reports = witnesses
      .flatMap((id) => (id === memberId ? [] : (this.#known.get(id) ?? [])))
      .filter(({ atMs, peers }) => peers.size > 0 && this.#clock.nowMs() - atMs <= peerReportMs)
    // etcd has no series for a peer that it has not reached since it started, so a missing one means disconnected.
    return reports.length === 0 ? null : reports.some(({ peers }) => peers.get(memberId) === true)
  }

  forgetAllBut(present: ReadonlySet<string>): void {
    for (const map of [this.#known, this.#urls, this.#versions]) {
      for (const id of map.keys()) if (!present.has(id)) map.delete(id)
    }
  }
}

/** Before 3.4 a text does not say whose it is, and is not read. */
function memberOf(families: readonly ScrapedFamily[]): string | null {
  return labelOf(families, idMetric, 'server_id')
}

export function vitalsOf(families: readonly ScrapedFamily[], atMs: number): Vitals {
  const numberIn = (name: string) => {
    const value = families.find((family) => family.name === name)?.series[0]?.value
    return value === undefined || !Number.isFinite(value) ? null : value
  }
  const learner = numberIn('etcd_server_is_learner')
  // An index of 0 is one that is not set yet after a start.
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

/** An answer to a user who may not ask Status, completed with what the member says in its metrics. */
export function completed(answer: StatusAnswer, vitals: Vitals): StatusAnswer {
  return {
    ...answer,
    version: vitals.version,
    leader: vitals.isLeader ? answer.memberId : null,
    hasLeader: vitals.hasLeader,
    isLearner: vitals.isLearner,
    raftIndex: vitals.committedIndex,
    raftAppliedIndex: vitals.appliedIndex,
    dbSizeBytes: vitals.dbSizeBytes,
    dbSizeInUseBytes: vitals.dbSizeInUseBytes,
  }
}
