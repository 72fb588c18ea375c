import { classificationOf } from '../../contract/clusters/leaderTransition'
import { type Handover, mayBeSlowTransfer, wasHandover, wasSlowTransfer } from '../../members/handovers'
import { loggedChanges } from '../../members/loggedChanges'
import { countsHandovers } from '../../members/readScrape'
import type { AsyncReader, ClusterRef, LeaderChangeInput, SampleInput } from '../../store'
import { withLines } from '../logs/readLines'

/** A counter or a log line can arrive this long after the leader change that it explains. */
const awaitedMs = 120_000
/** Samples arrive after the slowest scrape of their round, which can take this long. */
const scrapeWaitMs = 5_000

/** Finds the handovers that the polls could not recognize, as when etcdscope was overloaded or the cluster slow. */
export class LateHandovers {
  #recent: LeaderChangeInput[] = []
  /** The recent changes that may still turn out to be planned. */
  #open: LeaderChangeInput[] = []
  #handovers: Handover[] = []

  constructor(
    private readonly cluster: ClusterRef,
    private readonly reader: Pick<AsyncReader, 'logEntries'> | undefined,
  ) {}

  noteChanges(changes: readonly LeaderChangeInput[]): void {
    this.#recent.push(...changes)
    this.#open.push(...changes.filter((one) => classificationOf(one) === 'unknown' || mayBeSlowTransfer(one)))
  }

  /** Takes the samples of a scrape, and returns the changes that are now known to be planned. */
  async take(samples: readonly SampleInput[], members: readonly { id: string; name: string }[], nowMs: number) {
    const counted = samples.filter((one) => countsHandovers(one) && one.value > 0)
    this.#handovers = this.#handovers.filter(({ toMs }) => toMs > nowMs - awaitedMs)
    for (const { labels, value, spanMs } of counted)
      this.#handovers.push({
        memberId: labels.member_id ?? '',
        count: value,
        fromMs: nowMs - spanMs - scrapeWaitMs,
        toMs: nowMs,
      })
    this.#recent = this.#recent.filter(({ atMs }) => atMs > nowMs - 2 * awaitedMs)
    this.#open = this.#open.filter(({ atMs }) => atMs > nowMs - awaitedMs)
    const [first] = this.#open
    if (first === undefined) return []
    const span = { fromMs: first.atMs - first.leaderlessMs - awaitedMs, toMs: nowMs }
    const listed = members.map(({ id, name }) => ({ name, ids: [id], scrapes: [] }))
    const read = await (this.reader && withLines(listed, this.reader, this.cluster, span).catch(() => null))
    const logged = loggedChanges(read?.members ?? [])
    const planned = this.#open.flatMap((one): LeaderChangeInput[] => {
      if (wasHandover(one, this.#handovers, logged)) return [{ ...one, planned: true }]
      const isTransfer = wasSlowTransfer(one, this.#recent, this.#handovers, logged)
      return isTransfer ? [{ ...one, planned: true, transition: 'transfer' }] : []
    })
    this.#open = this.#open.filter(({ atMs }) => !planned.some((one) => one.atMs === atMs))
    return planned
  }
}
