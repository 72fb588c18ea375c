import { ScopeError, sentenceOf } from '../../core/errors'
import type { Log } from '../../core/log'
import type { SampleInput } from '../../store'
import { eachOnce, type MemberAlarm } from './alarms'
import { samplesBetween } from './counterRates'
import { type MemberScrape, memberScrape, type ScrapedMember, writtenBy } from './memberScrape'
import type { MemberTransport, ScrapedFamily } from './memberTransport'
import type { IndexLook } from './revisionCheck'
import type { Scrape } from './scrape'

/** Scrapes all members concurrently, and computes samples from each member's previous and current scrape. */

/** The number of index readings needed for a revision comparison. Three readings give two consecutive pairs. */
const looksTogether = 3

export interface ScrapeTarget extends ScrapedMember {
  /** The base URL at which the member last responded. Null while it does not respond. */
  readonly endpoint: string | null
}

export class MetricsScraper {
  readonly #transport: Pick<MemberTransport, 'scrape'>
  readonly #metricsUrls: readonly string[]
  readonly #nowMs: () => number
  readonly #log: Log
  readonly #previous = new Map<string, Scrape>()
  /** Subjects whose problem was logged. Each is logged once until it is resolved. */
  readonly #said = new Set<string>()
  /** Addresses that serve no metrics with the current configuration, and the reason for each. */
  readonly #misplaced = new Map<string, string>()
  readonly #quotaBytes = new Map<string, number>()
  readonly #alarms = new Map<string, readonly MemberAlarm[]>()
  readonly #looks = new Map<string, readonly IndexLook[]>()
  #compactRevision: bigint | null = null

  /** If `metricsUrls` is empty, the members' client URLs are scraped. */
  constructor(
    transport: Pick<MemberTransport, 'scrape'>,
    metricsUrls: readonly string[],
    nowMs: () => number,
    log: Log,
  ) {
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
  get misplaced(): readonly string[] {
    return [...this.#misplaced.values()]
  }

  /** The active alarms that the members' metrics report. Alarms from before a member's start are missing. */
  get alarms(): readonly MemberAlarm[] {
    return eachOnce([...this.#alarms.values()].flat())
  }

  /** Returns and clears the member's index readings. Returns none until there are enough. */
  takeLooks(memberId: string): readonly IndexLook[] {
    const looks = this.#looks.get(memberId) ?? []
    if (looks.length < looksTogether) return []
    this.#looks.delete(memberId)
    return looks
  }

  get compactRevision(): bigint | null {
    return this.#compactRevision
  }

  /** Resets all state, because a different cluster now responds. */
  forget(): void {
    this.#compactRevision = null
    this.#forget([])
  }

  async round(members: readonly ScrapeTarget[], signal: AbortSignal): Promise<SampleInput[]> {
    const names = new Map(members.map((m) => [m.id, m.name]))
    const asked =
      this.#metricsUrls.length > 0
        ? this.#metricsUrls.map((url) => ({ url, member: null }))
        : members.flatMap((m) => (m.endpoint === null ? [] : [{ url: m.endpoint, member: m }]))
    const answers = await Promise.all(
      asked.map(async ({ url, member }) => {
        const families = await this.#scrape(url, signal)
        if (families === null) return []
        const atMs = this.#nowMs()
        const id = writtenBy(families)
        const writer = id === null ? (member ?? memberAt(url, members)) : members.find((m) => m.id === id)
        if (writer == null) {
          this.#sayOnce(`${url}/metrics`, 'does not belong to a known member')
          return []
        }
        this.#said.delete(`${url}/metrics`)
        return this.#samplesOf(memberScrape(families, writer, names, atMs), writer)
      }),
    )
    this.#forget(members)
    const addresses = new Set(asked.map(({ url }) => url))
    for (const url of this.#misplaced.keys()) if (!addresses.has(url)) this.#misplaced.delete(url)
    return answers.flat()
  }

  async #scrape(url: string, signal: AbortSignal): Promise<readonly ScrapedFamily[] | null> {
    try {
      const families = await this.#transport.scrape(url, signal)
      this.#misplaced.delete(url)
      return families
    } catch (error) {
      if (error instanceof ScopeError && error.subject === 'metricsUrls') this.#misplaced.set(url, error.message)
      if (!signal.aborted) this.#sayOnce(`${url}/metrics`, `could not be scraped: ${sentenceOf(error)}`)
      return null
    }
  }

  #samplesOf(scrape: MemberScrape, member: ScrapedMember): SampleInput[] {
    if (scrape.overLimit > 0)
      this.#sayOnce(member.name, `exceeds the series limit: ${scrape.overLimit} series were dropped`)
    if (scrape.quotaBytes !== null) this.#quotaBytes.set(member.id, scrape.quotaBytes)
    this.#alarms.set(member.id, scrape.alarms)
    const previous = this.#previous.get(member.id) ?? null
    // Readings from before a restart cannot be paired with later ones.
    const before = previous?.processStart === scrape.processStart ? (this.#looks.get(member.id) ?? []) : []
    this.#looks.set(member.id, scrape.indexLook === null ? [] : [...before, scrape.indexLook].slice(-looksTogether))
    this.#previous.set(member.id, scrape)
    const compacted = scrape.compactRevision
    if (compacted !== null && compacted > (this.#compactRevision ?? -1n)) this.#compactRevision = compacted
    return samplesBetween(previous, scrape)
  }

  #sayOnce(subject: string, what: string): void {
    if (this.#said.has(subject)) return
    this.#said.add(subject)
    this.#log(`${subject} ${what}`)
  }

  /** Drops the state of members that are not in `members`. */
  #forget(members: readonly ScrapeTarget[]): void {
    const present = new Set(members.map((m) => m.id))
    for (const map of [this.#previous, this.#quotaBytes, this.#alarms, this.#looks]) {
      for (const id of map.keys()) if (!present.has(id)) map.delete(id)
    }
  }
}

/** The one member on that host; null when it is not clear. */
function memberAt(url: string, members: readonly ScrapeTarget[]): ScrapeTarget | null {
  const host = URL.canParse(url) ? new URL(url).hostname : null
  const there = members.filter((m) => m.endpoint !== null && new URL(m.endpoint).hostname === host)
  return there.length === 1 ? (there[0] ?? null) : null
}
