import { LRUCache } from 'lru-cache'
import { hourMs, minuteMs } from '../../core/time/lengths'
import { releaseIn } from '../../explain/rules/release'
import { controlPlane } from '../../kubernetes/describe/significance'
import type { ChangeFilter, ChangeRow, ClusterRow, CommitMark } from '../../store/store'
import { authorsOf } from '../audit/auditItem'
import { perReader } from '../common/readerCache'
import { readInBatches } from '../common/readInBatches'
import { snapshotOf } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'
import { editsSince, isChecked, liveObjects, maxSuspectEdits, suspectEdits, writesBetween } from './candidates'
import { isToolName } from './configuredVersion'
import { type DriftScope, driftScopeOf } from './driftScope'
import { judgeObject, type Verdict } from './judgeObject'

/** Keeps the verdict on each object of a cluster, so that only the first search reads all of them (ADR 0270). */

export interface ClusterDrift {
  readonly scope: DriftScope
  readonly verdicts: readonly Verdict[]
  /** Set if older edits were not searched for removals and deletions. */
  readonly searchedFromMs: number | null
}

/** The status of an Application or a Kustomization changes too often to follow each write. */
const recheckMs = minuteMs
/** The edits of this long wait for their author, which can show that a person made them, or that a tool did. */
const authorDelayMs = hourMs
const maxAwaited = 1_000

const idOf = (key: Uint8Array) => Buffer.from(key).toString('latin1')
const mayBeByHand = ({ manager, origin }: ChangeRow) =>
  origin !== 'watch' || !(isToolName(manager) || controlPlane.has(manager ?? ''))
const isOpen = ({ edits, state }: Verdict) => edits.length > 0 || state === 'undecided'

/** Whether a tool's status can end the drift without a write to the object. */
const followsStatus = ({ edits }: Verdict) =>
  edits.some(
    ({ source, fields }) => source.tool !== 'Helm' && (fields.length === 0 || fields.some(({ op }) => op === 'remove')),
  )

class DriftIndex {
  readonly #verdicts = new Map<string, Verdict>()
  /** The keys to judge. One is removed only with its verdict, so the next search continues one that was cancelled. */
  readonly #pending = new Map<string, { readonly key: Uint8Array; readonly isSuspect: boolean }>()
  #awaited: ChangeRow[] = []
  #last: { readonly mark: CommitMark; readonly expiredThrough: bigint } | null = null
  #rechecked = { revision: 0n, atMs: 0 }
  #searchedFromMs: number | null = null
  #running: Promise<unknown> = Promise.resolve()

  constructor(
    /** What all verdicts depend on, apart from the changes. */
    readonly basis: string,
    private readonly within: Pick<ChangeFilter, 'namespaces'>,
    private readonly isAudited: boolean,
  ) {}

  /** Searches take turns. The failure of one goes to its own caller. */
  search(scope: Scope, cluster: ClusterRow): Promise<ClusterDrift> {
    const search = () => this.#search(scope, cluster)
    const result = this.#running.then(search, search)
    this.#running = result
    return result
  }

  async #search(given: Scope, cluster: ClusterRow): Promise<ClusterDrift> {
    const mark = await given.reader.commitMark(cluster)
    const scope = await driftScopeOf(given, cluster, { epoch: mark.epoch, revision: BigInt(mark.revision) })
    const last = this.#last
    // A database that has lost commits in a failover goes back to an earlier revision.
    const isContinued = last?.mark.epoch === mark.epoch && BigInt(last.mark.revision) <= scope.revision
    if (isContinued) await this.#findChanged(scope, last.mark, mark)
    else await this.#findAll(scope)
    if (last?.expiredThrough !== scope.expiredThrough) this.#reopen(() => true)
    await this.#findAttributed(scope)
    this.#last = { mark, expiredThrough: scope.expiredThrough }

    const judged = readInBatches([...this.#pending], async ([id, { key, isSuspect }]) => {
      return { id, verdict: await judgeObject(scope, key, isSuspect) }
    })
    for await (const { id, verdict } of judged) {
      given.signal?.throwIfAborted()
      if (verdict === null) this.#verdicts.delete(id)
      else this.#verdicts.set(id, verdict)
      this.#pending.delete(id)
    }
    return { scope, verdicts: [...this.#verdicts.values()], searchedFromMs: this.#searchedFromMs }
  }

  #add(key: Uint8Array, isSuspect: boolean): void {
    const id = idOf(key)
    const wasSuspect = this.#pending.get(id)?.isSuspect || this.#verdicts.get(id)?.sourceNames !== undefined
    this.#pending.set(id, { key: new Uint8Array(key), isSuspect: isSuspect || wasSuspect })
  }

