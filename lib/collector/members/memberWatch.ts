import { performance } from 'node:perf_hooks'
import type { ClusterSettings } from '../../config/settings'
import type { Restriction } from '../../contract'
import { memberListDeniedMessage, noMetricsMessage, v2InUseMessage } from '../../contract'
import type { Clock } from '../../core/clock'
import { asShown, memberName } from '../../core/cluster/memberName'
import { FailureLog } from '../../core/failureLog'
import type { Log } from '../../core/log'
import { untilSlotMs } from '../../core/time/scheduler'
import type { TimeSpan } from '../../core/time/timeSpan'
import { grantRootCommand } from '../../format/etcdctl'
import { clientUrlStep, clientUrlsAtPeerPort, peerPortText } from '../../format/wrongClientUrls'
import { type LeaderState, resumeLeader } from '../../members/polls/leaderDerivation'
import type { AsyncReader, ClusterRef, SampleInput, StoreWriter } from '../../store'
import { type AuthSigns, authSigns } from '../auth/authSigns'
import type { Membership } from '../etcd/membership'
import type { Overload } from '../overload'
import type { ReadLatency } from '../recording/backfillThrottle'
import { AlarmMemory, clusterAlarms } from './alarms'
import { type ComparisonResults, comparisonRestrictions } from './consistency/agreement'
import type { HashTarget } from './consistency/hashCheck'
import { HashChecker } from './consistency/hashChecker'
import type { RevisionTarget } from './consistency/revisionCheck'
import { RevisionChecker } from './consistency/revisionChecker'
import { etcdTransport } from './etcdTransport'
import { LateHandovers } from './lateHandovers'
import { MemberRecorder } from './memberRecorder'
import { type MembersView, membersView } from './membersView'
import type { MemberTransport } from './memberTransport'
import { clusterSamples } from './metrics/clusterSamples'
import { createHealthChangeDetector } from './metrics/healthChangeDetector'
import { MetricsScraper } from './metrics/metricsScraper'
import { type NamedMetrics, noNamedMetrics } from './metrics/namedMetrics'
import { quorumSamples } from './metrics/quorumSamples'
import { exitSample, stallSample, statusSamples } from './metrics/statusSamples'
import { headOfMajority, reportingReads } from './polledHeads'
import { degradationOf } from './polling/degradation'
import { expireHealth } from './polling/expireHealth'
import { IdleConnections } from './polling/idleConnections'
import type { KnownMember } from './polling/knownMembers'
import { MemberRoutes } from './polling/memberRoutes'
import { QuietCheck, type Renewals } from './polling/quietCheck'
import { ReadProbes } from './polling/readProbes'
import { StallDetector } from './polling/stallDetector'
import { type PollResult, StatusPoller } from './polling/statusPoller'
import { minPollWaitMs, probeQuorum, type Timing } from './polling/statusRound'
import { VitalsTracker } from './polling/vitals'

/**
 * Polls, scrapes and compares the members of one cluster, and stores the results. The loops never throw. A failure
 * becomes the error message of a member or of the cluster, and the next cycle retries.
 */

/** The poll interval while there is no leader. It is short so that the leaderless time is measured precisely. */
const leaderlessPollMs = 150
/** After this many fast polls, a leaderless cluster is polled at the normal interval again. */
const maxFastPolls = 150
/** Only every Nth fast poll includes a linearizable read, because without a quorum it blocks until its deadline. */
const fastPollsPerRead = 6
/** Polls that are more than this many intervals apart leave an unobserved period. */
const pausedAfterIntervals = 5
const pausedAfterMinMs = 5_000
/** The deadline of a read that measures latency. A read that takes longer is slow, and the exact time is not needed. */
const timedReadMs = 2_000
const pollFailed = 'failed to poll the members'

export interface MemberWatchOptions {
  readonly settings: ClusterSettings
  readonly cluster: ClusterRef
  readonly writer: Pick<StoreWriter, 'observeMembers' | 'recordLeaderChange' | 'newestLeader' | 'writeSamples'>
  readonly reader?: Pick<AsyncReader, 'logEntries'> | undefined
  readonly clock: Clock
  readonly log: Log
  readonly failureLog?: FailureLog
  readonly membership?: Membership
  readonly namedMetrics?: () => NamedMetrics
  readonly onView: (view: MembersView) => void
  /** Called with the cluster's revision, and the time at which it was requested. */
  readonly onHead?: (revision: bigint, sentMs: number) => void
  readonly onAuthSigns?: (signs: AuthSigns) => void
  /** An integer that offsets this cluster's polls and scrapes from those of other clusters. See `untilSlotMs`. */
  readonly slot?: number
  readonly overload?: Pick<Overload, 'pollSlowdown' | 'intervalFactor'>
  /** Without it, any write ends a quiet period. */
  readonly renewals?: Renewals
  /** Replaced in tests. */
  readonly transport?: MemberTransport
  readonly elapsedMs?: () => number
}

