import { type CommandTarget, commandTargetOf } from '../../contract'
import { prefixRange } from '../../core/text/keyBytes'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { ChangeFilter, ChangeRow, ClusterRef, EpochRow, StoreReader } from '../../store/store'
import { type Burst, burstsOf, minBurstKeys, namespaceOf } from './bursts'
import { configurationFilter, countConfiguration, hasFewKeys, isTestNamespace } from './configuration'
import { type Request, requestOf } from './requestOf'

export interface MassDeletion extends TimeSpan, Omit<Burst, 'rows'>, Request {
  readonly target: CommandTarget
  readonly count: number
  /** True if the deletion has more keys than were read. */
  readonly isPartial: boolean
  readonly isOneRequest: boolean
  readonly isTimeEstimated: boolean
  /** The number of configuration keys just before the deletion. */
  readonly totalBefore: number
  /** The share of the lasting configuration that is gone. Test namespaces and recently created keys do not count. */
  readonly lostShare: number
}

/** A smaller deletion matters only in a small cluster. */
export const manyKeys = 100
const rowsPerRead = 2_000
/** Limits the memory of a tracker. */
const maxRows = 100_000
/** Keys that were created within this time before their deletion were temporary, like those of a queue or a CI job. */
const lastingMs = 3_600_000
/** In a history that is younger than `lastingMs`, all keys are that recent, so only these count as temporary. */
const youngMs = 10 * 60_000
/** If an epoch does not say where its first backfill ended, that is over within this time. */
const firstBackfillMs = 3_600_000

/** The first backfill gives old changes the time at which it read them. */
const isInFirstBackfill = ({ startedMs, firstReadThrough }: EpochRow, { atSource, atMs, revision }: ChangeRow) =>
  atSource === 'bound' && atMs < startedMs + firstBackfillMs && revision <= (firstReadThrough ?? revision)

/** Follows the deleted configuration keys of a period. Each read covers only the revisions that are new (ADR 0034). */
export class DeletionTracker {
  readonly #rows: ChangeRow[] = []
  /** The last revision that was read, by epoch. */
  readonly #through = new Map<number, bigint>()
  /** Counts by the revisions that they describe, which never change. */
  readonly #counts = new Map<string, Promise<number>>()

  constructor(
    private readonly reader: StoreReader,
    private readonly cluster: ClusterRef,
    private readonly span: TimeSpan,
  ) {}

  /** Returns true if there are new deletions that may be part of a burst. */
  async read(): Promise<boolean> {
    const { reader, cluster, span } = this
    const known = this.#rows.length
    for (const stored of (await reader.cluster(cluster.name))?.epochs ?? []) {
      const { epoch, storedRevision, lastMs } = stored
      const through = this.#through.get(epoch) ?? 0n
      if (storedRevision <= through || (lastMs ?? 0) < span.fromMs) continue
      const filter = { ...span, epoch, fromRevision: through + 1n, toRevision: storedRevision }
      for (const row of await this.#changes({ ...filter, ops: ['delete'] }, maxRows - this.#rows.length)) {
        // A key that is missing after a gap was deleted at an unknown time.
        if (row.origin === 'watch' && !isInFirstBackfill(stored, row)) this.#rows.push(row)
      }
      this.#through.set(epoch, storedRevision)
    }
    return this.#rows.length > known && this.#rows.length >= minBurstKeys
  }

