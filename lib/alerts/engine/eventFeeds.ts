import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { hasAlertPerChange, measuresRate } from '../../contract'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { dayMs, minuteMs } from '../../core/time/lengths'
import { Pauses } from '../../core/time/pauses'
import { commitMark, feedCursor, hasReached, startFeed } from '../../history/changes/feed/feedCursor'
import { type FeedScope, readFeed } from '../../history/changes/feed/readFeed'
import { awaitsAuthors } from '../../history/changes/feed/undecided'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { AlertWriter, ChangeRow, ClusterRef, CommitMark, RuleFeed, StoreReader } from '../../store'
import { type ChangeSource, eventSourceOf } from '../evaluation/changeSource'
import type { AnnouncedChange } from '../evaluation/eventSeries'
import { isWidening } from '../evaluation/rbacChanges'
import { skipperOf } from '../evaluation/tallyFeeds'
import type { ChangeCounters } from '../evaluation/view'
import type { EffectiveRule } from '../rules/effectiveRules'
import { expressionOf } from '../rules/expressionOf'

/** Follows one cluster for the rules that one change fires. Their cursors are stored with their alerts (ADR 0076). */

const feedDocument = z.object({
  sinceMs: z.number(),
  /** True if an earlier release followed the rule until `sinceMs`, or if the rule counts. A backfill is then reported. */
  isContinued: z.boolean(),
  /** Release 1.4 moved a cursor only with a match, but it had examined what was recorded live until this time. */
  examinedMs: z.number().optional(),
  /** The first commit after `sinceMs` at which the recording was live. Later revisions are new, whatever their time. */
  caughtUp: commitMark.optional(),
  cursor: feedCursor,
})
type FeedDocument = z.infer<typeof feedDocument>

type Source = ReturnType<ChangeSource>

/** Release 1.4 stored the cursors of rules that count in shared rows, by their measure. */
const bookmarks = z.record(z.string(), feedDocument.extend({ isContinued: z.boolean().default(true) })).catch({})

export interface FedRule {
  readonly source: Source
  readonly changes: readonly AnnouncedChange[]
}

export interface EventCycle {
  /** The new changes by rule ID. */
  readonly rules: ReadonlyMap<string, FedRule>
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

export class EventFeeds {
  readonly #reader: StoreReader
  readonly #cluster: ClusterRef
  readonly #fromMs: number
  #documents = new Map<string, FeedDocument>()
  #stored = { atMs: 0, json: '' }
  readonly #bookmarks: [string, FeedDocument][] = []
  readonly #pauses = new Pauses()
  #read: { atMs: number; head?: CommitMark; counter?: number | undefined } = { atMs: 0 }
  #backfillSinceMs: number | null = null

  constructor(reader: StoreReader, cluster: ClusterRef, stored: Awaited<ReturnType<AlertWriter['ruleFeeds']>>) {
    this.#reader = reader
    this.#cluster = cluster
    this.#fromMs = stored.fromMs
    for (const { ruleId, document } of stored.feeds) {
      const parsed = feedDocument.safeParse(document)
      if (parsed.success) this.#documents.set(ruleId, parsed.data)
      else this.#bookmarks.push(...Object.entries(bookmarks.parse(document)))
    }
  }

