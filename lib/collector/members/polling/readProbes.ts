import { readFailuresMetric, readLatencyMetric, readProbesMetric } from '../../../contract'
import { startTimer } from '../../../core/clock'
import { AppError } from '../../../core/errors'
import type { ResponseHeader } from '../../../etcd/wire/header'
import type { SampleInput } from '../../../store'
import { gauge } from '../metrics/scrape'
import type { KnownMember } from './knownMembers'
import { type MemberRoute, type MemberRoutes, membersBehind } from './memberRoutes'
import { expectedLatencyMs, type Timing } from './statusRound'

/**
 * Sends a linearizable read through each voting member, to measure what that member's clients experience. Status cannot
 * show this, because it involves neither Raft nor the disk. The poll does not wait for these reads.
 */

/** The interval while reads are fast. After a slow or failed read, the member is probed with every poll. */
const idleIntervalMs = 1_900
const deadlineMs = 3_000
/** A read is slow if it takes this much longer than the fastest recent Status call, which is the network delay. */
const slowReadMs = 200
/** The number of recent reads by which a member is judged. */
const readsKept = 6
const tickMs = 50

export interface ProbedRead {
  readonly result: 'fast' | 'slow' | 'failed'
  /** Null if the read was rejected before its deadline, because that time is not a latency. */
  readonly latencyMs: number | null
  /** Missing if the read failed or was denied. */
  readonly header?: ResponseHeader | undefined
}

interface MemberProbe {
  isPending: boolean
  startedMs: number
  /** Newest last. */
  recent: ProbedRead[]
  /** The reads that have ended since `sampledMs`. */
  unsampled: ProbedRead[]
  sampledMs: number
}

export class ReadProbes {
  readonly #routes: Pick<MemberRoutes, 'of'>
  readonly #timing: Timing
  readonly #probes = new Map<string, MemberProbe>()

  constructor(routes: Pick<MemberRoutes, 'of'>, timing: Timing) {
    this.#routes = routes
    this.#timing = timing
  }

