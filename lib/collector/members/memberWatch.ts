import { performance } from 'node:perf_hooks'
import type { ClusterSettings } from '../../config/settings'
import type { Restriction } from '../../contract'
import { v2InUse } from '../../contract'
import type { Clock } from '../../core/clock'
import type { Log } from '../../core/log'
import { Troubles } from '../../core/troubles'
import type { ClusterRef, RecordWriter, SampleInput } from '../../store'
import type { Membership } from '../etcd/membership'
import type { ReadLatency } from '../holdBack'
import { type Compared, comparisonRestrictions } from './agreement'
import { AlarmMemory, clusterAlarms } from './alarms'
import { clusterSamples } from './clusterSamples'
import { etcdTransport } from './etcdTransport'
import { expireHealth } from './expireHealth'
import type { HashTarget } from './hashCheck'
import { HashChecker } from './hashChecker'
import { LeaderConnection } from './leaderConnection'
import { type LeaderState, resumeLeader } from './leaderDerivation'
import { MemberRecorder } from './memberRecorder'
import { MemberRoutes } from './memberRoutes'
import { type MembersView, membersView } from './membersView'
import type { MemberTransport } from './memberTransport'
import { MetricsScraper } from './metricsScraper'
import { OwnTime, type Standstill } from './ownTime'
import { createPromptness } from './promptSamples'
import { quorumSamples } from './quorumSamples'
import type { RevisionTarget } from './revisionCheck'
import { RevisionChecker } from './revisionChecker'
import { type PollResult, StatusPoller } from './statusPoller'
import { lookMs, readThrough, type Timing } from './statusRound'
import { standstillSample, statusSamples } from './statusSamples'
import { VitalSigns } from './vitals'

/**
 * Polls, scrapes and compares the members of one cluster, and stores the results. The loops never throw. A failure
 * becomes the error message of a member or of the cluster, and the next cycle retries.
 */

/** The poll interval while there is no leader. It is short so that the leaderless time is measured precisely. */
const leaderlessLookMs = 150
/** After this many fast polls, a leaderless cluster is polled at the normal interval again. */
const leaderlessQuickLooks = 150
/** Without a quorum a read blocks until its deadline, so only some fast polls include one. */
const quickLooksPerRead = 6
/** Polls that are more than this many intervals apart leave an unobserved period. */
const pausedAfterIntervals = 5
const pausedAfterMinMs = 5_000
/** The deadline for a latency measurement. A longer read is known to be slow. */
const timedReadMs = 2_000
const notLooked = 'failed to poll the members'

export interface MemberWatchOptions {
  readonly settings: ClusterSettings
  readonly cluster: ClusterRef
  readonly writer: Pick<RecordWriter, 'observeMembers' | 'recordLeaderChange' | 'newestLeader' | 'writeSamples'>
  readonly clock: Clock
  readonly log: Log
  /** The cluster's failure log. Defaults to a new one. */
  readonly troubles?: Troubles
  readonly membership?: Membership
  readonly onView: (view: MembersView) => void
  /** Called when samples are stored, so that other pending writes can share the commit. */
  readonly onWrite?: () => void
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
  /** Measures a linearizable read now. Returns null until a read has succeeded. */
  readLatency(): Promise<ReadLatency | null>
  /** Notes that watch events arrived from the endpoint, so its member is not down. */
  heard(endpoint: string): void
  /** Extends the stored member states to the last poll. */
  grow(): Promise<void>
  /** Resolves when all loops have ended and their results are stored. Idempotent. */
  stop(): Promise<void>
}

/** Sample writes that can wait for the database. Later samples are dropped, which leaves a gap in the charts. */
const maxPendingSamples = 120