  async deletions(nowMs: number): Promise<MassDeletion[]> {
    const found: MassDeletion[] = []
    for (const burst of burstsOf(this.#rows, { ...this.span, toMs: Math.min(nowMs, this.span.toMs) })) {
      const deletion = await this.#assess(burst)
      if (deletion !== null) found.push(deletion)
    }
    return found
  }

  async #assess({ rows, ...burst }: Burst): Promise<MassDeletion | null> {
    const { reader, cluster } = this
    const [first, last] = [rows[0], rows.at(-1)]
    if (first === undefined || last === undefined) return null
    const { epoch } = first
    const before = { epoch, revision: first.revision - 1n }
    const count = rows.length
    const created = await this.#once(`created ${epoch} ${first.revision} ${last.revision}`, async () => {
      const keyRange = prefixRange(Buffer.from(burst.prefix))
      const during = { epoch, keyRange, fromRevision: first.revision, toRevision: last.revision }
      return (await this.#changes({ ...during, ops: ['create'] }, count)).length
    })
    // Keys that are replaced as fast as they are deleted are not lost.
    if (2 * created > count) return null
    const isSmall = async () => Number(await hasFewKeys(reader, cluster, before))
    if (count < manyKeys && (await this.#once(`small ${epoch} ${first.revision}`, isSmall)) === 0) return null

    const totalAt = (revision: bigint) =>
      this.#once(`total ${epoch} ${revision} ${burst.isKubernetes}`, () =>
        countConfiguration(reader, cluster, { epoch, revision }, burst.isKubernetes),
      )
    const totalBefore = await totalAt(before.revision)
    const isPartial = this.#rows.length >= maxRows && last === this.#rows.at(-1)
    const inTests = rows.filter((row) => isTestNamespace(namespaceOf(row) ?? '')).length
    const left = isPartial ? await totalAt(last.revision) : totalBefore - (count - created - inTests)
    const earlier = await reader.revisionAt(cluster, epoch, first.atMs - lastingMs)
    const youngCount = () =>
      this.#once(`young ${epoch} ${first.revision} ${last.revision}`, () => this.#young(rows, burst.prefix))
    const lasting = Math.min(
      totalBefore,
      (earlier !== null && (await totalAt(earlier))) || totalBefore - (await youngCount()),
    )
    const stored = await reader.cluster(cluster.name)
    return {
      ...burst,
      ...(await requestOf(reader, cluster, first, burst.namespace)),
      // The keys that were not read can have another prefix.
      ...(isPartial && { prefix: '', namespace: null, resource: null }),
      target: stored ? commandTargetOf(stored) : { cluster: cluster.name, context: null, endpoint: null },
      fromMs: first.atMs,
      toMs: last.atMs,
      count,
      isPartial,
      isOneRequest: first.revision === last.revision,
      isTimeEstimated: first.atSource === 'bound',
      totalBefore,
      lostShare: Math.min(1, Math.max(0, (lasting - left) / Math.max(1, lasting))),
    }
  }

  /** Counts the deleted keys that are known to have been created shortly before. A first read shows no age. */
  async #young(rows: readonly ChangeRow[], prefix: string): Promise<number> {
    const [first] = rows
    const epoch = (await this.reader.cluster(this.cluster.name))?.epochs.find((one) => one.epoch === first?.epoch)
    if (first === undefined || epoch === undefined) return 0
    const recently = { epoch: first.epoch, fromMs: first.atMs - youngMs, toRevision: first.revision - 1n }
    const keyRange = prefixRange(Buffer.from(prefix))
    const created = await this.#changes({ ...recently, keyRange, ops: ['create'], orUnobserved: true }, maxRows)
    const nameOf = ({ key }: ChangeRow) => Buffer.from(key).toString('latin1')
    const isRecent = (row: ChangeRow) =>
      (row.atSource === 'observed' ? row.atMs : (row.writtenBetween?.fromMs ?? 0)) >= recently.fromMs
    const seen = new Set(
      created.filter((row) => row.origin === 'watch' && !isInFirstBackfill(epoch, row) && isRecent(row)).map(nameOf),
    )
    return rows.filter((row) => seen.delete(nameOf(row))).length
  }

  #once(name: string, count: () => Promise<number>): Promise<number> {
    const result = this.#counts.get(name) ?? count()
    this.#counts.set(name, result)
    result.catch(() => this.#counts.delete(name))
    return result
  }

  async #changes(filter: ChangeFilter, limit: number): Promise<ChangeRow[]> {
    const rows: ChangeRow[] = []
    while (rows.length < limit) {
      const page = {
        order: 'asc',
        limit: Math.min(rowsPerRead, limit - rows.length),
        after: rows.at(-1) ?? null,
      } as const
      const found = await this.reader.changes(this.cluster, { ...configurationFilter, ...filter }, page)
      rows.push(...found)
      if (found.length < page.limit) break
    }
    return rows
  }
}
