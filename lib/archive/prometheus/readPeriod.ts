import { maxSpanMs } from '../../collector/members/metrics/counterRates'
import type { NamedMetrics } from '../../collector/members/metrics/namedMetrics'
import type { Scrape } from '../../collector/members/metrics/scrape'
import { groupBy } from '../../core/groupBy'
import { dayMs } from '../../core/time/lengths'
import { contains } from '../../core/time/timeSpan'
import { describeCluster, isPlannedIn } from '../../members/describeCluster'
import type { ObservedMember } from '../../members/observations'
import { leaderMetrics, readScrape } from '../../members/readScrape'
import type { RoleReport } from '../../members/scrapedChanges'
import type { LeaderChangeInput, MemberStateInterval } from '../../store'
import { Increases } from '../metrics/increases'
import { arrivedThroughMs } from './arrival'
import type { InstantQuery, Period, RemoteSeries } from './client'
import { type MissingHistogram, missingHistograms } from './histograms'
import { findHost, hostSamplesOf, readHostMetrics, type TimedSamples } from './hostMetrics'
import { readAllMetrics, readMetrics, scrapesFrom } from './memberScrapes'
import {
  type ClusterIdentity,
  findTargets,
  intervalsOf,
  newestScrapeMs,
  type PrometheusTarget,
  sameScrapeMs,
} from './targets'

/**
 * Reads one period of a cluster from Prometheus. The scrapes just before the period are read too, as a baseline, so
 * past periods can be read in any order and repeated. Live reads return only what has fully arrived (ADR 0041).
 */

/** A response with this many scrapes has about 3 MB. A larger one would block the thread that polls the members. */
const maxScrapes = 240
const scrapesPerSlice = 30
const baselineScrapes = 4
/** After a gap in the samples, the search for the previous leader goes back this many scrape intervals. */
const leaderSearchScrapes = 2_880
/** A member, host or series is awaited until the rest of the cluster is this far ahead of it. */
export const maxLagMs = 5 * 60_000

export interface Progress {
  /** How far each member and host has been read. */
  readonly copiedMs: Readonly<Record<string, number>>
  /** The last scrape that was read of each member. */
  readonly lastScrapes: ReadonlyMap<string, Scrape>
}

export interface PeriodRequest {
  readonly identity: ClusterIdentity
  readonly named: NamedMetrics
  readonly period: Period
  /** Null for the backfill. Of a period with too many scrapes, it reads the end, and a live read reads the start. */
  readonly live: Progress | null
  /** The baselines of the period that follows a backfilled one. */
  readonly baselines: ReadonlyMap<string, Scrape>
  /** Whether the database lacks the member's metrics between these times. */
  readonly lacksMetrics: (memberId: string, fromMs: number, toMs: number) => boolean
  /** Whether the database lacks member states and leader changes at this time. */
  readonly lacksStates: (atMs: number) => boolean
  /** The first leader that etcdscope observed live. If the last backfilled leader differs, a change is recorded. */
  readonly firstLeader: RoleReport | null
  /** Adds the stored log lines of a period to the members. */
  readonly withLines?: (members: readonly ObservedMember[], period: Period) => Promise<readonly ObservedMember[]>
}

export interface PeriodData extends Progress {
  readonly period: Period
  /** No further samples are expected up to this time. */
  readonly settledMs: number
  /** Each member's last scrape before the period. */
  readonly baselines: ReadonlyMap<string, Scrape>
  readonly targets: readonly (PrometheusTarget & { readonly host: string | null })[]
  /** Only a live read looks for them, and only for the members whose metrics it copies. */
  readonly missingHistograms: readonly MissingHistogram[]
  /** Each list is in ascending order. */
  readonly samples: readonly (readonly TimedSamples[])[]
  readonly states: readonly MemberStateInterval[]
  readonly leaderChanges: readonly LeaderChangeInput[]
}

