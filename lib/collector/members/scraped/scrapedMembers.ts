import { type ClusterSnapshot, slowScrapeSeconds } from '../../../contract'
import type { ObservedMember, Response, Silence } from '../../../members/observations'
import { readScrape } from '../../../members/readScrape'
import { scrapedMemberId } from '../metrics/memberScrape'
import { failed, type ScrapeResult } from './scrapeRounds'

export interface ScrapedMember extends ObservedMember {
  readonly id: string
  scrapes: (Response | Silence)[]
  latest: ScrapeResult
  /** What the member last reported. It is not `isLearner`, which would apply to its earlier scrapes too. */
  learns: boolean
  seenMs: number | null
  /** The number of consecutive responses that were slow. */
  slowScrapes: number
}

/** Scrapes are kept this long, so that logs which arrive late can still be compared with them. */
export const windowMs = 120_000
const minScrapes = 6

/** The members that have been identified by their metrics, with their recent scrapes. */
export class ScrapedMembers {
  #members: ScrapedMember[]
  /** The last result of each target that has never reported a member ID. */
  readonly unidentified = new Map<string, ScrapeResult>()
  readonly #removedNames = new Set<string>()

  /** The stored members identify one that is down at startup. */
  constructor(stored: ClusterSnapshot['members'], nowMs: number) {
    this.#members = stored.map(({ id, name, isLearner, seenAt }) => ({
      id,
      ids: [id],
      name,
      learns: isLearner,
      scrapes: [],
      lines: [],
      slowScrapes: 0,
      latest: failed(name, nowMs, 'Not scraped yet'),
      seenMs: seenAt === null ? null : Date.parse(seenAt),
    }))
  }

  get all(): readonly ScrapedMember[] {
    return this.#members
  }

  /** A member whose Pod is gone is silent, because etcd counts it until it is removed. */
  take(results: readonly ScrapeResult[], targetNames: readonly string[], atMs: number): void {
    for (const result of results) this.#take(result)
    for (const { name } of this.#members)
      if (!targetNames.includes(name)) this.#take(failed(name, atMs, `${name} has no metrics target any more.`))
    for (const name of this.unidentified.keys()) if (!targetNames.includes(name)) this.unidentified.delete(name)
    for (const member of this.#members) {
      const { scrapes } = member
      const first = Math.min(
        scrapes.findIndex((one) => one.atMs >= atMs - windowMs),
        scrapes.length - minScrapes,
      )
      // The last older response is the baseline for the counters, and marks the start of a long silence.
      const baseline = scrapes.findLastIndex(({ state }, index) => state !== null && index < first)
      member.scrapes = scrapes.filter((_, index) => index >= first || index === baseline)
    }
  }

  remove(member: ScrapedMember): void {
    this.#members = this.#members.filter((one) => one !== member)
    this.#removedNames.add(member.name)
  }

  #take(result: ScrapeResult): void {
    const { name, families, startedMs, atMs, isRefused = false } = result
    const id = scrapedMemberId(families)
    const points = families.flatMap(({ name: metric, series }) => series.map((point) => ({ metric, ...point })))
    const scrape = id === null ? null : readScrape(atMs, points, true)
    // A removed member responds until it exits. It counts again if a restore has given it a leader.
    if (this.#removedNames.has(name) && (scrape?.state ?? 'no-leader') === 'no-leader') return
    this.#removedNames.delete(name)
    let member = this.#members.find((one) => (id === null ? one.name === name : one.id === id))
    // Two targets can lead to one member. The first one that still works is used.
    if (member !== undefined && member.name !== name && member.latest.latencyMs !== null) return
    if (id !== null && member?.name !== name) {
      member = {
        id,
        ids: [id],
        name,
        learns: false,
        scrapes: [],
        lines: [],
        latest: result,
        seenMs: null,
        slowScrapes: 0,
      }
      const others = this.#members.filter((one) => one.name !== name && one.id !== id)
      this.#members = [...others, member].sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
    }
    if (member === undefined) return void this.unidentified.set(name, result)
    this.unidentified.delete(name)
    const { scrapes } = member
    const lastMs = scrapes.at(-1)?.atMs ?? 0
    // The clock was set back.
    if (atMs < lastMs - windowMs) scrapes.length = 0
    if (scrape === null && startedMs > lastMs && startedMs < atMs - 1_000)
      scrapes.push({ atMs: startedMs, state: null })
    if (atMs > (scrapes.at(-1)?.atMs ?? 0)) scrapes.push(scrape ?? { atMs, state: null, isRefused })
    member.latest = scrape === null ? failed(name, atMs, result.error ?? `${name} reports no etcd member ID.`) : result
    if (scrape === null) return
    member.seenMs = atMs
    member.slowScrapes = (result.latencyMs ?? 0) >= slowScrapeSeconds * 1000 ? member.slowScrapes + 1 : 0
    member.learns = points.some(({ metric, value }) => metric === 'etcd_server_is_learner' && value === 1)
  }
}