  #reopen(isAffected: (verdict: Verdict) => boolean): void {
    for (const verdict of this.#verdicts.values())
      if (isOpen(verdict) && isAffected(verdict)) this.#add(verdict.key, true)
  }

  #await(row: ChangeRow): void {
    if (this.isAudited && isChecked(row) && mayBeByHand(row) && this.#awaited.length < maxAwaited)
      this.#awaited.push(row)
  }

  async #findAll(scope: DriftScope): Promise<void> {
    this.#last = null
    this.#verdicts.clear()
    this.#pending.clear()
    this.#searchedFromMs = null
    this.#rechecked = { revision: scope.revision, atMs: scope.nowMs }
    for await (const key of liveObjects(scope, this.within)) this.#add(key, false)
    let count = 0
    for await (const row of suspectEdits(scope, this.within)) {
      if (isChecked(row)) this.#add(row.key, true)
      if (++count < maxSuspectEdits) continue
      this.#searchedFromMs = row.atMs
      break
    }
    if (this.isAudited)
      for await (const row of editsSince(scope, this.within, scope.nowMs - authorDelayMs)) this.#await(row)
  }

  async #findChanged(scope: DriftScope, last: CommitMark, mark: CommitMark): Promise<void> {
    const hasWrites = last.revision !== mark.revision || last.lateSeq !== mark.lateSeq
    const names = new Set<string | null>()
    for await (const row of hasWrites ? writesBetween(scope, this.within, last, mark) : []) {
      const isEdit = row.significance === 'spec' || row.significance === 'metadata'
      if (isEdit) names.add(releaseIn(row)?.name ?? (row.resource?.includes('.') ? row.name : null))
      if (isEdit) this.#await(row)
      // Routine work can overwrite an edit, or turn out to be one.
      if (isChecked(row) && (isEdit || this.#verdicts.has(idOf(row.key))))
        this.#add(row.key, isEdit && mayBeByHand(row))
    }
    if (names.size > 0) this.#reopen(({ sourceNames = [] }) => sourceNames.some((name) => names.has(name)))
    if (scope.revision === this.#rechecked.revision || Math.abs(scope.nowMs - this.#rechecked.atMs) < recheckMs) return
    this.#rechecked = { revision: scope.revision, atMs: scope.nowMs }
    // The records of a tool can be in a namespace whose writes are not followed.
    this.#reopen((verdict) => this.within.namespaces !== undefined || followsStatus(verdict))
  }

  async #findAttributed(scope: DriftScope): Promise<void> {
    const byOf = await authorsOf(scope, scope.cluster, this.#awaited)
    for (const row of this.#awaited) {
      const { writerOf } = scope.writers
      if (writerOf(row, byOf(row)) !== writerOf(row, undefined)) this.#add(row.key, true)
    }
    this.#awaited = this.#awaited.filter((row) => byOf(row) === undefined && scope.nowMs - row.atMs < authorDelayMs)
  }
}

/** Each cluster has one index, and one more for each namespace that was asked for. */
const indexes = perReader(() => new LRUCache<string, DriftIndex>({ max: 500 }))

/** Judges every object that the reader can see, or those of one namespace. */
export async function findDrift(scope: Scope, cluster: ClusterRow, namespace?: string): Promise<ClusterDrift> {
  const { reader, nowMs } = scope
  const [purges, periods] = await Promise.all([reader.purgeCount(cluster), reader.auditPeriods(cluster)])
  const { automation, peopleClients } = snapshotOf(cluster, nowMs)?.document ?? {}
  // An imported audit log names the authors of old edits.
  const audited = periods.map(({ connected, fromMs, toMs }) => [fromMs, connected || toMs])
  const basis = JSON.stringify([purges, audited, automation, peopleClients])
  const id = `${cluster.id} ${namespace ?? ''}`
  const known = indexes(reader).get(id)
  const within = namespace === undefined ? {} : { namespaces: [namespace] }
  const index = known?.basis === basis ? known : new DriftIndex(basis, within, periods.length > 0)
  indexes(reader).set(id, index)
  return index.search(scope, cluster)
}
