import { apiLimits, createApiClient } from '../../../apiserver'
import type { KubernetesSettings } from '../../../config/settings'
import { clusterSnapshot, type LostSight, noMetricsMessage, scrapeDurationMetric } from '../../../contract'
import { errorMessage } from '../../../core/errors'
import type { FailureLog } from '../../../core/failureLog'
import { timeOf } from '../../../core/time/instant'
import { describeCluster } from '../../../members/describeCluster'
import type { RoleReport } from '../../../members/scrapedChanges'
import type { StoreWriter } from '../../../store'
import { nullIfStoreFails } from '../../../store/storeFailure'
import { withLines } from '../../logs/readLines'
import { scrapedFamilies } from '../etcdTransport'
import type { MembersView } from '../membersView'
import type { MemberWatch, MemberWatchOptions } from '../memberWatch'
import { scrapedAlarmSamples } from '../metrics/clusterSamples'
import { MetricsScraper } from '../metrics/metricsScraper'
import type { NamedMetrics } from '../metrics/namedMetrics'
import { memberQuorumSamples } from '../metrics/quorumSamples'
import { gauge } from '../metrics/scrape'
import { alarmsMetric } from '../metrics/wantedMetrics'
import { DescribedWriter } from './describedWriter'
import { findMetricsTargets, type MetricsTarget, onSilentNodes } from './metricsTargets'
import { ScrapedMembers, windowMs } from './scrapedMembers'
import { scrapedView, summaryOf } from './scrapedView'
import { type ScrapeResult, ScrapeRounds } from './scrapeRounds'

interface Context extends Pick<MemberWatchOptions, 'settings' | 'cluster' | 'reader' | 'clock' | 'log' | 'overload'> {
  readonly writer: StoreWriter
  readonly kubernetes: KubernetesSettings
  readonly lastSnapshot: unknown
  readonly failureLog: FailureLog
  readonly namedMetrics: () => NamedMetrics
  readonly signal: AbortSignal
}

const listEveryMs = 30_000
/** A round that is this much later than its interval leaves a gap in the member timeline. */
const lateMs = 10_000
/** After the API server returns, the log streams need this long to deliver what was missed. */
const catchUpMs = 20_000

const firstMsOf = (members: ScrapedMembers['all']) =>
  Math.min(...members.flatMap(({ scrapes }) => scrapes[0]?.atMs ?? []))

const alarmSeriesOf = ({ families }: ScrapeResult) => families.find(({ name }) => name === alarmsMetric)?.series ?? []

