import type { ClusterSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { AppError, type ErrorCode } from '../../core/errors'
import {
  connectMember,
  hasFix,
  linearizableRead,
  type MemberConnection,
  probeOf,
  readServerVersion,
  type StatusResponse,
  scrapeMetrics,
} from '../../etcd'
import { connectionEnd } from '../../etcd/connection/connectionEnd'
import type { ResponseHeader } from '../../etcd/wire/header'
import type { MemberSource, MemberStatus, MemberTransport, ScrapedFamily } from './memberTransport'
import { clockOffset } from './metrics/derivedSeries'
import { scrapedMemberId } from './metrics/memberScrape'
import { noNamedMetrics } from './metrics/namedMetrics'
import { createScrapeConnections } from './metrics/scrapeConnections'
import { sparseFamilies, wantedFamilies } from './metrics/wantedMetrics'
import { vitalFamilies } from './polling/vitals'

/** Implements `MemberTransport` with lib/etcd. */

/** HashKV scans the member's entire keyspace, which takes seconds on a large one. */
const hashDeadlineMs = 60_000
const memberListDeadlineMs = 2_000
/** A scrape normally takes milliseconds. A slow one must end before the next is due. */
const scrapeDeadlineMs = 3_000
/** An overloaded collector reads responses late. A timeout would blame the member, and cost a new handshake. */
const overloadedScrapeDeadlineMs = 9_000
/** These errors are responses from the member, so the connection still works. */
const authErrorCodes: ReadonlySet<ErrorCode> = new Set(['PERMISSION_DENIED', 'UNAUTHENTICATED'])
/** The metric families to parse: those that are stored, and those that show a member's current role (`Vitals`). */
export const scrapedFamilies: ReadonlySet<string> = new Set([...wantedFamilies, ...vitalFamilies])

export function etcdTransport(
  settings: ClusterSettings,
  clock: Clock,
  namedMetrics = () => noNamedMetrics,
  isOverloaded = () => false,
): MemberTransport {
  const connections = createScrapeConnections()
  return {
    close: connections.close,
    connect: (endpoint) => new EtcdMemberSource(endpoint, settings, clock, isOverloaded),
    connectionEnd: (endpoint, signal) => connectionEnd(endpoint, settings.tls, signal),
    version: (baseUrl, signal) => readServerVersion(baseUrl, settings.tls, signal),
    async scrape(baseUrl, signal) {
      const named = namedMetrics().families
      const wanted = named.size === 0 ? scrapedFamilies : new Set([...scrapedFamilies, ...named.keys()])
      const sentMs = clock.nowMs()
      const offset: ScrapedFamily[] = []
      const families = await scrapeMetrics(baseUrl, settings.tls, {
        signal,
        clock,
        deadlineMs: isOverloaded() ? overloadedScrapeDeadlineMs : scrapeDeadlineMs,
        wanted,
        sparse: sparseFamilies,
        agent: connections.agentFor(baseUrl),
        onDate: (dateMs) => offset.push(clockOffset(dateMs, sentMs, clock.nowMs())),
        origin: settings.origin,
      })
      connections.noteMember(baseUrl, scrapedMemberId(families))
      return [...families, ...offset]
    },
  }
}

class EtcdMemberSource implements MemberSource {
  readonly #endpoint: string
  readonly #settings: ClusterSettings
  readonly #clock: Clock
  #connection: MemberConnection | null = null
  /** The TLS files that the connection was opened with. It keeps using them when it reconnects. */
  #openedWith: readonly unknown[] = []

  constructor(
    endpoint: string,
    settings: ClusterSettings,
    clock: Clock,
    private readonly isOverloaded: () => boolean,
  ) {
    this.#clock = clock
    this.#endpoint = endpoint
    this.#settings = settings
  }

  async status(deadlineMs: number): Promise<MemberStatus> {
    return await this.#localCall(async (connection) => toMemberStatus(await connection.status({ deadlineMs })))
  }

  async header(deadlineMs: number): Promise<ResponseHeader> {
    // A gRPC proxy serves serializable reads from its cache long after etcd is gone. Revision -1 bypasses the cache.
    const fresh = { serializable: true, revision: -1n }
    return await this.#localCall(
      async (connection) => (await connection.range({ ...probeOf(connection), ...fresh }, { deadlineMs })).header,
    )
  }

  async memberList(clusterId: string) {
    const { header, members } = await this.#open().memberList({ deadlineMs: memberListDeadlineMs })
    return header.clusterId === clusterId ? members : []
  }

  async hashKv(revision: bigint, signal: AbortSignal) {
    return await this.#open().hashKv(revision, { deadlineMs: hashDeadlineMs, signal })
  }

  async linearizableRead(deadlineMs: number) {
    return await linearizableRead(this.#open(), { deadlineMs })
  }

  close() {
    this.#connection?.close()
    this.#connection = null
  }

  async #localCall<T>(call: (connection: MemberConnection) => Promise<T>): Promise<T> {
    const connection = this.#open()
    try {
      return await call(connection)
    } catch (error) {
      // These calls involve no other member, so any error except an auth error means that the connection failed.
      // Replace the connection: a new one has no backoff, so the next request reaches a member that has recovered.
      if (error instanceof AppError && authErrorCodes.has(error.code)) throw error
      // Under overload, the collector may have caused the failure, and new handshakes would prolong the overload.
      if (this.isOverloaded() && this.#tlsFiles().every((file, at) => file === this.#openedWith[at])) throw error
      if (this.#connection === connection) this.#connection = null
      connection.close()
      throw error
    }
  }

  #open(): MemberConnection {
    if (this.#connection === null) this.#openedWith = this.#tlsFiles()
    this.#connection ??= connectMember(this.#endpoint, this.#settings, this.#clock)
    return this.#connection
  }

  #tlsFiles(): unknown[] {
    const { tls } = this.#settings
    return [tls?.ca, tls?.cert, tls?.key]
  }
}

/** Status reports the quota since 3.6.0, but the value is wrong before 3.6.6. */
const reportsCorrectQuota = (version: string) => hasFix(version, ['3.6.6'])

function toMemberStatus(response: StatusResponse): MemberStatus {
  const { header, leaderId, dbSizeInUseBytes, dbSizeQuotaBytes, ...rest } = response
  return {
    ...rest,
    clusterId: header.clusterId,
    memberId: header.memberId,
    revision: header.revision,
    leader: leaderId === '0' ? null : leaderId,
    hasLeader: leaderId !== '0',
    dbSizeInUseBytes: dbSizeInUseBytes === 0 ? null : dbSizeInUseBytes,
    quotaBytes: reportsCorrectQuota(response.version) ? dbSizeQuotaBytes : null,
  }
}
