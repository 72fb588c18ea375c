import { z } from 'zod'
import { type ChangeMeasure, eventMeasureOf } from '../../contract'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { dayMs, minuteMs } from '../../core/time/lengths'
import { commitMark, feedCursor, startFeed } from '../../query/changes/feed/feedCursor'
import { type FedChange, type FeedScope, readFeed } from '../../query/changes/feed/readFeed'
import { snapshotOf } from '../../query/common/recordedSnapshot'
import type { AlertWriter, ChangeRow, ClusterRef, RuleFeed, StoreReader } from '../../store'
import { selectionOf } from '../evaluation/changeSelection'
import type { EffectiveRule } from '../rules/effectiveRules'

/** Follows one cluster for the rules that report each change. Their cursors are stored with their alerts (ADR 0076). */

const feedDocument = z.object({
  sinceMs: z.number(),
  /** True if an earlier release followed the rule until `sinceMs`. A backfill then has nothing from before the rule. */
  isContinued: z.boolean(),
  /** The first commit after `sinceMs` at which the recording was live. Later revisions are new, whatever their time. */
  caughtUp: commitMark.optional(),
  cursor: feedCursor,
})
type FeedDocument = z.infer<typeof feedDocument>

export interface EventCycle {
  /** The new changes by rule ID. */
  readonly changes: ReadonlyMap<string, readonly FedChange[]>
  /** Why a feed could not be read, by rule ID. */
  readonly errors: ReadonlyMap<string, unknown>
  /** Set if the feeds must be stored with this cycle. */
  readonly feeds: RuleFeed[] | undefined
  /** When to read again, even if nothing is committed. */
  readonly dueMs: number
  commit(): void
}

const maxPagesPerCycle = 50
const authorPollMs = 1_000
/** A cursor that has reported nothing is stored only this often. Reading its changes again does no harm. */
const storeEveryMs = minuteMs
/** A backfill is awaited for this long, so that its changes share a message. */
const backfillWaitMs = 20_000
/** After a longer pause, the audit log has to catch up too, so the waits for authors start again. */
const maxPauseMs = minuteMs

export class EventFeeds {
  readonly #reader: StoreReader
  readonly #cluster: ClusterRef
  readonly #fromMs: number
  #documents = new Map<string, FeedDocument>()
  #stored = { atMs: 0, json: '' }
  #readMs = 0
  #backfillSinceMs: number | null = null

  constructor(reader: StoreReader, cluster: ClusterRef, stored: Awaited<ReturnType<AlertWriter['ruleFeeds']>>) {
    this.#reader = reader
    this.#cluster = cluster
    this.#fromMs = stored.fromMs
    for (const { ruleId, document } of stored.feeds) {
      const parsed = feedDocument.safeParse(document)
      if (parsed.success) this.#documents.set(ruleId, parsed.data)
    }
  }

