import { addressOf, memberName, peerLabelOf } from '../../../core/cluster/memberName'
import { AppError, errorMessage } from '../../../core/errors'
import type { Log } from '../../../core/log'
import { clientUrlStep, clientUrlsAtPeerPort, peerPortText } from '../../../format/wrongClientUrls'
import type { SampleInput } from '../../../store'
import { type MemberAlarm, uniqueAlarms } from '../alarms'
import type { IndexReading } from '../consistency/revisionCheck'
import type { MemberTransport, ScrapedFamily } from '../memberTransport'
import { restartWindowMs } from '../polling/degradation'
import { type AlarmComparison, type AlarmState, AlarmTracker, readingAtStart } from './alarmTracker'
import { samplesBetween } from './counterRates'
import { type MemberScrape, memberScrape, type ScrapedMember, scrapedMemberId } from './memberScrape'
import { noNamedMetrics } from './namedMetrics'

/** Scrapes all members concurrently, and computes samples from each member's previous and current scrape. */

/** The number of Raft index readings that `revisionDifferences` gets per member. Three give two consecutive pairs. */
const readingsPerComparison = 3
/** The tolerance for process start times. They derive from the boot time, which moves when the clock is adjusted. */
const startJitterSeconds = 2

export interface ScrapeTarget extends ScrapedMember {
  readonly clientUrls?: readonly string[]
  readonly peerUrls?: readonly string[]
  /** The base URL at which the member last responded. Null while it does not respond. */
  readonly endpoint: string | null
}

export class MetricsScraper {
  readonly #transport: Pick<MemberTransport, 'scrape'>
  readonly #metricsUrls: readonly string[]
  readonly #nowMs: () => number
  readonly #log: Log
  readonly #previous = new Map<string, MemberScrape>()
  /** The URLs and member names whose problem has been logged, so that it is not logged at every scrape. */
  readonly #logged = new Set<string>()
  /** Addresses that serve no metrics with the current configuration, and the reason for each. */
  readonly #misconfigured = new Map<string, string>()
  readonly #quotaBytes = new Map<string, number>()
  #alarms: AlarmTracker
  readonly #readings = new Map<string, readonly IndexReading[]>()
  /** When each recent restart was noticed, by member ID. */
  readonly #restartsMs = new Map<string, readonly number[]>()
  #compactRevision: bigint | null = null

  /** If `metricsUrls` is empty, the members' client URLs are scraped. */
  constructor(
    transport: Pick<MemberTransport, 'scrape'>,
    metricsUrls: readonly string[],
    nowMs: () => number,
    log: Log,
    storedAlarms: readonly MemberAlarm[] = [],
  ) {
    this.#alarms = new AlarmTracker(storedAlarms)
    this.#transport = transport
    this.#metricsUrls = metricsUrls
    this.#nowMs = nowMs
    this.#log = log
  }

  /** `etcd_server_quota_backend_bytes` by member ID. It is negative if the quota is disabled. */
  get quotaBytes(): ReadonlyMap<string, number> {
    return this.#quotaBytes
  }