export function startMembers(options: MemberWatchOptions): MemberWatch {
  const { settings, cluster, writer, clock, onView, membership } = options
  const log: Log = (message, level) => options.log(`${settings.name}: ${message}`, level)
  const troubles = options.troubles ?? new Troubles(log)
  const own = new OwnTime(clock)
  const timing: Timing = {
    nowMs: () => clock.nowMs(),
    sleep: (ms, signal) => clock.sleep(ms, signal),
    elapsedMs: options.elapsedMs ?? (() => performance.now()),
    awakeMs: () => own.awakeMs(),
    standstills: () => own.standstills(),
    stoodStillMs: () => own.stoodStillMs(),
  }
  const transport = options.transport ?? etcdTransport(settings, clock)
  const routes = new MemberRoutes(settings.endpoints, transport)
  const pausedAfterMs = Math.max(pausedAfterMinMs, settings.statusIntervalMs * pausedAfterIntervals)
  const recorder = new MemberRecorder(cluster, writer, pausedAfterMs, troubles)
  const vitals = new VitalSigns(transport, settings.metricsUrls, clock)
  const scraper = new MetricsScraper(vitals, settings.metricsUrls, timing.nowMs, log)
  const leaderConnection = new LeaderConnection(transport, clock)
  const hashChecker = new HashChecker(hashTargets, clock, log)
  const revisionChecker = new RevisionChecker(revisionTargets, clock, log)
  const alarmMemory = new AlarmMemory()
  const isNews = createPromptness()
  const abort = new AbortController()
  const { signal } = abort
  const seenMs = new Map<string, number>()
  const saidRestrictions = new Set<string>()
  const storing = new Set<Promise<unknown>>()
  let poller: StatusPoller | null = null
  let latest: PollResult | null = null
  let lastClusterId: string | null = null
  let view: MembersView | null = null
  let quickestReadMs = Number.POSITIVE_INFINITY

  async function pollLoop(): Promise<void> {
    const answerMs = settings.answerTimeoutMs ?? null
    poller = new StatusPoller({
      leaderConnection,
      routes,
      membership,
      vitals,
      timing,
      answerMs,
      pausedAfterMs,
      resumed: await resumed(),
    })
    let quickLooks = 0
    while (!signal.aborted) {
      const fromMs = timing.elapsedMs()
      try {
        // A read could delay the first polls after a disconnect, which time the handover. Later reads show whether the
        // disconnected leader still leads.
        const isLeaving =
          leaderConnection.disconnect !== null && latest?.leader?.holds && latest.leader.successor === null
        const withRead = isLeaving ? quickLooks >= quickLooksPerRead : quickLooks % quickLooksPerRead === 0
        const result = expired(await poller.poll(withRead))
        take(result)
        const samples = samplesOf(result)
        if (isNews(samples)) store(samples)
        troubles.over(notLooked)
      } catch (error) {
        troubles.failed(notLooked, error)
      }
      const leader = latest?.leader ?? null
      const isSettled =
        leader === null || (leader.holds && leader.successor === null && leaderConnection.disconnect === null)
      const leaderless = !isSettled && latest?.census.members.some((m) => m.sight === 'answered') === true
      quickLooks = leaderless ? quickLooks + 1 : 0
      const quick = leaderless && quickLooks <= leaderlessQuickLooks
      const intervalMs = quick ? Math.min(leaderlessLookMs, settings.statusIntervalMs) : settings.statusIntervalMs
      await leaderConnection.waitForPoll(Math.max(quick ? 20 : 50, intervalMs - (timing.elapsedMs() - fromMs)), signal)
    }
  }

  async function resumed(): Promise<LeaderState | null> {
    try {
      const newest = await writer.newestLeader(cluster)
      return newest === null ? null : resumeLeader(newest)
    } catch (error) {
      troubles.failed('failed to read the last recorded leader', error)
      return null
    }
  }

  function take(result: PollResult): void {
    const { clusterId } = result.census
    if (clusterId !== null && lastClusterId !== null && clusterId !== lastClusterId) {
      hashChecker.forget()
      revisionChecker.forget()
      scraper.forget()
      alarmMemory.forget()
    }
    lastClusterId = clusterId ?? lastClusterId
    for (const { endpoint, clusterId: found } of result.census.foreign) {
      if (latest?.census.foreign.some((known) => known.endpoint === endpoint)) continue
      log(`cluster ID mismatch: ${endpoint} belongs to cluster ${found}, expected ${clusterId}`, 'warn')
    }
    latest = result
    if (result.read?.ok) quickestReadMs = Math.min(quickestReadMs, result.read.latencyMs)
    for (const member of result.census.members) if (member.sight === 'answered') seenMs.set(member.id, result.atMs)
    recorder.take(result.lanes, result.changes)
    alarmMemory.take(result.census.members, clusterAlarms(result.census.members, scraper.alarms).alarms)
    view = viewOf(result)
    onView(view)
  }

  function expired(result: PollResult): PollResult {
    return expireHealth(result, clock.nowMs() - Math.max(pausedAfterMs, settings.answerTimeoutMs ?? 0))
  }

  /** A poll can wait for several seconds, so evidence also expires between polls. */
  function currentView(): MembersView | null {
    const current = latest && expired(latest)
    if (current !== null && current !== latest) [latest, view] = [current, viewOf(current)]
    return view
  }

  function viewOf(result: PollResult): MembersView {
    const alarms = clusterAlarms(result.census.members, scraper.alarms)
    return membersView({
      census: result.census,
      leader: result.leader,
      healthy: result.read?.ok ?? null,
      readError: result.read?.error ?? null,
      compactRevision: newer(scraper.compactRevision, hashChecker.compactRevision),
      extras: { seenMs, quotaBytes: scraper.quotaBytes, compared: compared() },
      alarms,
      restrictions: [
        ...said([
          ...(membership?.notices() ?? []),
          ...reloadNotices(settings),
          ...restrictionsOf(result, vitals),
          ...comparisonRestrictions(hashChecker.denied, isRefused(result) && !alarms.alarmsKnown, settings.auth?.user),
        ]),
        // The scraper logs this restriction itself.
        ...metricsRestriction(scraper.misplaced),
      ],
    })
  }

  /** Logs each restriction when it is new. */
  function said(restrictions: readonly Restriction[]): readonly Restriction[] {
    for (const { what, remedy } of restrictions) {
      if (saidRestrictions.has(what)) continue
      saidRestrictions.add(what)
      log(remedy === null ? what : `${what}. Run: ${remedy}`)
    }
    return restrictions
  }

  function compared(): Compared {
    const { differences, compared: revisions } = revisionChecker
    return { hashes: hashChecker.hashes, differences, revisions }
  }

  /** Returns the samples that come from a poll, as opposed to a scrape. */
  function samplesOf({ census, read }: PollResult): SampleInput[] {
    const { members, foreign } = census
    // No member responded and none is known to be down, so this poll measured nothing.
    if (foreign.length === 0 && members.every(({ sight }) => sight === 'awaited' || sight === 'unobserved')) return []
    const alarms = clusterAlarms(members, scraper.alarms)
    return [
      ...statusSamples(members, read),
      ...quorumSamples(census, read?.ok ?? null),
      ...clusterSamples(members, compared(), alarms, alarmMemory.raised),
    ]
  }

  /** Stores a stall as a sample, which explains the gap in the member timeline. */
  async function stoodStill({ fromMs, toMs }: Standstill): Promise<void> {
    // Shorter stalls leave no gap, and are common on a busy machine.
    if (toMs - fromMs >= pausedAfterMinMs) {
      const seconds = Math.round((toMs - fromMs) / 1_000)
      log(`etcdscope stalled for ${seconds} s (paused, suspended or short of CPU) and did not poll the members`, 'warn')
    }
    store([standstillSample(toMs - fromMs)], toMs)
  }

  /** Does not wait, because polling matters most when the disk is slow. */
  function store(samples: readonly SampleInput[], atMs = clock.nowMs()): void {
    if (samples.length === 0 || storing.size >= maxPendingSamples) return
    options.onWrite?.()
    const stored = troubles.during('failed to store samples', () => writer.writeSamples(cluster, atMs, samples))
    storing.add(stored)
    void stored.finally(() => storing.delete(stored))
  }

  async function scrapeLoop(): Promise<void> {
    while (!signal.aborted) {
      const fromMs = timing.elapsedMs()
      if (latest !== null && latest.census.clusterId !== null) await scrapeOnce(latest)
      const elapsedMs = timing.elapsedMs() - fromMs
      await clock.sleep(latest === null ? 100 : Math.max(100, settings.metricsIntervalMs - elapsedMs), signal)
    }
  }

  async function scrapeOnce(result: PollResult): Promise<void> {
    await troubles.during('failed to scrape metrics', async () => {
      const members = result.census.members.filter((m) => m.name !== '' && !m.isForeign)
      const scraped = await scraper.round(members, signal)
      store([...samplesOf(latest ?? result), ...scraped])
    })
  }

  async function readLatency(): Promise<ReadLatency | null> {
    const route = latest?.read ? routes.of(latest.read.memberId) : null
    if (route === null) return null
    const before = performance.eventLoopUtilization()
    const read = await readThrough(route, timedReadMs, timing)
    if (read === null) return null
    if (read.ok) quickestReadMs = Math.min(quickestReadMs, read.latencyMs)
    // Subtracts the time in which the event loop was busy, because the response may have been waiting for it.
    const latencyMs = Math.round(read.latencyMs - performance.eventLoopUtilization(before).active)
    return Number.isFinite(quickestReadMs) ? { latencyMs, usualMs: Math.ceil(quickestReadMs) } : null
  }

  function hashTargets(): HashTarget[] {
    return (latest?.census.members ?? []).flatMap(({ id, status, isLearner }) => {
      const route = routes.of(id)
      // Learners do not serve HashKV.
      if (status === null || isLearner || route === null) return []
      return [
        { memberId: id, revision: status.revision, hashKv: (pinned, until) => route.source.hashKv(pinned, until) },
      ]
    })
  }

  function revisionTargets(): RevisionTarget[] {
    return (latest?.census.members ?? []).map(({ id, status }) => {
      const route = status === null ? null : routes.of(id)
      return {
        memberId: id,
        status: route?.refusedAtMs === null ? () => route.source.status(lookMs) : null,
        scraped: () => scraper.takeLooks(id),
      }
    })
  }

  const loops = Promise.all([
    own.run(signal, (standstill) => void stoodStill(standstill)),
    pollLoop(),
    scrapeLoop(),
    hashChecker.run(settings.hashIntervalMs, signal),
    revisionChecker.run(signal),
  ])
  let stopped: Promise<void> | null = null
  return {
    view: currentView,
    headRevision: () => view?.revision ?? null,
    newestRevision: () =>
      latest?.census.members.reduce<bigint | null>(
        (newest, { status }) => newer(newest, status?.revision ?? null),
        null,
      ) ?? null,
    hasDiverged(endpoint) {
      const memberId = routes.behind(endpoint)
      return view?.members.some(({ id, agrees }) => id === memberId && agrees === false) ?? false
    },
    readLatency,
    heard: (endpoint) => poller?.heard(endpoint),
    grow: () => recorder.grow(),
    stop() {
      stopped ??= (async () => {
        abort.abort()
        await loops
        await Promise.all([recorder.settle(), ...storing])
        leaderConnection.close()
        routes.close()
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
  return [{ what: `Metrics are not recorded: ${first.replace(/\.$/, '')}${others}`, remedy: null }]
}

function reloadNotices({ tls, auth }: ClusterSettings): Restriction[] {
  return [tls?.reloadError, auth?.reloadError]
    .filter((error) => error !== undefined)
    .map((error) => ({
      what: `Credentials could not be reloaded. ${error} The previous ones stay in use`,
      remedy: null,
    }))
}

const isRefused = ({ refusing }: PollResult) => refusing.length > 0

/** Lists the member information that is unavailable to this user or from this network. */
function restrictionsOf({ refusing, census }: PollResult, vitals: VitalSigns): Restriction[] {
  const found: Restriction[] = []
  if (refusing.some(({ id }) => vitals.of(id) === null)) {
    const what =
      'The leader, Raft indexes and database sizes are unknown. Status requires the root role, and the client URLs do not serve /metrics. Set metricsUrls'
    found.push({ what, remedy: null })
  }
  if (census.members.some(({ id }) => vitals.of(id)?.hasV2Writes)) found.push({ what: v2InUse, remedy: null })
  const hidden = census.members.filter(({ sight }) => sight === 'unobserved')
  if (hidden.length > 0) {
    const names = hidden.map(({ id, name }) => name || id).join(', ')
    const what = `Cannot poll these members directly: ${names}. Add an endpoint for each of them`
    found.push({ what, remedy: null })
  }
  return found
}
