import type {
  ListedMember,
  MemberStatus,
  MemberTransport,
  ScrapedFamily,
} from '@/lib/collector/members/memberTransport'
import type { Timing } from '@/lib/collector/members/polling/statusRound'
import { AppError } from '@/lib/core/errors'
import { FakeClock } from './fakeClock'

/** A fake member transport. The test sets each member's response and delay. */
export class FakeMembers implements MemberTransport {
  readonly clock = new FakeClock()
  /** The Status response of each endpoint. An endpoint without an entry refuses connections. */
  readonly statuses = new Map<string, MemberStatus | Error | 'hangs'>()
  readonly delaysMs = new Map<string, number>()
  /** The `/metrics` response of each endpoint. */
  readonly metrics = new Map<string, readonly ScrapedFamily[] | Error>()
  /** If true, Status fails with a permission error. */
  unprivileged = false
  list: ListedMember[] = []
  /** Endpoints that reject MemberList, as learners do. */
  rejectsMemberList: ReadonlySet<string> = new Set()
  /** The error that linearizable reads throw, or null if they succeed. */
  readError: Error | null = null
  /** The durations of the next linearizable reads. */
  readDelaysMs: number[] = []
  /** The duration of every read through an endpoint. A read fails if that exceeds its deadline. */
  readonly readLatenciesMs = new Map<string, number>()
  /** If true, MemberList fails with a permission error. */
  deniesMemberList = false
  readonly calls: string[] = []

  readonly timing: Timing = {
    nowMs: this.clock.nowMs,
    sleep: (ms, signal) => this.clock.sleep(ms, signal),
    elapsedMs: this.clock.nowMs,
    awakeMs: this.clock.nowMs,
    stallCount: () => 0,
    stalledMs: () => 0,
  }

  connect(endpoint: string) {
    const respond = async (verb: string, deadlineMs: number): Promise<MemberStatus> => {
      this.calls.push(`${verb} ${endpoint}`)
      const given = this.statuses.get(endpoint) ?? new AppError('UNREACHABLE', `${endpoint} refused the connection`)
      const delayMs = given === 'hangs' ? Number.POSITIVE_INFINITY : (this.delaysMs.get(endpoint) ?? 0)
      if (delayMs > 0) await this.clock.sleep(Math.min(delayMs, deadlineMs))
      if (given === 'hangs' || delayMs > deadlineMs) {
        throw new AppError('UNREACHABLE', `No answer from ${endpoint} within ${deadlineMs / 1000} s.`)
      }
      if (given instanceof Error) throw given
      return given
    }
    return {
      status: async (deadlineMs: number) => {
        const status = await respond('Status', deadlineMs)
        if (this.unprivileged) throw new AppError('PERMISSION_DENIED', 'User u may not call Status')
        return status
      },
      header: (deadlineMs: number) => respond('Range', deadlineMs),
      memberList: async () => {
        this.calls.push(`MemberList ${endpoint}`)
        if (this.rejectsMemberList.has(endpoint)) throw new AppError('UNSUPPORTED', `${endpoint} is a learner`)
        if (this.deniesMemberList) throw new AppError('PERMISSION_DENIED', 'User u may not call MemberList')
        return this.list
      },
      hashKv: () => Promise.reject(new Error('not asked in this test')),
      linearizableRead: async (deadlineMs: number) => {
        this.calls.push(`read ${endpoint}`)
        const delayMs = this.readDelaysMs.shift()
        if (delayMs !== undefined) await this.clock.sleep(delayMs)
        const latencyMs = this.readLatenciesMs.get(endpoint) ?? 0
        if (latencyMs > 0) await this.clock.sleep(Math.min(latencyMs, deadlineMs))
        if (latencyMs > deadlineMs) throw new AppError('UNREACHABLE', `No response from ${endpoint}`)
        if (this.readError !== null) throw this.readError
        const status = this.statuses.get(endpoint)
        return typeof status === 'object' && !(status instanceof Error) ? status : undefined
      },
      close: () => undefined,
    }
  }

  async scrape(baseUrl: string): Promise<readonly ScrapedFamily[]> {
    this.calls.push(`metrics ${baseUrl}`)
    const text = this.metrics.get(baseUrl)
    if (text === undefined) throw new AppError('UNREACHABLE', `${baseUrl} serves no metrics`)
    if (text instanceof Error) throw text
    return text
  }

  async version(): Promise<string | null> {
    return '3.5.30'
  }

  /** Advances the clock until `work` settles. */
  async during<T>(work: Promise<T>, stepMs = 50): Promise<T> {
    let isDone = false
    const done = work.finally(() => {
      isDone = true
    })
    done.catch(() => undefined)
    while (!isDone) await this.clock.advance(isDone ? 0 : stepMs)
    return await done
  }
}

export const urlOf = (id: string) => `http://${id}:2379`

export const listedAs = (id: string, isLearner = false): ListedMember => ({
  id,
  name: `m-${id}`,
  clientUrls: [urlOf(id)],
  peerUrls: [],
  isLearner,
})

export function statusOf(memberId: string, leader: string | null, more: Partial<MemberStatus> = {}): MemberStatus {
  return {
    clusterId: 'c1',
    memberId,
    version: '3.5.30',
    revision: 10n,
    raftTerm: 2n,
    raftIndex: 20n,
    raftAppliedIndex: 20n,
    leader,
    hasLeader: leader !== null,
    isLearner: false,
    dbSizeBytes: 1,
    dbSizeInUseBytes: 1,
    quotaBytes: null,
    errors: [],
    ...more,
  }
}

/** Builds a member's `/metrics` response. */
export function metricsOf(memberId: string, values: Readonly<Record<string, number>>): ScrapedFamily[] {
  const plain = Object.entries(values).map(([name, value]) => ({ name, series: [{ labels: {}, value }] }))
  return [
    { name: 'etcd_server_id', series: [{ labels: { server_id: memberId }, value: 1 }] },
    { name: 'etcd_server_version', series: [{ labels: { server_version: '3.5.30' }, value: 1 }] },
    ...plain,
  ]
}

/** Creates three members with separate addresses. The leader is `a`. */
export function threeMembers(): FakeMembers {
  const members = new FakeMembers()
  members.list = ['c', 'a', 'b'].map((id) => listedAs(id))
  for (const id of ['a', 'b', 'c']) members.statuses.set(urlOf(id), statusOf(id, 'a'))
  return members
}