export interface MemberWatch {
  /** Null before the first poll. */
  view(): MembersView | null
  /** The newest revision that a majority of members has reached. */
  headRevision(): bigint | null
  /** The newest revision that any member reports. */
  newestRevision(): bigint | null
  /** True if the endpoint belongs to a single member whose data differs from the majority. */
  hasDiverged(endpoint: string): boolean
  /** When the member's metrics were last scraped. Null if they have not been. */
  scrapedMs(memberId: string): number | null
  /** When the poll began whose responses `view` shows. Null before the first one. Absent if the source has no members. */
  polledMs?(): number | null
  /** Measures a linearizable read now. Returns null until a read has succeeded. */
  readLatency(): Promise<ReadLatency | null>
  /** Notes that watch events arrived from the endpoint, so its member is not down. */
  noteActivity(endpoint: string, atMs: number): void
  /** Repeats the requests that needed the root role without their long delay. Absent if the source sends none. */
  retryDenied?(): void
  /** Extends the stored member states to the last poll. */
  extendStates(): Promise<void>
  /** Resolves when all loops have ended and their results are stored. Idempotent. */
  stop(): Promise<void>
}

/** At most this many sample writes wait for the database. Further samples are dropped, leaving a gap in the charts. */
const maxPendingSamples = 120

/** The present interval of polls or scrapes. One that the user has set does not adapt. */
export function intervalMsOf(
  job: 'status' | 'metrics',
  settings: ClusterSettings,
  overload: Pick<Overload, 'pollSlowdown' | 'intervalFactor'>,
): number {
  const factor = job === 'status' ? overload.pollSlowdown() : overload.intervalFactor()
  return (settings.fixedIntervals?.includes(job) ? 1 : factor) * settings[`${job}IntervalMs`]
}