  /** Starts the reads that are due. Each member has at most one pending read. */
  probe(members: readonly KnownMember[]): void {
    const nowMs = this.#timing.nowMs()
    for (const id of this.#probes.keys()) if (!members.some((member) => member.id === id)) this.#probes.delete(id)
    for (const member of members) {
      const probe = this.#probes.get(member.id) ?? newProbe(nowMs)
      this.#probes.set(member.id, probe)
      const route = this.#routeOf(member)
      // Reads that failed while a member was down or had no leader say nothing about it after its recovery.
      if (route === null || member.healthy === false) probe.recent = []
      const hasFastReads = probe.recent.every(({ result }) => result === 'fast')
      if (route === null || probe.isPending || (hasFastReads && Math.abs(nowMs - probe.startedMs) < idleIntervalMs))
        continue
      void this.#read(probe, route)
    }
  }

  /** True if the member can be probed, and all its recent reads were fast. */
  hasFastReads(member: KnownMember): boolean {
    return this.#routeOf(member) !== null && this.recent(member.id).every(({ result }) => result === 'fast')
  }

  /** Probes one member now, and returns the response's header. Returns null as soon as the read is slow or fails. */
  async readHeader(member: KnownMember): Promise<ResponseHeader | null> {
    const [probe, route] = [this.#probes.get(member.id), this.#routeOf(member)]
    if (probe === undefined || probe.isPending || route === null) return null
    return new Promise((resolve, reject) => {
      const cancel = startTimer(this.#timing, slowReadMs + expectedLatencyMs(route.latenciesMs), () => resolve(null))
      void this.#read(probe, route).then(resolve, reject).finally(cancel)
    })
  }

  async #read(probe: MemberProbe, route: MemberRoute): Promise<ResponseHeader | null> {
    probe.isPending = true
    probe.startedMs = this.#timing.nowMs()
    const read = await timedRead(route, this.#timing)
    probe.isPending = false
    // Ignore a slow or failed read while the collector is overloaded, because the collector may have caused the delay.
    if (read === null || (read.result !== 'fast' && this.#timing.isOverloaded?.())) return null
    probe.recent = [...probe.recent, read].slice(-readsKept)
    probe.unsampled.push(read)
    return read.header ?? null
  }

  /** True if a member's latest read succeeded slowly. That proves a quorum, even if reads with a shorter deadline fail. */
  get hasSlowSuccess(): boolean {
    return [...this.#probes.values()].some(({ recent }) => recent.at(-1)?.result === 'slow')
  }

  /** The member's latest reads, newest last. */
  recent(memberId: string): readonly ProbedRead[] {
    return this.#probes.get(memberId)?.recent ?? []
  }

  /** Returns the samples for the reads that have ended since the last call. A member without a read has none. */
  takeSamples(members: readonly KnownMember[]): SampleInput[] {
    const nowMs = this.#timing.nowMs()
    return members.flatMap(({ id, name }) => {
      const probe = this.#probes.get(id)
      if (probe === undefined) return []
      const reads = probe.unsampled.splice(0)
      const spanMs = nowMs - probe.sampledMs
      probe.sampledMs = nowMs
      if (reads.length === 0 || spanMs <= 0) return []
      const labels = { member: name, member_id: id }
      const counter = (metric: string, value: number): SampleInput => ({
        metric,
        labels,
        kind: 'counter',
        value,
        spanMs,
      })
      const latenciesMs = reads.flatMap(({ latencyMs }) => latencyMs ?? [])
      const totalMs = latenciesMs.reduce((sum, latencyMs) => sum + latencyMs, 0)
      return [
        counter(readProbesMetric, reads.length),
        counter(readFailuresMetric, reads.filter(({ result }) => result === 'failed').length),
        ...(latenciesMs.length === 0 ? [] : [gauge(readLatencyMetric, totalMs / latenciesMs.length / 1000, labels)]),
      ]
    })
  }

  /** Null for a learner, which serves no linearizable reads, and for a member that is down or behind a balancer. */
  #routeOf({ id, isLearner, liveness, isForeign }: KnownMember): MemberRoute | null {
    if (isLearner || isForeign || liveness === 'silent' || liveness === 'unobserved') return null
    const route = this.#routes.of(id)
    return route !== null && membersBehind(route, this.#timing.nowMs()).length <= 1 ? route : null
  }
}

function newProbe(nowMs: number): MemberProbe {
  return { isPending: false, startedMs: Number.NEGATIVE_INFINITY, recent: [], unsampled: [], sampledMs: nowMs }
}

/** Returns null if the outcome is no evidence about the member. */
async function timedRead(route: MemberRoute, timing: Timing): Promise<ProbedRead | null> {
  const stopwatch = startStopwatch(timing)
  const { header, code } = await route.source.linearizableRead(deadlineMs).then(
    (header) => ({ header, code: null }),
    (error: unknown) => ({ header: undefined, code: error instanceof AppError ? error.code : 'INTERNAL' }),
  )
  const { runningMs, pausedMs } = stopwatch.stop()
  // etcd checks permissions after it confirms the read with a quorum, so a denied read also measures the latency.
  if (code === null || code === 'PERMISSION_DENIED') {
    const distanceMs = route.latenciesMs.length === 0 ? 0 : Math.min(...route.latenciesMs)
    return { result: runningMs - distanceMs >= slowReadMs ? 'slow' : 'fast', latencyMs: runningMs, header }
  }
  if (code === 'UNAUTHENTICATED' || pausedMs > deadlineMs / 2) return null
  return { result: 'failed', latencyMs: runningMs + pausedMs >= deadlineMs - tickMs ? deadlineMs : null }
}

/** Measures elapsed time, minus the periods in which this process was busy or paused and could not read a response. */
function startStopwatch(timing: Timing) {
  const fromMs = timing.elapsedMs()
  let lastTickMs = fromMs
  let pausedMs = 0
  const tick = () => {
    const nowMs = timing.elapsedMs()
    if (nowMs - lastTickMs > 2 * tickMs) pausedMs += nowMs - lastTickMs - tickMs
    lastTickMs = nowMs
  }
  let cancel = startTimer(timing, tickMs, function again() {
    tick()
    cancel = startTimer(timing, tickMs, again)
  })
  return {
    stop() {
      tick()
      cancel()
      return { runningMs: lastTickMs - fromMs - pausedMs, pausedMs }
    },
  }
}
