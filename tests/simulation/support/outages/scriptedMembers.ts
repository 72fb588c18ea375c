import type { MemberStatus, MemberTransport, ScrapedFamily } from '@/lib/collector/members/memberTransport'
import { systemClock as clock } from '@/lib/core/clock'
import { AppError } from '@/lib/core/errors'

/**
 * What the collector observes of members that fail, without the etcd protocol. `scriptedMembers.test.ts` compares these
 * observations with those of real etcd.
 */

export type Condition = 'working' | 'crashed' | 'frozen' | 'partitioned' | 'removed'

interface Member {
  readonly id: string
  readonly name: string
  url: string
  condition: Condition
  startedMs: number
  /** A new process accepts connections, but serves no client before it has joined a quorum. */
  hasJoined: boolean
  /** The state that it had when it last heard a leader. */
  known: { leader: string | null; term: bigint; index: bigint; listed: readonly Member[]; alarmOf: string | null }
}

const electionMs = 1_400
const quotaBytes = 2 * 1024 ** 3
const writesPerSecond = 0.2
/** etcd's own timeout of a request that waits for a leader. */
const requestTimeoutMs = 7_000
const scrapeDeadlineMs = 3_000

export class ScriptedMembers implements MemberTransport {
  readonly members: readonly Member[]
  #leader: Member | null
  #term = 2n
  #index = 100
  #indexedMs = clock.nowMs()
  #alarmOf: string | null = null
  #rejectionsPerSecond = 0
  #rejections = 0
  readonly #changes = new EventTarget()

  /** The first member leads. */
  constructor(names: readonly string[]) {
    this.members = names.map((name, at) => ({
      id: `a${at}`,
      name,
      url: `http://${name}.scripted:2379`,
      condition: 'working',
      startedMs: clock.nowMs() - 86_400_000,
      hasJoined: true,
      known: null,
    }))
    this.#leader = this.members[0]
    this.#replicate()
  }

  get hasLeader(): boolean {
    return this.#leader !== null
  }