/** Adds etcd's members to the view of an API server source, by scraping their metrics ports (ADR 0007). */
export function withScrapedMembers(api: MemberWatch, context: Context): MemberWatch {
  const { settings, cluster, writer, clock, signal, failureLog } = context
  const reader = settings.logs?.length ? context.reader : undefined
  const client = createApiClient({ settings: context.kubernetes, clock, limits: apiLimits })
  const stored = clusterSnapshot.pick({ members: true, lastObserved: true }).safeParse(context.lastSnapshot).data
  const members = new ScrapedMembers(stored?.members ?? [], clock.nowMs())
  // The stored leader shows whether the leader has changed while etcdscope was not running.
  const roles = (stored?.members ?? []).flatMap(({ id, name, isLeader, seenAt }): RoleReport[] =>
    isLeader && seenAt ? [{ member: { id, name }, atMs: Date.parse(seenAt), state: 'leader', changesSeen: NaN }] : [],
  )
  const [rounds, described] = [new ScrapeRounds(clock), new DescribedWriter(cluster, writer)]
  let targets: readonly MetricsTarget[] = []
  let silentNodes: ReadonlySet<string> = new Set()
  let elected: Parameters<typeof scrapedView>[2] = null
  let own = {
    ...scrapedView(members, () => null, null, silentNodes).view,
    restrictions: [] as MembersView['restrictions'],
  }
  let polledMs: number | null = null
  let listError: string | null = null
  let lastObserved = stored?.lastObserved
  let [revision, commitsMs] = [api.headRevision(), [] as number[]]
  let scraped = { atMs: 0, results: [] as readonly ScrapeResult[] }
  /** The members' state at the last stored scrape, and the number of rounds since then. */
  let sampled = { state: '', rounds: 0 }
  const taken = { scrape: async (name: string) => scraped.results.find((one) => one.name === name)?.families ?? [] }
  const storedAlarms = clusterSnapshot.pick({ alarms: true }).safeParse(context.lastSnapshot).data?.alarms
  const scraper = new MetricsScraper(taken, [], () => scraped.atMs, context.log, storedAlarms)

  /** After a failure, the known targets stay in use, because the API server fails whenever etcd does. */
  async function list(): Promise<void> {
    try {
      const before = targets
      const found = await findMetricsTargets(settings, client, signal)
      listError = null
      targets = found.map((one) => before.find(({ address }) => address === one.address) ?? one)
      for (const target of before) if (!targets.includes(target)) target.close()
      const failing = targets.filter(({ name }) => own.members.some((one) => one.name === name && !one.healthy))
      silentNodes = await onSilentNodes(failing, client, signal)
    } catch (error) {
      listError = errorMessage(error)
      const what = `${noMetricsMessage}: ${listError.replace(/\.$/, '')}`
      if (targets.length === 0) own = { ...own, restrictions: [{ what, remedy: null }] }
    }
  }

  /** Reads the log only if the scrapes leave a question open, and as far back as that question goes. */
  async function describe(nowMs: number) {
    const known = { roles, commitsMs, maxGapMs: settings.metricsIntervalMs + lateMs }
    const plain = describeCluster(members.all, known)
    const gapsMs = members.all.flatMap(({ scrapes }) =>
      scrapes.flatMap(({ state }, index) =>
        state === null && scrapes[index + 1]?.state ? (scrapes[0]?.atMs ?? []) : [],
      ),
    )
    const isCalm = members.all.every(({ scrapes }) => scrapes.every(({ state }) => state !== null))
    if (reader === undefined || (isCalm && plain.changes.length === 0)) return plain
    const changesMs = plain.changes.filter(described.isNew).map(({ atMs, leaderlessMs }) => atMs - leaderlessMs)
    const span = { fromMs: Math.min(nowMs - windowMs, ...gapsMs, ...changesMs), toMs: nowMs }
    // The scrapes must be judged even if the database fails.
    const read = await withLines(members.all, reader, cluster, span).catch(nullIfStoreFails)
    if (read === null) return plain
    const logged = { ...read.logged, fromMs: Math.max(read.logged.fromMs, firstMsOf(members.all)) }
    return describeCluster(read.members, { ...known, logged })
  }

  async function round(): Promise<void> {
    const named = context.namedMetrics()
    const startedMs = clock.nowMs()
    const results = await rounds.next(targets, new Set([...scrapedFamilies, ...named.families.keys()]), signal)
    if (signal.aborted) return
    const nowMs = Math.round(clock.nowMs())
    const atMs = results.at(-1)?.atMs ?? nowMs
    commitsMs = [...commitsMs.filter((ms) => ms > nowMs - windowMs), ...(api.headRevision() === revision ? [] : [atMs])]
    revision = api.headRevision()
    members.take(
      results,
      targets.map(({ name }) => name),
      atMs,
    )

    const before = members.all
    const { members: judged, changes, leader } = await describe(nowMs)
    const verdictOf = (member: (typeof before)[number]) => judged[before.indexOf(member)]?.verdict ?? null
    for (const member of before) if (verdictOf(member) === 'removed') members.remove(member)
    const added = changes.filter(described.isNew)
    const sinceMs = added.at(-1)?.atMs ?? (elected?.memberId === leader?.member.id ? elected?.sinceMs : null) ?? null
    elected = leader ? { memberId: leader.member.id, sinceMs } : null
    const { view, isPartial } = scrapedView(members, verdictOf, elected, silentNodes)
    own = view
    polledMs = startedMs
    const isObserved = view.members.some(({ observed }) => observed)
    if (isObserved) lastObserved = { at: timeOf(atMs), summary: summaryOf(view.members) }

    const awaitsLog = added.some(
      (one) => reader && one.term === 0n && one.leaderlessMs > catchUpMs && nowMs - one.atMs < catchUpMs,
    )
    if (!awaitsLog) described.takeChanges(changes, nowMs)
    await described.writeChanges()
    const states = judged.flatMap((one) => one.states)
    await described.writeStates(states, { fromMs: firstMsOf(before), toMs: nowMs })
    if (isObserved && isSampleDue(results, isPartial)) await writeSamples(results, atMs, isPartial, named)
  }

  /**
   * The scrapes are the only evidence of the members' health, so a fleet keeps their interval. It stores only every Nth
   * while the members are healthy and unchanged, which gives the series of a direct connection.
   */
  function isSampleDue(results: readonly ScrapeResult[], isPartial: boolean): boolean {
    const state = JSON.stringify([
      isPartial,
      own.members.map(({ id, isLeader, isLearner, healthy }) => [id, isLeader, isLearner, healthy]),
      results.map(alarmSeriesOf),
      scraper.alarmStates,
    ])
    const isHealthy = own.members.every(({ healthy }) => healthy) && members.all.every((one) => one.slowScrapes === 0)
    const factor = settings.fixedIntervals?.includes('metrics') ? 1 : (context.overload?.intervalFactor() ?? 1)
    if (isHealthy && state === sampled.state && ++sampled.rounds < factor) return false
    sampled = { state, rounds: 0 }
    return true
  }

  /** A late response is stored at its own time, so that it does not distort the rates. */
  async function writeSamples(results: readonly ScrapeResult[], atMs: number, isPartial: boolean, named: NamedMetrics) {
    const labelsOf = ({ id, name }: { id: string; name: string }) => ({ member: name, member_id: id })
    const health = [
      ...own.members.flatMap((one) => (one.observed ? gauge('up', one.latencyMs !== null, labelsOf(one)) : [])),
      ...own.members
        .filter((one) => one.observed && results.some(({ name, isRefused }) => isRefused && name === one.name))
        .flatMap((one) => gauge('etcdscope_member_connect_error', 1, { ...labelsOf(one), reason: 'refused' })),
      ...memberQuorumSamples(own.members, null, isPartial),
    ]
    for (const timeMs of new Set([...results.map((one) => one.atMs), atMs])) {
      scraped = { atMs: timeMs, results: results.filter((one) => one.atMs === timeMs && one.latencyMs !== null) }
      const listed = members.all.map((one) => {
        const result = scraped.results.find(({ name }) => name === one.name)
        return { ...one, endpoint: result?.name ?? null, latencyMs: result?.latencyMs ?? null }
      })
      const metrics = await scraper.scrapeAll(listed, signal, named)
      const alarms = results.some(({ latencyMs }) => latencyMs !== null) ? scraper.alarmStates : []
      await writer.writeSamples(cluster, timeMs, [
        ...(timeMs === atMs ? [...health, ...scrapedAlarmSamples(own.members, alarms)] : []),
        // One slow response has usually waited for the end of an outage.
        ...listed.flatMap(({ latencyMs, ...one }) =>
          latencyMs === null || one.slowScrapes === 1
            ? []
            : gauge(scrapeDurationMetric, latencyMs / 1000, labelsOf(one)),
        ),
        ...metrics,
      ])
    }
  }

  function unscraped(isBlind: boolean): LostSight | null {
    // A member whose address was taken out of `metricsUrls` is left out on purpose.
    const isWanted = (name: string) =>
      isBlind || settings.metricsPods !== undefined || targets.some((one) => one.name === name)
    const lost = own.members.filter(({ name, observed, seenAt }) => !observed && seenAt !== null && isWanted(name))
    if (lost.length === 0) return null
    const cause = targets.length === 0 ? listError : lost[0]?.error
    return { members: lost.map(({ name }) => name), cause: cause ?? noMetricsMessage }
  }

  async function repeat(work: () => Promise<unknown>, intervalMs: number): Promise<void> {
    while (!signal.aborted) {
      const fromMs = clock.nowMs()
      await work()
      const leftMs = Math.min(intervalMs, intervalMs - (clock.nowMs() - fromMs))
      await clock.sleep(targets.length === 0 ? intervalMs / 5 : Math.max(intervalMs / 5, leftMs), signal)
    }
  }
  const loops = Promise.all([
    repeat(list, listEveryMs),
    repeat(
      async () => targets.length > 0 && failureLog.run('failed to store samples', round),
      settings.metricsIntervalMs,
    ),
  ])

  return {
    ...api,
    view(): MembersView | null {
      const base = api.view()
      if (base === null) return null
      const restrictions = [...base.restrictions, ...own.restrictions]
      // The members report their real size and quota, which replace the API server's estimates.
      const storage = own.members.length > 0 ? undefined : base.storage
      const isBlind = !own.members.some(({ observed }) => observed)
      return {
        ...base,
        ...own,
        restrictions,
        storage,
        alarms: scraper.alarms,
        unscraped: unscraped(isBlind),
        ...(isBlind && { lastObserved }),
      }
    },
    scrapedMs: (memberId) => scraper.scrapedMs(memberId),
    polledMs: () => polledMs,
    async stop() {
      await loops
      for (const target of targets) target.close()
    },
  }
}