export function startMembers(options: MemberWatchOptions): MemberWatch {
  const { settings, cluster, writer, clock, onView, membership, namedMetrics = () => noNamedMetrics } = options
  const { slot, overload = { pollSlowdown: () => 1, intervalFactor: () => 1 } } = options
  const { pollSlowdown: slowdown, intervalFactor } = overload
  const log: Log = (message, level) => options.log(`${settings.name}: ${message}`, level)
  const failureLog = options.failureLog ?? new FailureLog(log)
  const stallDetector = new StallDetector(clock)
  const timing: Timing = {
    nowMs: () => clock.nowMs(),
    sleep: clock.sleep,
    elapsedMs: options.elapsedMs ?? (() => performance.now()),
    awakeMs: () => stallDetector.awakeMs(),
    stallCount: () => stallDetector.stallCount(),
    stalledMs: () => stallDetector.stalledMs(),
    isOverloaded: () => slowdown() > 1,
  }
  const transport = options.transport ?? etcdTransport(settings, clock, namedMetrics, timing.isOverloaded)
  const routes = new MemberRoutes(
    settings.endpoints,
    reportingReads(transport, timing.nowMs, (header, sentMs) => {
      const clusterId = membership?.clusterId ?? lastClusterId
      if (options.onHead && header.clusterId === clusterId) options.onHead(header.revision, sentMs)
    }),
  )
  const pausedAfterMs = () => slowdown() * Math.max(pausedAfterMinMs, settings.statusIntervalMs * pausedAfterIntervals)
  const recorder = new MemberRecorder(cluster, writer, { pausedAfterMs, intervalFactor }, failureLog)
  const vitals = new VitalsTracker(transport, settings.metricsUrls, clock)
  const scraper = new MetricsScraper(vitals, settings.metricsUrls, timing.nowMs, log)
  const readProbes = new ReadProbes(routes, timing)
  const quietCheck = new QuietCheck(readProbes, timing, intervalFactor, options.renewals)
  const idleConnections = new IdleConnections(transport, clock, (member, exit, atMs) =>
    store([exitSample(member, exit)], atMs),
  )
  const hashChecker = new HashChecker(hashTargets, clock, log)
  const revisionChecker = new RevisionChecker(revisionTargets, clock, log)
  const lateHandovers = new LateHandovers(cluster, options.reader)
  const alarmMemory = new AlarmMemory()
  const hasHealthChanged = createHealthChangeDetector()
  const abort = new AbortController()
  const { signal } = abort
  const seenMs = new Map<string, number>()
  const loggedRestrictions = new Set<string>()
  const storing = new Set<Promise<unknown>>()
  let poller: StatusPoller | null = null
  let latest: PollResult | null = null
  let polledMs: number | null = null
  let lastClusterId: string | null = null
  let view: MembersView | null = null
  let quickestReadMs = Number.POSITIVE_INFINITY

  /** Returns the time until a periodic job is due again. `fromMs` is when its last run started. */
  function untilDueMs(interval: 'status' | 'metrics', fromMs: number): number {
    const intervalMs = intervalMsOf(interval, settings, overload)
    const tookMs = timing.elapsedMs() - fromMs
    if (slot === undefined || tookMs >= intervalMs) return intervalMs - tookMs
    return untilSlotMs(clock.nowMs() - tookMs, intervalMs, slot) - tookMs
  }

  /** If the cluster is quiet, checks with one read that nothing changed. False means a full poll is due. */
  async function confirmQuiet(): Promise<boolean> {
    if (settings.fixedIntervals?.includes('status') || idleConnections.leaderDisconnect !== null) return false
    const startedMs = clock.nowMs()
    const memberId = await quietCheck.confirm()
    if (memberId === null || latest === null) return false
    const atMs = clock.nowMs()
    poller?.confirmLeader(memberId, startedMs, atMs)
    latest = { ...latest, atMs }
    polledMs = startedMs
    recorder.enqueue([{ states: latest.stateUpdates.at(-1)?.states ?? [], atMs }], [])
    return true
  }

  async function pollLoop(): Promise<void> {
    const responseTimeoutMs = settings.responseTimeoutMs ?? null
    poller = new StatusPoller({
      idleConnections,
      routes,
      membership,
      vitals,
      timing,
      responseTimeoutMs,
      pausedAfterMs,
      intervalMs: () => intervalMsOf('status', settings, overload),
      resumed: await resumed(),
    })
    let fastPolls = 0
    while (!signal.aborted) {
      const fromMs = timing.elapsedMs()
      if (await confirmQuiet()) {
        await idleConnections.waitForPoll(Math.max(50, untilDueMs('status', fromMs)), signal)
        continue
      }
      try {
        // The first polls after the leader disconnects measure how long the handover takes. They omit the linearizable
        // read, which could delay them. Later polls include the read, to show whether that leader still leads.
        const isLeaving =
          idleConnections.leaderDisconnect !== null && latest?.leader?.isLeading && latest.leader.successor === null
        const withRead = isLeaving ? fastPolls >= fastPollsPerRead : fastPolls % fastPollsPerRead === 0
        const startedMs = clock.nowMs()
        const result = expired(await poller.poll(withRead))
        polledMs = evidenceMs(result.observed.members, startedMs) ?? polledMs
        quietCheck.notePoll(result)
        // A quiet cluster needs no separate probes, because the reads of `confirmQuiet` serve as probes.
        const isProbed = quietCheck.isQuiet && !settings.fixedIntervals?.includes('status')
        if (!signal.aborted && !isProbed) readProbes.probe(result.observed.members)
        applyPoll(result)
        const samples = samplesOf(result)
        if (hasHealthChanged(samples)) store(samples)
        failureLog.succeeded(pollFailed)
      } catch (error) {
        failureLog.failed(pollFailed, error)
      }
      const leader = latest?.leader ?? null
      const isSettled =
        leader === null || (leader.isLeading && leader.successor === null && idleConnections.leaderDisconnect === null)
      const leaderless = !isSettled && latest?.observed.members.some((m) => m.liveness === 'answered') === true
      fastPolls = leaderless ? fastPolls + 1 : 0
      const isFast = leaderless && fastPolls <= maxFastPolls
      const fastMs = Math.min(leaderlessPollMs, settings.statusIntervalMs) - (timing.elapsedMs() - fromMs)
      const waitMs = isFast ? Math.max(20, fastMs) : Math.max(50, untilDueMs('status', fromMs))
      await idleConnections.waitForPoll(waitMs, signal)
    }
  }

  async function resumed(): Promise<LeaderState | null> {
    try {
      const newest = await writer.newestLeader(cluster)
      return newest === null ? null : resumeLeader(newest)
    } catch (error) {
      failureLog.failed('failed to read the last recorded leader', error)
      return null
    }
  }

  function applyPoll(result: PollResult): void {
    const { clusterId } = result.observed
    if (clusterId !== null && lastClusterId !== null && clusterId !== lastClusterId) {
      hashChecker.forget()
      revisionChecker.forget()
      scraper.forget()
      alarmMemory.forget()
    }
    lastClusterId = clusterId ?? lastClusterId
    for (const { endpoint, clusterId: found } of result.observed.foreign) {
      if (latest?.observed.foreign.some((known) => known.endpoint === endpoint)) continue
      log(`cluster ID mismatch: ${endpoint} belongs to cluster ${found}, expected ${clusterId}`, 'warn')
    }
    latest = result
    const head = result.read?.ok && result.leader?.readMs != null ? null : headOfMajority(result.observed)
    if (head !== null) options.onHead?.(head.revision, head.sentMs)
    const voters = result.observed.members.filter(({ isLearner }) => !isLearner)
    if (voters.length > 0) hashChecker.noteMembers(voters.map(({ id }) => id))
    if (result.read?.ok) quickestReadMs = Math.min(quickestReadMs, result.read.latencyMs)
    for (const member of result.observed.members) if (member.liveness === 'answered') seenMs.set(member.id, result.atMs)
    recorder.enqueue(result.stateUpdates, result.changes)
    lateHandovers.noteChanges(result.changes)
    alarmMemory.update(result.observed.members, clusterAlarms(result.observed.members, scraper.alarms).alarms)
    view = viewOf(result)
    onView(view)
  }

  function expired(result: PollResult): PollResult {
    return expireHealth(result, clock.nowMs() - Math.max(pausedAfterMs(), settings.responseTimeoutMs ?? 0))
  }

  /** Returns the view with outdated health reset to unknown. The next poll can take several seconds to replace it. */
  function currentView(): MembersView | null {
    const current = latest && expired(latest)
    if (current !== null && current !== latest) [latest, view] = [current, viewOf(current)]
    return view
  }

  function viewOf(result: PollResult): MembersView {
    const alarms = clusterAlarms(result.observed.members, scraper.alarms)
    const alarmsDenied = result.denying.length > 0 && !alarms.alarmsKnown
    return membersView({
      observed: result.observed,
      leader: result.leader,
      healthy: result.read && (result.read.ok || readProbes.hasSlowSuccess),
      readError: result.read?.error ?? null,
      compactRevision: newer(scraper.compactRevision, hashChecker.compactRevision),
      extras: {
        seenMs,
        quotaBytes: scraper.quotaBytes,
        compared: compared(),
        degradationOf: (member) => degradationOf(member, readProbes.recent(member.id), scraper.restartsOf(member.id)),
      },
      alarms,
      restrictions: [
        ...logNewRestrictions([
          ...(membership?.notices() ?? []),
          ...reloadNotices(settings),
          ...restrictionsOf(result, vitals, settings),
          ...comparisonRestrictions(hashChecker.denied, alarmsDenied, settings),
        ]),
        // The scraper logs this restriction itself.
        ...metricsRestriction(scraper.misconfigured),
      ],
    })
  }

  function logNewRestrictions(restrictions: readonly Restriction[]): readonly Restriction[] {
    for (const { what, remedy } of restrictions) {
      if (loggedRestrictions.has(what)) continue
      loggedRestrictions.add(what)
      log(remedy === null ? what : `${what}. Run: ${remedy}`)
    }
    return restrictions
  }

  function compared(): ComparisonResults {
    const { differences, compared: revisions } = revisionChecker
    return { hashes: hashChecker.hashes, differences, revisions }
  }

  /** Returns the samples that come from a poll, as opposed to a scrape. */
  function samplesOf({ observed, read }: PollResult): SampleInput[] {
    const { members, foreign } = observed
    // No member responded and none is known to be down, so this poll measured nothing.
    const isUnknown = ({ liveness, isLockedOut }: KnownMember) =>
      (liveness === 'awaited' || liveness === 'unobserved') && !isLockedOut
    if (foreign.length === 0 && members.every(isUnknown)) return []
    const alarms = clusterAlarms(members, scraper.alarms)
    return [
      ...statusSamples(members, slowdown() > 1),
      ...quorumSamples(observed, read && (read.ok || readProbes.hasSlowSuccess)),
      ...clusterSamples(members, compared(), alarms, alarmMemory.raised),
    ]
  }

  /** Stores a period in which this process did not run as a sample, which explains the gap in the member timeline. */
  async function recordStall({ fromMs, toMs }: TimeSpan): Promise<void> {
    // Shorter stalls leave no gap, and are common on a busy machine.
    if (toMs - fromMs >= pausedAfterMinMs) {
      const seconds = Math.round((toMs - fromMs) / 1_000)
      log(`etcdscope stalled for ${seconds} s (paused, suspended or short of CPU) and did not poll the members`, 'warn')
    }
    store([stallSample(toMs - fromMs)], toMs)
  }

  /** Stores samples without waiting for the write, because polling matters most when the disk is slow. */
  function store(samples: readonly SampleInput[], atMs = clock.nowMs()): void {
    if (samples.length === 0 || storing.size >= maxPendingSamples) return
    const stored = failureLog.run('failed to store samples', () => writer.writeSamples(cluster, atMs, samples))
    storing.add(stored)
    void stored.finally(() => storing.delete(stored))
  }

  async function scrapeLoop(): Promise<void> {
    while (!signal.aborted) {
      const fromMs = timing.elapsedMs()
      if (latest !== null && latest.observed.clusterId !== null) await scrapeOnce(latest)
      await clock.sleep(latest === null ? 100 : Math.max(100, untilDueMs('metrics', fromMs)), signal)
    }
  }

  async function scrapeOnce(result: PollResult): Promise<void> {
    await failureLog.run('failed to scrape metrics', async () => {
      const members = result.observed.members.filter((m) => m.name !== '' && !m.isForeign)
      const startedMs = clock.nowMs()
      const scraped = await scraper.scrapeAll(members, signal, namedMetrics())
      store([...samplesOf(latest ?? result), ...readProbes.takeSamples(members), ...scraped])
      options.onAuthSigns?.(authSigns(scraped, (latest ?? result).observed, settings.endpoints, startedMs))
      // The log is read in the background, so that a slow database does not delay the scrapes.
      void lateHandovers
        .take(scraped, asShown(members), clock.nowMs())
        .then((planned) => planned.length > 0 && recorder.enqueue([], planned))
    })
  }

  async function readLatency(): Promise<ReadLatency | null> {
    const route = latest?.read ? routes.of(latest.read.memberId) : null
    if (route === null) return null
    const before = performance.eventLoopUtilization()
    const read = await probeQuorum(route, timedReadMs, timing)
    if (read === null) return null
    if (read.ok) quickestReadMs = Math.min(quickestReadMs, read.latencyMs)
    // Subtract the time in which the event loop was busy, because the response may have arrived and waited unread.
    const latencyMs = Math.round(read.latencyMs - performance.eventLoopUtilization(before).active)
    return Number.isFinite(quickestReadMs) ? { latencyMs, usualMs: Math.ceil(quickestReadMs) } : null
  }

  function dbSizeBytes(): number {
    return Math.max(0, ...(latest?.observed.members ?? []).map(({ status }) => Number(status?.dbSizeBytes ?? 0)))
  }

  function hashTargets(): HashTarget[] {
    return (latest?.observed.members ?? []).flatMap(({ id, status, isLearner }) => {
      const route = routes.of(id)
      // Learners do not serve HashKV.
      if (status === null || isLearner || route === null) return []
      return [
        { memberId: id, revision: status.revision, hashKv: (pinned, until) => route.source.hashKv(pinned, until) },
      ]
    })
  }

  function revisionTargets(): RevisionTarget[] {
    return (latest?.observed.members ?? []).map(({ id, status }) => {
      const route = status === null ? null : routes.of(id)
      return {
        memberId: id,
        status: route?.deniedAtMs === null ? () => route.source.status(minPollWaitMs) : null,
        scraped: () => scraper.takeReadings(id),
      }
    })
  }

  const loops = Promise.all([
    stallDetector.run(signal, (stall) => void recordStall(stall)),
    pollLoop(),
    scrapeLoop(),
    hashChecker.run(
      settings.hashIntervalMs,
      signal,
      settings.fixedIntervals?.includes('hash') ? undefined : dbSizeBytes,
    ),
    revisionChecker.run(signal, () => quietCheck.hasEqualRevisions),
  ])
  let stopped: Promise<void> | null = null
  return {
    view: currentView,
    headRevision: () => view?.revision ?? null,
    newestRevision: () =>
      latest?.observed.members.reduce<bigint | null>(
        (newest, { status }) => newer(newest, status?.revision ?? null),
        null,
      ) ?? null,
    hasDiverged(endpoint) {
      const memberId = routes.soleMemberAt(endpoint)
      return view?.members.some(({ id, agrees }) => id === memberId && agrees === false) ?? false
    },
    scrapedMs: (memberId) => scraper.scrapedMs(memberId),
    polledMs: () => polledMs,
    readLatency,
    noteActivity: (endpoint, atMs) => poller?.noteActivity(endpoint, atMs),
    retryDenied() {
      hashChecker.retryDenied()
      routes.retryDenied()
      poller?.retryDenied()
    },
    extendStates: () => recorder.extendStates(),
    stop() {
      stopped ??= (async () => {
        abort.abort()
        await loops
        idleConnections.close()
        await Promise.all([recorder.settle(), ...storing])
        routes.close()
        transport.close?.()
      })()
      return stopped
    },
  }
}