  /** Returns null if there is nothing to follow. The feeds advance only in `commit`. */
  async read(rules: readonly EffectiveRule[], nowMs: number, signal: AbortSignal): Promise<EventCycle | null> {
    if (this.#documents.size === 0 && rules.every(({ rule }) => eventMeasureOf(rule) === null)) return null
    const head = await this.#reader.commitMark(this.#cluster)
    const cluster = await this.#reader.cluster(this.#cluster.name)
    if (cluster === null) return null
    const scope = { reader: this.#reader, nowMs, signal, head, cluster }
    const isHeld = this.#awaitsBackfill(scope)
    const documents = new Map<string, FeedDocument>()
    const changes = new Map<string, FedChange[]>()
    const errors = new Map<string, unknown>()
    for (const effective of rules) {
      const measure = eventMeasureOf(effective.rule)
      if (measure === null) continue
      const document = this.#resume(effective, nowMs)
      const read = isHeld
        ? null
        : await follow(scope, measure, document).catch((error) => void errors.set(effective.id, error))
      documents.set(effective.id, read?.document ?? document)
      if (read?.changes.length) changes.set(effective.id, read.changes)
    }
    signal.throwIfAborted()
    const feeds = [...documents].map(([ruleId, document]) => ({ ruleId, document }))
    const isStale = Math.abs(nowMs - this.#stored.atMs) >= storeEveryMs && JSON.stringify(feeds) !== this.#stored.json
    const mustStore = changes.size > 0 || isStale || startsOf(documents) !== startsOf(this.#documents)
    const isUnfinished = isHeld || feeds.some(({ document: { cursor } }) => cursor.page || cursor.waiting.length > 0)
    return {
      changes,
      errors,
      feeds: mustStore ? feeds : undefined,
      dueMs: isUnfinished ? nowMs + authorPollMs : Number.POSITIVE_INFINITY,
      commit: () => {
        this.#documents = documents
        this.#readMs = nowMs
        if (mustStore) this.#stored = { atMs: nowMs, json: JSON.stringify(feeds) }
      },
    }
  }

  #awaitsBackfill({ cluster, nowMs }: FeedScope): boolean {
    const status = snapshotOf(cluster, nowMs)
    const isBackfilling = status?.fresh === true && status.document.state === 'backfilling'
    this.#backfillSinceMs = isBackfilling ? Math.min(nowMs, this.#backfillSinceMs ?? nowMs) : null
    return this.#backfillSinceMs !== null && nowMs - this.#backfillSinceMs < backfillWaitMs
  }

  #resume({ id, updatedMs }: EffectiveRule, nowMs: number): FeedDocument {
    const known = this.#documents.get(id)
    if (known === undefined) {
      // A rule can come into use long after it was saved, as when another of the same name is removed.
      const sinceMs = Math.min(
        nowMs,
        Math.max(updatedMs ?? nowMs, this.#fromMs, this.#readMs - maxPauseMs, nowMs - dayMs),
      )
      return { sinceMs, isContinued: sinceMs === this.#fromMs, cursor: startFeed(sinceMs) }
    }
    if (nowMs - this.#readMs <= maxPauseMs) return known
    const waiting = known.cursor.waiting.map((one) => ({ ...one, sinceMs: nowMs }))
    return { ...known, cursor: { ...known.cursor, waiting } }
  }
}

const startsOf = (documents: ReadonlyMap<string, FeedDocument>) =>
  JSON.stringify([...documents].map(([id, { cursor, ...start }]) => [id, start]))

async function follow(scope: FeedScope, { where }: ChangeMeasure, document: FeedDocument) {
  const { accepts, ...selection } = selectionOf(scope.reader, scope.cluster, where)
  const isWanted = (change: ChangeRow) => isNew(scope, document, change) && (accepts?.(change) ?? true)
  const changes: FedChange[] = []
  let { cursor, caughtUp } = document
  for (let pages = 0; pages === 0 || (cursor.page !== undefined && pages < maxPagesPerCycle); pages++) {
    const page = await readFeed(scope, { ...selection, accepts: isWanted, waitsFrom: 'commit' }, cursor)
    changes.push(...page.changes)
    cursor = page.cursor
  }
  const status = snapshotOf(scope.cluster, scope.nowMs)
  if (status?.fresh && status.document.state === 'live') caughtUp ??= await scope.reader.commitMark(scope.cluster)
  return { changes, document: { ...document, cursor, caughtUp } }
}

/** Whether a change was made after the rule was saved. */
function isNew(
  { cluster, nowMs }: FeedScope,
  { sinceMs, isContinued, caughtUp }: FeedDocument,
  change: ChangeRow,
): boolean {
  if (change.epoch === caughtUp?.epoch && change.revision > BigInt(caughtUp.revision)) return true
  // The feed leaves out the first read, so the rest of an epoch was written after its start.
  if (cluster.epochs.some(({ epoch, startedMs }) => epoch === change.epoch && startedMs >= sinceMs)) return true
  // A backfilled key without timestamps has the time of the backfill, and a wrong clock can date a change in the future.
  const isDated =
    (isContinued || change.atSource === 'observed' || isKubernetesObject(change)) && change.atMs < nowMs + minuteMs
  return isDated && change.atMs >= sinceMs
}