export async function readPeriod(query: InstantQuery, request: PeriodRequest): Promise<PeriodData> {
  const { identity, named, live, lacksMetrics, lacksStates, firstLeader } = request
  let { fromMs, toMs } = request.period
  const found = await findTargets(query, identity, { fromMs: fromMs - maxSpanMs, toMs })
  const intervals = intervalsOf(found)
  // The margin allows for the jitter of scrape times.
  const maxLengthMs = Math.ceil(1.05 * maxScrapes * Math.min(...intervals))
  // A live read must reach beyond the time for which samples are awaited. Otherwise, it would wait at every gap.
  if (live !== null) toMs = Math.min(toMs, fromMs + Math.max(maxLengthMs, 1.2 * maxLagMs))
  else fromMs = Math.max(fromMs, toMs - maxLengthMs)
  const read = { fromMs: fromMs - Math.min(maxSpanMs, Math.ceil(baselineScrapes * Math.max(...intervals))), toMs }
  const isInside = ({ atMs }: { atMs: number }) => atMs > fromMs && atMs <= toMs
  const names = new Map([...found, ...(identity.members ?? [])].map(({ id, name }) => [id, name]))

  const targets: PeriodData['targets'][number][] = []
  const samples: TimedSamples[][] = []
  const missing: MissingHistogram[] = []
  const scraped = new Map<PrometheusTarget, Scrape[]>()
  const overdueMs = Math.min(toMs, Math.max(fromMs, newestScrapeMs(found) - maxLagMs))
  const copiedMs: Record<string, number> = {}
  const [lastScrapes, baselines] = [new Map<string, Scrape>(), new Map<string, Scrape>()]
  const startOf = (key: string) => Math.max(fromMs, live?.copiedMs[key] ?? 0)
  const isNew = (key: string, atMs: number) => atMs > startOf(key) && atMs <= (copiedMs[key] ?? toMs)
  const advance = (key: string, target: PrometheusTarget, series: readonly RemoteSeries[]) => {
    const sinceMs = Math.max(overdueMs, copiedMs[key] ?? startOf(key))
    copiedMs[key] = live === null ? toMs : Math.max(sinceMs, arrivedThroughMs(series, sinceMs, sameScrapeMs(target)))
  }
  for (const target of found) {
    const host = await findHost(query, target, { fromMs: fromMs - maxSpanMs, toMs })
    targets.push({ ...target, host: host?.instance ?? null })
    // Read further back, because the host can have a longer scrape interval than the member.
    if (host) {
      const [key, series] = [
        `host of ${target.id}`,
        await readHostMetrics(query, host, { fromMs: fromMs - maxSpanMs, toMs }),
      ]
      advance(key, target, series)
      samples.push(hostSamplesOf(series, target).filter(({ atMs }) => isNew(key, atMs)))
    }
    const isWanted = [fromMs, toMs].some((atMs) => lacksStates(atMs) || lacksMetrics(target.id, atMs, atMs))
    if (!isWanted) continue
    const series = await readAllMetrics(query, target, read, named)
    advance(target.id, target, series)
    // The series of a first scrape can still be on their way.
    if (live !== null && target.scrapesMs.filter((atMs) => atMs > read.fromMs).length > 1)
      missing.push(...(await missingHistograms(query, target, read, series)))
    // Adjacent periods share one scrape, so that their increases fit together even if the replica changes.
    const shared = (live?.lastScrapes ?? request.baselines).get(target.id)
    const isShared =
      shared !== undefined &&
      shared.atMs >= (target.scrapesMs[0] ?? 0) - sameScrapeMs(target) &&
      shared.atMs <= newestScrapeMs([target]) + 2 * sameScrapeMs(target)
    const endMs = isShared && live === null ? shared.atMs : (copiedMs[target.id] ?? toMs)
    const arrived = (await inSlices(scrapesFrom(series, target, names, named))).filter(({ atMs }) => atMs <= endMs)
    const all = isShared
      ? [...arrived.filter(({ atMs }) => atMs !== shared.atMs), shared].sort((a, b) => a.atMs - b.atMs)
      : arrived
    const baseline = all.findLast(({ atMs }) => atMs <= fromMs)
    if (baseline) baselines.set(target.id, baseline)
    scraped.set(target, all)
    const newest = all.at(-1)
    if (newest && newest.atMs > (lastScrapes.get(target.id)?.atMs ?? 0)) lastScrapes.set(target.id, newest)
  }

  // A member has several targets if its address changed.
  const members = [...groupBy(scraped, ([{ id }]) => id)].map(([id, own]): ObservedMember => {
    const scrapes = own.flatMap(([target, all]) => {
      // The failed scrapes of an old address say nothing once the member responds at another one.
      const nextMs = Math.min(
        ...own.flatMap(([{ scrapesMs }]) => scrapesMs.find((ms) => ms > newestScrapeMs([target])) ?? []),
      )
      return all.flatMap(
        ({ atMs, series }) => (atMs < nextMs && lacksStates(atMs) && readScrape(atMs, series.values())) || [],
      )
    })
    return { name: own.at(-1)?.[0].name ?? id, ids: [id], scrapes: scrapes.sort((a, b) => a.atMs - b.atMs), lines: [] }
  })
  const states = describeCluster(members).members.flatMap((one) => one.states)
  for (const [target, all] of scraped) {
    const increases = new Increases()
    const own: TimedSamples[] = []
    // A failed scrape often means only that Prometheus cannot reach the metrics port.
    const down = states.filter(({ memberId, state }) => memberId === target.id && state === 'down')
    for (const scrape of all.filter(({ atMs, series }) => series.size > 1 || down.some((one) => contains(one, atMs)))) {
      const { atMs } = scrape
      // Copy `up` only for times when etcdscope did not poll the members, because polling records `up` too.
      const kept = increases
        .samplesOf(scrape)
        .filter(({ metric, spanMs }) =>
          metric === 'up' ? lacksStates(atMs) : lacksMetrics(target.id, atMs - spanMs, atMs),
        )
      if (isNew(target.id, atMs) && kept.length > 0) own.push({ atMs, samples: kept })
      await pause()
    }
    samples.push(own)
  }

  const awaitedMs = Object.values(copiedMs)
  const settledMs = Math.max(overdueMs, Math.min(toMs, ...(awaitedMs.length > 0 ? awaitedMs : [newestScrapeMs(found)])))
  const roles: RoleReport[] = []
  // The first observed leader is compared only after the scrapes before it have arrived.
  if (firstLeader !== null && isInside(firstLeader) && firstLeader.atMs <= (copiedMs[firstLeader.member.id] ?? toMs))
    roles.push(firstLeader)
  const claims = [...roles, ...members.flatMap(({ scrapes }) => scrapes)].filter(({ state }) => state === 'leader')
  if (claims.length > 0 && claims.every(isInside)) {
    const searchMs = Math.min(dayMs, leaderSearchScrapes * Math.min(...intervals))
    roles.push(...(await readRoles(query, identity, { fromMs: read.fromMs - searchMs, toMs: read.fromMs })))
  }
  const changesOf = (some: readonly ObservedMember[]) => describeCluster(some, { source: 'prometheus', roles }).changes
  const changes = changesOf(members)
  const logged = changes.length > 0 && request.withLines ? changesOf(await request.withLines(members, read)) : changes
  return {
    period: { fromMs, toMs },
    settledMs,
    copiedMs,
    lastScrapes,
    baselines,
    targets,
    missingHistograms: missing,
    samples,
    states: states.filter((one) => one.toMs > (live === null ? fromMs : read.fromMs)),
    // A handover is counted, and a re-election confirmed, up to a scrape after the change. It is then recorded again.
    leaderChanges: changes
      .map((one) => ({ ...one, planned: isPlannedIn(logged, one) }))
      .filter((one) => one.planned || one.fromMemberId === one.toMemberId || isNew(one.toMemberId, one.atMs))
      .map(({ seenMs, ...change }) => change),
  }
}

let converted = 0
/** Yields to the event loop every few scrapes. Yielding after each one would starve the backfill in a busy process. */
const pause = () => (++converted % scrapesPerSlice === 0 ? new Promise(setImmediate) : undefined)

/** Lets other work run between the items. */
async function inSlices<T>(items: Iterable<T>): Promise<T[]> {
  const all: T[] = []
  for (const item of items) {
    all.push(item)
    await pause()
  }
  return all
}

async function readRoles(query: InstantQuery, identity: ClusterIdentity, period: Period): Promise<RoleReport[]> {
  const reports: RoleReport[] = []
  for (const target of await findTargets(query, identity, period)) {
    const found = await readMetrics(query, target, leaderMetrics, period)
    for (const { atMs, series } of scrapesFrom(found, target, new Map())) {
      const scrape = readScrape(atMs, series.values())
      if (scrape?.state) reports.push({ ...scrape, member: target })
    }
  }
  return reports
}