function newer(a: bigint | null, b: bigint | null): bigint | null {
  if (a === null || b === null) return a ?? b
  return a > b ? a : b
}

/** Shows only the first error, because the addresses of a cluster are usually configured alike. */
function metricsRestriction([first, ...more]: readonly string[]): Restriction[] {
  if (first === undefined) return []
  const others = more.length === 0 ? '' : `. The same applies to ${more.length} more`
  return [{ what: `${noMetricsMessage}: ${first.replace(/\.$/, '')}${others}`, remedy: null }]
}

function reloadNotices({ tls, auth }: ClusterSettings): Restriction[] {
  return [tls?.reloadError, auth?.reloadError]
    .filter((error) => error !== undefined)
    .map((error) => ({
      what: `Credentials could not be reloaded. ${error} The previous ones stay in use`,
      remedy: null,
    }))
}

/** Lists the member information that is unavailable to this user or from this network. */
function restrictionsOf(
  { denying, observed }: PollResult,
  vitals: VitalsTracker,
  { endpoints, auth }: ClusterSettings,
): Restriction[] {
  const found: Restriction[] = []
  if (observed.isPartial) found.push({ what: memberListDeniedMessage, remedy: grantRootCommand(endpoints, auth?.user) })
  if (denying.some(({ id }) => vitals.of(id) === null)) {
    const what =
      'The leader, Raft indexes and database sizes are unknown. Status requires the root role, and the client URLs do not serve /metrics. Set metricsUrls'
    found.push({ what, remedy: null })
  }
  if (observed.members.some(({ id }) => vitals.of(id)?.hasV2Writes)) found.push({ what: v2InUseMessage, remedy: null })
  const hidden = observed.members.filter(({ liveness, isLockedOut }) => liveness === 'unobserved' && !isLockedOut)
  // Since etcd 3.6, the peer port serves no gRPC. Such a member is never scraped, so the scraper cannot name the fault.
  const misadvertised = hidden.filter((member) => clientUrlsAtPeerPort(member).length > 0)
  for (const member of misadvertised) {
    const name = memberName(member)
    const what = `${peerPortText(name, clientUrlsAtPeerPort(member))} ${clientUrlStep(name)}`
    found.push({ what, remedy: null })
  }
  const names = hidden
    .filter((member) => !misadvertised.includes(member))
    .map(memberName)
    .join(', ')
  if (names !== '') {
    const what = `Cannot poll these members directly: ${names}. Add an endpoint for each of them`
    found.push({ what, remedy: null })
  }
  return found
}

/** A poll can show late or earlier responses, which say nothing about its own time. Null if it has only earlier ones. */
function evidenceMs(members: readonly KnownMember[], startedMs: number): number | null {
  const requestsMs = members.flatMap(({ requestedMs }) => requestedMs ?? [])
  if (requestsMs.length > 0) return Math.min(startedMs, Math.max(...requestsMs))
  return members.some(({ status }) => status !== null) ? null : startedMs
}
