import type { ClusterSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { type ErrorCode, ScopeError } from '../../core/errors'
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
import { connectionEnd } from '../../etcd/connectionEnd'
import type { HeaderAnswer, MemberSource, MemberTransport, StatusAnswer } from './memberTransport'
import { vitalFamilies } from './vitals'
import { sparseFamilies, wantedFamilies } from './wantedMetrics'

/** The member watch's transport on lib/etcd. */

/** A HashKV walks the whole keyspace on the member: seconds on a large one. */
const hashDeadlineMs = 60_000
const memberListDeadlineMs = 2_000
/** A scrape answers within milliseconds; one that does not is over before the next is due. */
const scrapeDeadlineMs = 3_000
/** With these the member has answered: its connection is as good as before. */
const refusals: ReadonlySet<ErrorCode> = new Set(['PERMISSION_DENIED', 'UNAUTHENTICATED'])
/** What a member says of itself beside what is kept as series. */
const scraped: ReadonlySet<string> = new Set([...wantedFamilies, ...vitalFamilies])

export function etcdTransport(settings: ClusterSettings, clock: Clock): MemberTransport {
  return {
    connect: (endpoint) => new EtcdSource(endpoint, settings, clock),
    connectionEnd: (endpoint, signal) => connectionEnd(endpoint, settings.tls, signal),
    version: (baseUrl, signal) => readServerVersion(baseUrl, settings.tls, signal),
    scrape: (baseUrl, signal) =>
      scrapeMetrics(baseUrl, settings.tls, {
        ...{ signal, clock, deadlineMs: scrapeDeadlineMs },
        ...{ wanted: scraped, sparse: sparseFamilies },
      }),
  }
}

class EtcdSource implements MemberSource {
  readonly #endpoint: string
  readonly #settings: ClusterSettings
  readonly #clock: Clock
  #connection: MemberConnection | null = null

  constructor(endpoint: string, settings: ClusterSettings, clock: Clock) {
    this.#clock = clock
    this.#endpoint = endpoint
    this.#settings = settings
  }

  async status(deadlineMs: number): Promise<StatusAnswer> {
    return await this.#answeredAlone(async (connection) => statusAnswer(await connection.status({ deadlineMs })))
  }

  async header(deadlineMs: number): Promise<HeaderAnswer> {
    // A gRPC proxy answers such reads from its cache, long after etcd is gone, unless they ask for the newest this way.
    const fresh = { serializable: true, revision: -1n }
    return await this.#answeredAlone(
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
    await linearizableRead(this.#open(), { deadlineMs })
  }

  close() {
    this.#connection?.close()
    this.#connection = null
  }

  async #answeredAlone<T>(ask: (connection: MemberConnection) => Promise<T>): Promise<T> {
    const connection = this.#open()
    try {
      return await ask(connection)
    } catch (error) {
      // No other member takes part in the answer, so it is the connection that failed, unless the member refused. A
      // new one tries at once, where the old one would wait out its growing back-off: a member that is back is seen
      // with the next question.
      if (error instanceof ScopeError && refusals.has(error.code)) throw error
      if (this.#connection === connection) this.#connection = null
      connection.close()
      throw error
    }
  }

  #open(): MemberConnection {
    this.#connection ??= connectMember(this.#endpoint, this.#settings, this.#clock)
    return this.#connection
  }
}

/** Status names the quota from 3.6.0 on, but rightly only from 3.6.6 on. */
const quotaIsRight = (version: string) => hasFix(version, ['3.6.6'])

function statusAnswer(response: StatusResponse): StatusAnswer {
  const { header, leaderId, dbSizeInUseBytes, dbSizeQuotaBytes, ...rest } = response
  return {
    ...rest,
    clusterId: header.clusterId,
    memberId: header.memberId,
    revision: header.revision,
    leader: leaderId === '0' ? null : leaderId,
    hasLeader: leaderId !== '0',
    dbSizeInUseBytes: dbSizeInUseBytes === 0 ? null : dbSizeInUseBytes,
    quotaBytes: quotaIsRight(response.version) ? dbSizeQuotaBytes : null,
  }
}