  get revision(): bigint {
    this.#replicate()
    return BigInt(Math.floor(this.#index))
  }

  set(name: string, condition: Condition, how: 'abruptly' | 'with a handover' = 'abruptly'): void {
    this.#replicate()
    const member = this.members.find((one) => one.name === name)
    if (member.condition === condition) return
    if (member.condition === 'crashed') Object.assign(member, { startedMs: clock.nowMs(), hasJoined: false })
    if (how === 'with a handover' && member === this.#leader) this.#elect(member)
    member.condition = condition
    if (condition === 'crashed' || condition === 'removed')
      this.#changes.dispatchEvent(new CustomEvent(member.url, { detail: how === 'abruptly' ? 'closed' : 'announced' }))
    if (this.#leader?.condition !== 'working' || !this.#hasQuorum()) this.#leader = null
    this.#replicate()
    setTimeout(() => {
      if (this.#leader === null && this.#hasQuorum()) this.#elect()
      for (const one of this.members)
        if (this.#leader === null || one.condition !== 'working') one.known = { ...one.known, leader: null }
      this.#replicate()
    }, electionMs)
  }

  /** Gives a member that is down another client URL. Nothing listens at the old one any more. */
  move(name: string): void {
    const member = this.members.find((one) => one.name === name)
    member.url = `http://${name}-new.scripted:2379`
  }

  /** The alarm stays with the member that raised it, even after its removal. */
  setFull(isFull: boolean, hasWriters = false): void {
    this.#replicate()
    this.#rejectionsPerSecond = isFull && hasWriters ? 1.7 : 0
    this.#alarmOf = isFull ? this.#leader.id : null
    this.#index += 2
    this.#replicate()
  }

  connect(url: string) {
    const member = this.members.find((one) => one.url === url) ?? this.members[0]
    const status = (deadlineMs: number) => this.#call(url, deadlineMs, () => this.#statusOf(member))
    return {
      status,
      header: status,
      memberList: () =>
        this.#call(url, 2_000, () =>
          member.known.listed.map(({ id, name, url }) => ({
            id,
            name,
            clientUrls: [url],
            peerUrls: [],
            isLearner: false,
          })),
        ),
      hashKv: () => this.#call(url, 60_000, () => ({ hash: 1, compactRevision: 0n })),
      linearizableRead: async (deadlineMs: number) => {
        const untilMs = clock.nowMs() + Math.min(deadlineMs, requestTimeoutMs)
        await status(deadlineMs)
        while (this.#leader === null || member.condition !== 'working') {
          if (clock.nowMs() >= untilMs) throw new AppError('UNREACHABLE', `No response from ${url}`)
          await this.#nextChange(untilMs)
        }
        return this.#statusOf(member)
      },
      close() {},
    }
  }

  connectionEnd(url: string, signal: AbortSignal) {
    const member = this.members.find((one) => one.url === url)
    return new Promise<'announced' | 'closed' | 'failed'>((resolve) => {
      if (!isListening(member)) return resolve('failed')
      this.#changes.addEventListener(url, (event: CustomEvent) => resolve(event.detail), { once: true, signal })
      signal.addEventListener('abort', () => resolve('closed'), { once: true })
    })
  }

  scrape(url: string, signal: AbortSignal): Promise<readonly ScrapedFamily[]> {
    const member = this.members.find((one) => one.url === url)
    return this.#call(url, scrapeDeadlineMs, () => this.#metricsOf(member), signal)
  }

  version = async () => '3.5.30'

  #hasQuorum(): boolean {
    const voters = this.members.filter(({ condition }) => condition !== 'removed')
    return 2 * voters.filter(({ condition }) => condition === 'working').length > voters.length
  }

  #elect(except?: Member): void {
    this.#leader = this.members.find((one) => one.condition === 'working' && one !== except)
    this.#term++
    this.#index++
  }

  /** Advances the writes to now, and passes the state to every member that hears the leader. */
  #replicate(): void {
    const nowMs = clock.nowMs()
    if (this.#leader !== null && this.#alarmOf === null)
      this.#index += ((nowMs - this.#indexedMs) / 1_000) * writesPerSecond
    if (this.#leader !== null) this.#rejections += ((nowMs - this.#indexedMs) / 1_000) * this.#rejectionsPerSecond
    this.#indexedMs = nowMs
    if (this.#leader === null) return
    const listed = this.members.filter(({ condition }) => condition !== 'removed')
    const index = BigInt(Math.floor(this.#index))
    const known = { leader: this.#leader.id, term: this.#term, index, listed, alarmOf: this.#alarmOf }
    for (const one of listed) if (one.condition === 'working') Object.assign(one, { known, hasJoined: true })
  }

  #nextChange = (untilMs: number, signal?: AbortSignal) => clock.sleep(Math.min(500, untilMs - clock.nowMs()), signal)

  async #call<T>(url: string, deadlineMs: number, respond: () => T, signal?: AbortSignal): Promise<T> {
    for (const untilMs = clock.nowMs() + deadlineMs; ; await this.#nextChange(untilMs, signal)) {
      const member = this.members.find((one) => one.url === url)
      if (!isListening(member))
        throw new AppError('UNREACHABLE', `${url} refused the connection`, { detail: { reason: 'refused' } })
      this.#replicate()
      if (member.condition !== 'frozen' && member.hasJoined) return respond()
      if (clock.nowMs() >= untilMs || signal?.aborted)
        throw new AppError('UNREACHABLE', `No response from ${member.url}`)
    }
  }

  #statusOf({ id, known: { leader, term, index, alarmOf } }: Member): MemberStatus {
    const sizeBytes = alarmOf === null ? 1024 ** 2 : quotaBytes
    return {
      clusterId: 'c1',
      memberId: id,
      version: '3.5.30',
      revision: index,
      raftTerm: term,
      raftIndex: index,
      raftAppliedIndex: index,
      leader,
      hasLeader: leader !== null,
      isLearner: false,
      dbSizeBytes: sizeBytes,
      dbSizeInUseBytes: sizeBytes,
      quotaBytes: null,
      errors: [
        ...(leader === null ? ['etcdserver: no leader'] : []),
        ...(alarmOf === null ? [] : [`memberID:${BigInt(`0x${alarmOf}`)} alarm:NOSPACE `]),
      ],
    }
  }

  #metricsOf(member: Member): ScrapedFamily[] {
    const { leader, dbSizeBytes } = this.#statusOf(member)
    const values = {
      etcd_server_has_leader: Number(leader !== null),
      etcd_server_is_leader: Number(leader === member.id),
      etcd_server_is_learner: 0,
      etcd_server_quota_backend_bytes: quotaBytes,
      etcd_mvcc_db_total_size_in_bytes: dbSizeBytes,
      etcd_mvcc_db_total_size_in_use_in_bytes: dbSizeBytes,
      process_start_time_seconds: member.startedMs / 1_000,
    }
    const put = { grpc_type: 'unary', grpc_service: 'etcdserverpb.KV', grpc_method: 'Put' }
    const rejected = { labels: { ...put, grpc_code: 'ResourceExhausted' }, value: Math.floor(this.#rejections) }
    return [
      ...(rejected.value > 0 ? [{ name: 'grpc_server_handled_total', series: [rejected] }] : []),
      { name: 'etcd_server_id', series: [{ labels: { server_id: member.id }, value: 1 }] },
      ...Object.entries(values).map(([name, value]) => ({ name, series: [{ labels: {}, value }] })),
    ]
  }
}

const isListening = (member?: Member) => member !== undefined && !['crashed', 'removed'].includes(member.condition)