  /** Returns null if there is nothing to follow. The feeds advance only in `commit`. */
  async read(
    all: readonly EffectiveRule[],
    { nowMs, signal, counters }: { nowMs: number; signal: AbortSignal; counters?: ChangeCounters },
    mayAdvance: boolean,
  ): Promise<EventCycle | null> {
    const [reader, last, counter] = [this.#reader, this.#read, counters?.changes]
    if (this.#documents.size === 0 && all.every(({ rule }) => eventSourceOf(rule) === null)) return null
    const head =
      (counter !== undefined && counter === last.counter && last.head) || (await reader.commitMark(this.#cluster))
    const skip = await skipperOf(reader, this.#cluster, last.head, head)
    this.#pauses.note(nowMs)
    const documents = new Map<string, FeedDocument>()
    const rules = new Map<string, FedRule>()
    const errors = new Map<string, unknown>()
    let cluster: FeedScope['cluster'] | null = null
    let isHeld = !mayAdvance
    for (const effective of all) {
      const source = eventSourceOf(effective.rule)?.(reader, this.#cluster)
      if (source === undefined) continue
      const { cursor: stored, ...start } = await this.#resume(effective, source, nowMs)
      const document = { ...start, cursor: skip(stored, source) }
      const isDue = !start.caughtUp || awaitsAuthors(stored, nowMs) || !hasReached(document.cursor, head)
      if (isDue) cluster ??= await reader.cluster(this.#cluster.name)
      const scope = isDue && cluster && { reader, nowMs, signal, head, cluster }
      if (scope) isHeld ||= this.#awaitsBackfill(scope)
      const read =
        !scope || isHeld
          ? null
          : await follow(scope, source, document).catch((error) => void errors.set(effective.id, error))
      documents.set(effective.id, read?.document ?? document)
      rules.set(effective.id, { source, changes: read?.changes ?? [] })
    }
    if (cluster === null) this.#backfillSinceMs = null
    signal.throwIfAborted()
    const feeds = [...documents].map(([ruleId, document]) => ({ ruleId, document }))
    const isStale = Math.abs(nowMs - this.#stored.atMs) >= storeEveryMs && JSON.stringify(feeds) !== this.#stored.json
    const hasChanges = [...rules.values()].some(({ changes }) => changes.length > 0)
    const mustStore = hasChanges || isStale || startsOf(documents) !== startsOf(this.#documents)
    const isUnfinished = isHeld || feeds.some(({ document: { cursor } }) => cursor.page || cursor.waiting.length > 0)
    return {
      rules,
      errors,
      feeds: mustStore ? feeds : undefined,
      dueMs: isUnfinished ? nowMs + authorPollMs : Number.POSITIVE_INFINITY,
      commit: () => {
        this.#documents = documents
        this.#bookmarks.length = 0
        this.#read = { atMs: nowMs, head, counter }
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

  /**
   * Up to release 1.5, a rule with a second threshold had no feed. Every change that it counted has had an alert, so
   * those before the window of its last transition are done with. The open alerts know which later ones they counted.
   */
  async #talliedUntilMs({ name }: EffectiveRule['rule'], windowMs: number): Promise<number> {
    const page = { limit: 1, beforeSeq: null }
    const [last] = await this.#reader.alertHistory({ clusterId: this.#cluster.id, rule: name }, page)
    return last === undefined ? 0 : last.atMs - windowMs + 1
  }

  async #resume(
    { id, rule, source, updatedMs }: EffectiveRule,
    { windowMs }: Source,
    nowMs: number,
  ): Promise<FeedDocument> {
    const [, bookmark] = this.#bookmarks.find(([key]) => isBookmarkOf(key, rule, windowMs)) ?? []
    // The newest changes may still have waited for their authors.
    const known = this.#documents.get(id) ?? (bookmark && { ...bookmark, examinedMs: this.#fromMs - 5 * minuteMs })
    if (known === undefined) {
      // A rule that counts includes a backfill, which can be stored before the rules of the configuration file are.
      const counts = !hasAlertPerChange(rule)
      const savedMs = updatedMs && updatedMs - (counts && source === 'settings' ? minuteMs : 0)
      const talliedMs = measuresRate(rule) ? await this.#talliedUntilMs(rule, windowMs) : 0
      // A rule can come into use long after it was saved, as when another of the same name is removed.
      const sinceMs = Math.min(
        nowMs,
        Math.max(savedMs ?? nowMs - windowMs, this.#fromMs, this.#read.atMs - minuteMs, nowMs - dayMs, talliedMs),
      )
      return { sinceMs, isContinued: counts || sinceMs === this.#fromMs, cursor: startFeed(sinceMs) }
    }
    if (this.#pauses.wokeMs !== nowMs) return known
    // After a pause, the audit log has to catch up too, so the waits for authors start again.
    const waiting = known.cursor.waiting.map((one) => ({ ...one, sinceMs: nowMs }))
    return { ...known, cursor: { ...known.cursor, waiting } }
  }
}

function isBookmarkOf(key: string, { measure }: EffectiveRule['rule'], windowMs: number): boolean {
  const node = expressionOf(measure)
  if (node.op === 'state') return key === `${node.state} ${windowMs} late`
  if (node.op !== 'changes' || !key.startsWith('[')) return false
  // `ConfigurationChanged` has gained the filter `routine` since then.
  const [where] = JSON.parse(key.replace(/ late$/, ''))
  return isDeepStrictEqual({ ...where, routine: null }, { ...node.where, routine: null })
}

const startsOf = (documents: ReadonlyMap<string, FeedDocument>) =>
  JSON.stringify([...documents].map(([id, { cursor, ...start }]) => [id, start]))

async function follow(
  scope: FeedScope,
  { accepts, waitsFrom, onlyGrants, ...selection }: Source,
  document: FeedDocument,
) {
  const isWanted = (change: ChangeRow) => isNew(scope, document, change) && (accepts?.(change) ?? true)
  const changes: AnnouncedChange[] = []
  let { cursor, caughtUp } = document
  for (let pages = 0; pages === 0 || (cursor.page !== undefined && pages < maxPagesPerCycle); pages++) {
    const page = await readFeed(scope, { ...selection, accepts: isWanted, waitsFrom: waitsFrom && 'commit' }, cursor)
    for (const change of page.changes) {
      const isGrant = onlyGrants ?? (await isWidening(scope.reader, scope.cluster, change))
      changes.push(isGrant ? { ...change, widensAccess: true } : change)
    }
    cursor = page.cursor
  }
  const status = snapshotOf(scope.cluster, scope.nowMs)
  if (status?.fresh && status.document.state === 'live') caughtUp ??= await scope.reader.commitMark(scope.cluster)
  return { changes, document: { ...document, cursor, caughtUp } }
}

/** Whether a change was made after the rule was saved. */
function isNew(
  { cluster, nowMs }: FeedScope,
  { sinceMs, isContinued, caughtUp, examinedMs = 0 }: FeedDocument,
  change: ChangeRow,
): boolean {
  if (change.epoch === caughtUp?.epoch && change.revision > BigInt(caughtUp.revision)) return true
  if (change.atSource === 'observed' && change.atMs < examinedMs) return false
  // The feed leaves out the first read, so the rest of an epoch was written after its start.
  if (cluster.epochs.some(({ epoch, startedMs }) => epoch === change.epoch && startedMs >= sinceMs)) return true
  // A backfilled key without timestamps has the time of the backfill, and a wrong clock can date a change in the future.
  const isDated =
    (isContinued || change.atSource === 'observed' || isKubernetesObject(change)) && change.atMs < nowMs + minuteMs
  return isDated && change.atMs >= sinceMs
}
