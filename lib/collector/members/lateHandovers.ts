import { classificationOf } from '../../contract/clusters/leaderTransition'
import { asSlowTransfer, type Handover, mayBeSlowTransfer, wasHandover } from '../../members/handovers'
import { loggedChanges } from '../../members/loggedChanges'
import { countsHandovers } from '../../members/readScrape'
import type { AsyncReader, ClusterRef, LeaderChangeInput, SampleInput } from '../../store'
import { nullIfStoreFails } from '../../store/storeFailure'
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
  readonly #doubted = new WeakSet<LeaderChangeInput>()
  #handovers: Handover[] = []

  constructor(
    private readonly cluster: ClusterRef,
    private readonly reader: Pick<AsyncReader, 'logEntries'> | undefined,
  ) {}

  noteChanges(changes: readonly LeaderChangeInput[]): void {
    this.#recent.push(...changes)
    this.#open.push(...changes.filter((one) => classificationOf(one) === 'unknown' || mayBeSlowTransfer(one)))
  }

  /** Takes the samples of a scrape, and returns the changes whose type it corrects. */
  async take(samples: readonly SampleInput[], members: readonly { id: string; name: string }[], nowMs: number) {
    const counted = samples.filter((one) => countsHandovers(one) && one.value > 0 && !hasKeptLeading(one, samples))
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
    const read = await (this.reader && withLines(listed, this.reader, this.cluster, span).catch(nullIfStoreFails))
    const logged = loggedChanges(read?.members ?? [])
    const corrected = this.#open.flatMap((one): LeaderChangeInput[] => {
      const { transition = 'transfer' } = logged.find(({ term }) => term === one.term) ?? {}
      // A change that only the counter explains keeps its transition, which marks it as presumed.
      if (wasHandover(one, [], logged)) return [{ ...one, planned: true, transition }]
      if (wasHandover(one, this.#handovers, logged)) return [{ ...one, planned: true }]
      // The log can still settle a doubt that the counter has raised.
      const transfer = asSlowTransfer(one, this.#recent, this.#doubted.has(one) ? [] : this.#handovers, logged)
      if (transfer?.planned === false) this.#doubted.add(one)
      return transfer ? [transfer] : []
    })
    this.#open = this.#open.filter(({ atMs }) => !corrected.some((one) => one.planned && one.atMs === atMs))
    return corrected
  }
}

/** etcd also counts a call that names the current leader. That member still leads, and has seen no other leader. */
function hasKeptLeading(call: SampleInput, samples: readonly SampleInput[]): boolean {
  const sampleOf = (name: string) =>
    samples.find(({ metric, labels }) => metric === name && labels.member_id === call.labels.member_id)?.value
  return sampleOf('etcd_server_is_leader') === 1 && sampleOf('etcd_server_leader_changes_seen_total') === 0
}