  /** One message for each address that cannot be scraped until the configuration changes. */
  get misconfigured(): readonly string[] {
    return [...this.#misconfigured.values()]
  }

  /** The alarms that the members' metrics have shown, and whose end they have not. Others may be active too. */
  get alarms(): readonly MemberAlarm[] {
    return uniqueAlarms(this.alarmStates.flatMap(({ alarm, state }) => (state === 'cleared' ? [] : alarm)))
  }

  get alarmStates(): readonly AlarmState[] {
    return this.#alarms.states
  }

  /** Returns and clears the member's index readings. Returns none until there are enough. */
  takeReadings(memberId: string): readonly IndexReading[] {
    const readings = this.#readings.get(memberId) ?? []
    if (readings.length < readingsPerComparison) return []
    this.#readings.delete(memberId)
    return readings
  }

  /** When the member was last scraped successfully. */
  scrapedMs(memberId: string): number | null {
    return this.#previous.get(memberId)?.atMs ?? null
  }

  get compactRevision(): bigint | null {
    return this.#compactRevision
  }

  /** The number of restarts within `restartWindowMs`. Several restarts between two scrapes count as one. */
  restartsOf(memberId: string): number {
    return this.#recentRestartsMs(memberId).length
  }

  #recentRestartsMs(memberId: string): readonly number[] {
    return (this.#restartsMs.get(memberId) ?? []).filter((atMs) => this.#nowMs() - atMs < restartWindowMs)
  }

  /** Drops the state of all members and the compact revision, because a different cluster now responds. */
  forget(): void {
    this.#compactRevision = null
    this.#alarms = new AlarmTracker([])
    this.#retainOnly([])
  }

  async scrapeAll(
    members: readonly ScrapeTarget[],
    signal: AbortSignal,
    named = noNamedMetrics,
  ): Promise<SampleInput[]> {
    const names = new Map(members.map((m) => [m.id, peerLabelOf(m)]))
    const targets =
      this.#metricsUrls.length > 0
        ? this.#metricsUrls.map((url) => ({ url, member: null }))
        : members.flatMap((m) => (m.endpoint === null ? [] : [{ url: m.endpoint, member: m }]))
    const comparisons: AlarmComparison[] = []
    const results = await Promise.all(
      targets.map(async ({ url, member }) => {
        const families = await this.#scrape(url, member, signal)
        if (families === null) return []
        const atMs = this.#nowMs()
        const id = scrapedMemberId(families)
        const source = id === null ? (member ?? memberAt(url, members)) : members.find((m) => m.id === id)
        if (source == null) {
          this.#logOnce(`${url}/metrics`, 'does not belong to a known member')
          return []
        }
        this.#logged.delete(`${url}/metrics`)
        const previous = this.#previous.get(source.id) ?? null
        const scrape = memberScrape(families, source, names, atMs, named, previous ?? undefined)
        const before = hasRestarted(previous, scrape) ? readingAtStart : (previous?.alarmReading ?? null)
        comparisons.push({ before, after: scrape.alarmReading })
        return this.#samplesOf(scrape, source)
      }),
    )
    this.#alarms.update(comparisons)
    this.#retainOnly(members)
    const addresses = new Set(targets.map(({ url }) => url))
    for (const url of this.#misconfigured.keys()) if (!addresses.has(url)) this.#misconfigured.delete(url)
    return results.flat()
  }

  async #scrape(
    url: string,
    member: ScrapeTarget | null,
    signal: AbortSignal,
  ): Promise<readonly ScrapedFamily[] | null> {
    try {
      const families = await this.#transport.scrape(url, signal)
      this.#misconfigured.delete(url)
      return families
    } catch (error) {
      const isMisconfigured = error instanceof AppError && error.subject === 'metricsUrls'
      const message = (isMisconfigured && member && wrongUrlOf(member, url)) || errorMessage(error)
      if (isMisconfigured) this.#misconfigured.set(url, message)
      if (!signal.aborted) this.#logOnce(`${url}/metrics`, `could not be scraped: ${message}`)
      return null
    }
  }

  #samplesOf(scrape: MemberScrape, member: ScrapedMember): SampleInput[] {
    if (scrape.overLimit > 0)
      this.#logOnce(memberName(member), `exceeds the series limit: ${scrape.overLimit} series were dropped`)
    if (scrape.quotaBytes !== null) this.#quotaBytes.set(member.id, scrape.quotaBytes)
    const previous = this.#previous.get(member.id) ?? null
    if (hasRestarted(previous, scrape)) {
      this.#restartsMs.set(member.id, [...this.#recentRestartsMs(member.id), scrape.atMs])
    }
    // Readings from before a restart cannot be paired with later ones.
    const before = previous?.processStart === scrape.processStart ? (this.#readings.get(member.id) ?? []) : []
    const readings = scrape.indexReading === null ? [] : [...before, scrape.indexReading]
    this.#readings.set(member.id, readings.slice(-readingsPerComparison))
    this.#previous.set(member.id, scrape)
    const compacted = scrape.compactRevision
    if (compacted !== null && compacted > (this.#compactRevision ?? -1n)) this.#compactRevision = compacted
    if (previous === null || previous.relabelled.names === scrape.relabelled.names)
      return samplesBetween(previous, scrape)
    // A counter whose labels have changed with a name would look new, and its whole total like an increase.
    const series = [...scrape.series].filter(([key, { kind }]) => kind === 'gauge' || previous.series.has(key))
    return samplesBetween(previous, { ...scrape, series: new Map(series) })
  }

  #logOnce(subject: string, what: string): void {
    if (this.#logged.has(subject)) return
    this.#logged.add(subject)
    this.#log(`${subject} ${what}`)
  }

  #retainOnly(members: readonly ScrapeTarget[]): void {
    const present = new Set(members.map((m) => m.id))
    for (const map of [this.#previous, this.#quotaBytes, this.#readings, this.#restartsMs]) {
      for (const id of map.keys()) if (!present.has(id)) map.delete(id)
    }
  }
}

/** Setting the metrics URLs would only hide this fault. */
function wrongUrlOf({ clientUrls = [], peerUrls = [], ...member }: ScrapeTarget, url: string): string | undefined {
  const wrong = clientUrlsAtPeerPort({ clientUrls, peerUrls }).filter((one) => addressOf(one) === addressOf(url))
  const name = memberName(member)
  return wrong.length === 0 ? undefined : `${peerPortText(name, wrong)} ${clientUrlStep(name)}`
}

const hasRestarted = (previous: MemberScrape | null, scrape: MemberScrape): boolean =>
  (scrape.processStart ?? 0) - (previous?.processStart ?? Number.POSITIVE_INFINITY) > startJitterSeconds

/** Returns the member on the URL's host, or null unless there is exactly one. */
function memberAt(url: string, members: readonly ScrapeTarget[]): ScrapeTarget | null {
  const host = URL.canParse(url) ? new URL(url).hostname : null
  const onHost = members.filter((m) => m.endpoint !== null && new URL(m.endpoint).hostname === host)
  return onHost.length === 1 ? (onHost[0] ?? null) : null
}
