import { apiLimits, createApiClient } from '../../../apiserver'
import type { KubernetesSettings } from '../../../config/settings'
import { clusterSnapshot, type Member, noMetricsMessage } from '../../../contract'
import { errorMessage } from '../../../core/errors'
import type { FailureLog } from '../../../core/failureLog'
import type { MemberStateInput } from '../../../store'
import { scrapedFamilies } from '../etcdTransport'
import { MemberRecorder } from '../memberRecorder'
import type { MembersView } from '../membersView'
import type { MemberWatch, startMembers } from '../memberWatch'
import { MetricsScraper } from '../metrics/metricsScraper'
import type { NamedMetrics } from '../metrics/namedMetrics'
import { memberQuorumSamples } from '../metrics/quorumSamples'
import { gauge } from '../metrics/scrape'
import { findMetricsTargets, type MetricsTarget } from './metricsTargets'
import { ScrapedCluster, type ScrapeResult } from './scrapedCluster'

interface Context
  extends Pick<Parameters<typeof startMembers>[0], 'settings' | 'cluster' | 'writer' | 'clock' | 'log'> {
  readonly kubernetes: KubernetesSettings
  readonly lastSnapshot: unknown
  readonly failureLog: FailureLog
  readonly namedMetrics: () => NamedMetrics
  readonly signal: AbortSignal
}

const listEveryMs = 30_000
/** A round that is this much later than its interval leaves a gap in the member timeline. */
const lateMs = 10_000

/** Adds etcd's members to the view of an API server source, by scraping their metrics ports (ADR 0007). */
export function withScrapedMembers(api: MemberWatch, context: Context): MemberWatch {
  const { settings, cluster, writer, clock, signal, failureLog } = context
  const client = createApiClient({ settings: context.kubernetes, clock, limits: apiLimits })
  const stored = clusterSnapshot.pick({ members: true }).safeParse(context.lastSnapshot).data?.members ?? []
  const scraped = new ScrapedCluster(stored)
  const intervals = { pausedAfterMs: () => settings.metricsIntervalMs + lateMs, intervalFactor: () => 1 }
  const recorder = new MemberRecorder(cluster, writer, intervals, failureLog)
  let targets: readonly MetricsTarget[] = []
  let results: readonly ScrapeResult[] = stored.map(({ name }) => failed(name, 'Not scraped yet'))
  let atMs = clock.nowMs()
  let own: ReturnType<ScrapedCluster['take']>['view'] = { ...scraped.take(results, atMs).view, restrictions: [] }
  const latest = { scrape: async (name: string) => results.find((one) => one.name === name)?.families ?? [] }
  const scraper = new MetricsScraper(latest, [], () => atMs, context.log)

  /** After a failure, the known targets stay in use, because the API server fails whenever etcd does. */
  async function list(): Promise<void> {
    try {
      const before = targets
      const found = await findMetricsTargets(settings, client, signal)
      targets = found.map((one) => before.find(({ address }) => address === one.address) ?? one)
      for (const target of before) if (!targets.includes(target)) target.close()
    } catch (error) {
      const what = `${noMetricsMessage}: ${errorMessage(error).replace(/\.$/, '')}`
      if (targets.length === 0) own = { ...own, restrictions: [{ what, remedy: null }] }
    }
  }

  async function round(): Promise<void> {
    const [named, fromMs] = [context.namedMetrics(), clock.nowMs()]
    const wanted = new Set([...scrapedFamilies, ...named.families.keys()])
    results = await Promise.all(
      targets.map(({ name, scrape }) =>
        scrape(wanted, signal).then(
          (families) => ({ name, families, latencyMs: Math.round(clock.nowMs() - fromMs), error: null }),
          (error: unknown) => failed(name, errorMessage(error)),
        ),
      ),
    )
    if (signal.aborted) return
    // The time of the last response is used, so that waiting for a member that hangs does not distort the rates.
    atMs = Math.round(fromMs + Math.max(...results.map(({ latencyMs }) => latencyMs ?? 0)))
    const { view, changes, isPartial } = scraped.take(results, atMs)
    own = view
    const observed = view.members.filter((one) => one.observed)
    if (observed.length === 0) return
    recorder.enqueue([{ atMs, states: observed.map(stateOf) }], changes)
    const members = view.members.map((one) => ({ ...one, endpoint: one.latencyMs === null ? null : one.name }))
    await writer.writeSamples(cluster, atMs, [
      ...observed.map(({ id, name, latencyMs }) => gauge('up', latencyMs !== null, { member: name, member_id: id })),
      ...memberQuorumSamples(view.members, null, isPartial),
      ...(await scraper.scrapeAll(members, signal, named)),
    ])
  }

  async function repeat(work: () => Promise<unknown>, intervalMs: number): Promise<void> {
    while (!signal.aborted) {
      await work()
      await clock.sleep(targets.length === 0 ? intervalMs / 5 : intervalMs, signal)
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
      return { ...base, ...own, restrictions, storage, alarms: scraper.alarms }
    },
    scrapedMs: (memberId) => scraper.scrapedMs(memberId),
    extendStates: () => recorder.extendStates(),
    async stop() {
      await loops
      for (const target of targets) target.close()
      await recorder.settle()
    },
  }
}

const failed = (name: string, error: string): ScrapeResult => ({ name, families: [], latencyMs: null, error })

function stateOf({ id, name, latencyMs, healthy, isLeader, isLearner }: Member): MemberStateInput {
  const role = isLeader ? 'leader' : isLearner ? 'learner' : 'follower'
  return { memberId: id, name, term: null, state: latencyMs === null ? 'down' : healthy ? role : 'no-leader' }
}
