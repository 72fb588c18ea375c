import type { DriftNote, DriftSource } from '../../contract'
import { objectAt, objectsAt } from '../../kubernetes/decode/fields'
import { metadataOf } from '../../kubernetes/decode/identity'
import type { ManagerEntry } from '../../kubernetes/describe/managedFields'
import { hasDeletionTimestamp } from '../../kubernetes/describe/phrases'
import { isCustomResource } from '../../kubernetes/restore/undoPatch'
import type { ChangeRow } from '../../store/store'
import { authorsOf } from '../audit/auditItem'
import { routineOfPeople } from '../audit/authorFilter'
import { isFoundByFirstRead } from '../common/firstReads'
import { keptContentAt } from '../common/keptValue'
import { readInBatches } from '../common/readInBatches'
import { type ConfiguredVersion, configuredVersionOf, sourceOf } from './configuredVersion'
import type { DriftScope } from './driftScope'
import { helmRecord } from './helmRecord'
import { type DriftedField, type HandEdit, ManagedState } from './managedState'
import { syncRecord } from './syncRecord'
import type { Moment, ToolRecord } from './toolRecord'
import type { Writer } from './writers'

/** Replays the history of one object. It reads only the writes that can be hand edits, and jumps over all others. */

/** Older edits of an object are known only from its `managedFields`. */
const maxEdits = 10_000
const maxHandEdits = 200

interface Stop {
  readonly row: ChangeRow
  readonly writer: Writer
  /** Set on the first stop if the writes before it are unknown. */
  readonly start?: Extract<DriftNote, 'before-recording' | 'expired' | 'too-old'>
}

const usesHelm = ({ tool, kind }: DriftSource) => tool === 'Helm' || kind === 'HelmRelease'

export class ObjectReplay {
  /** Null while no tool manages the object. */
  source: DriftSource | null = null
  deletion: HandEdit | null = null
  /** An edit whose fields are unknown. It counts until the tool has run again. */
  blindEdit: HandEdit | null = null
  /** Set if the object is deleted, and nothing shows whether its tool did that. */
  isUndecided = false
  isPartial = false
  /** The writes that have edited a managed field by hand, including those that ended a drift. */
  readonly handWrites = new Set<bigint>()
  #state: ManagedState | null = null
  #record: ToolRecord | null = null
  /** The revision of each field manager's first edit. */
  #firstEdits = new Map<string | null, bigint>()

  constructor(
    private readonly scope: DriftScope,
    private readonly key: Uint8Array,
  ) {}

  get version(): ConfiguredVersion | null {
    return this.#state?.version ?? null
  }

  get fields(): DriftedField[] {
    return this.deletion === null ? (this.#state?.drift() ?? []) : []
  }

  /** Replays up to the scope's revision. It yields after each step, and also stops at the writes in `extra`. */
  async *steps(extra: readonly ChangeRow[] = []): AsyncGenerator<Moment> {
    const stops = await this.#stops(extra)
    const versions = readInBatches(stops, async (stop) => {
      const { revision, op } = stop.row
      const [before, after] = await Promise.all([op === 'create' ? null : this.#at(revision - 1n), this.#at(revision)])
      return { stop, before, after }
    })
    for await (const { stop, before, after } of versions) {
      if (before) yield await this.#follow(before, stop.row.revision - 1n)
      const first = before ?? after
      if (stop.start && first) await this.#start(stop, first, stop.start, !before)
      await this.#write(stop, before, after)
      yield stop.row
    }
    const present = await this.#at(this.scope.revision)
    const last = present ? await this.#follow(present, this.scope.revision) : null
    const endedMs = await this.#checkWanted()
    const atMs = endedMs ?? last?.atMs ?? this.scope.nowMs
    yield { revision: last?.revision ?? this.scope.revision, atMs }
  }

  async run(): Promise<this> {
    await Array.fromAsync(this.steps())
    return this
  }

  /** Null if the object is absent or unreadable, and undefined if retention has removed the version. */
  async #at(revision: bigint): Promise<ConfiguredVersion | null | undefined> {
    const { reader, cluster, epoch } = this.scope
    const row = await keptContentAt(reader, cluster, epoch, this.key, revision)
    return row && (row.op === 'delete' ? null : configuredVersionOf(row))
  }

  async #stops(extra: readonly ChangeRow[]): Promise<Stop[]> {
    const { scope, key } = this
    const { reader, cluster, epoch, revision: toRevision, expiredThrough } = scope
    const routine = await scope.once('routine', () => routineOfPeople(scope, cluster))
    const page = { after: null, withoutSummaries: true }
    const edits = { key, epoch, toRevision, routine, significances: ['spec', 'metadata'] as const }
    const [[oldest], newest] = await Promise.all([
      reader.changes(cluster, { key, epoch, toRevision }, { ...page, order: 'asc', limit: 1 }),
      reader.changes(cluster, edits, { ...page, order: 'desc', limit: maxEdits }),
    ])
    if (oldest === undefined) return []
    this.#firstEdits = new Map(newest.map(({ manager, revision }) => [manager, revision]))
    // Retention keeps the last expired edit, but not the version before it.
    const expired = newest.find((row) => row.revision <= expiredThrough && row.revision > oldest.revision)
    const first = newest[maxEdits - 1] ?? expired ?? oldest
    const rows = [first, ...newest.filter((row) => row.revision > first.revision).reverse()]
    const byOf = await authorsOf(scope, cluster, rows)
    const all = rows.map((row) => ({ row, writer: scope.writers.writerOf(row, byOf(row)) }))
    const matters = ({ row, writer }: Stop) => writer !== 'automation' || row.op !== 'update' || row.origin !== 'watch'
    const wanted = all.filter((stop) => stop.row === first || matters(stop))
    const [head, ...rest] = wanted.slice(-maxHandEdits)
    if (head === undefined) return []
    this.isPartial = wanted.length > maxHandEdits || newest.length === maxEdits
    const isCreation = head.row.op === 'create' && !isFoundByFirstRead(cluster, head.row)
    const reason = isFoundByFirstRead(cluster, head.row) ? 'before-recording' : this.isPartial ? 'too-old' : 'expired'
    const isSeen = isCreation && head.row.origin === 'watch'
    const known = new Set([head, ...rest].map(({ row }) => row.revision))
    const others = extra.filter(({ revision }) => revision > head.row.revision && !known.has(revision))
    const later = [...rest, ...others.map((row): Stop => ({ row, writer: 'automation' }))]
    return [
      isSeen ? head : { ...head, start: isCreation ? 'before-recording' : reason },
      ...later.sort((a, b) => Number(a.row.revision - b.row.revision)),
    ]
  }

  #sourceOf(version: ConfiguredVersion): DriftSource | null {
    const earlier = [...this.#firstEdits].filter(([, revision]) => revision <= version.row.revision)
    return sourceOf(
      version,
      earlier.map(([manager]) => manager),
    )
  }

  #reset(version: ConfiguredVersion | null): void {
    this.source = version && this.#sourceOf(version)
    this.#state = version && this.source && new ManagedState(version, this.scope.writers.isHandClient)
    this.#record = null
    this.deletion = null
    this.blindEdit = null
  }

  async #toolRecord(): Promise<ToolRecord | null> {
    const { source, version } = this
    if (source === null || version === null) return null
    this.#record ??= await (usesHelm(source)
      ? helmRecord(this.scope, version, source.namespace)
      : syncRecord(this.scope, source, version))
    return this.#record
  }

  /** Jumps to a version, which is the object's state through a revision. Returns when the drift took its new form. */
  async #follow(version: ConfiguredVersion, through: bigint): Promise<Moment> {
    const [state, { row }] = [this.#state, version]
    if (this.deletion !== null) return row
    const source = this.#sourceOf(version)
    // If a hand edit has removed the tool's labels, the tool still has the object in its manifest.
    const isReleased = source === null && state !== null && this.#sourceOf(state.version) !== null
    if (state === null || isReleased) {
      this.#reset(version)
      return row
    }
    state.follow(version)
    if (source !== null && JSON.stringify(source) !== JSON.stringify(this.source))
      [this.source, this.#record] = [source, null]
    const runsAfter = async ({ since }: HandEdit) => (await (await this.#toolRecord())?.runsAfter(since, through)) ?? []
    // Helm has no merge rules for a custom resource, so it does not compare the manifest with the object.
    const skipsUnchanged = this.source !== null && usesHelm(this.source) && isCustomResource(version.object)
    const settledMs = await state.settle(runsAfter, skipsUnchanged)
    if (this.blindEdit !== null && (await runsAfter(this.blindEdit)).length > 0) this.blindEdit = null
    return { revision: row.revision, atMs: settledMs ?? row.atMs }
  }

  async #start({ row, writer }: Stop, version: ConfiguredVersion, note: DriftNote, isOwnVersion: boolean) {
    this.#reset(version)
    const isSeen = isOwnVersion && row.origin === 'watch'
    const edits = new Map<ManagerEntry, HandEdit>()
    this.#state?.seed((entry) => {
      const { manager, time } = entry
      const atMs = Date.parse(time) || null
      const since = { revision: version.row.revision, atMs: version.row.atMs }
      const own = isSeen && manager === row.manager ? { row, atMs: row.atMs } : { row: null, atMs }
      const edit = edits.get(entry) ?? { ...own, manager, since, notes: [note] }
      edits.set(entry, edit)
      return edit
    })
    if (this.#state === null || !isOwnVersion) return
    // Nothing in a version shows what was removed from it, or who owns the entries of a Secret.
    const isRemoval = isSeen && writer !== 'automation' && row.manager === null && !hasDeletionTimestamp(version.object)
    const isOfSecret = version.entries.length === 0 && writer === 'hand'
    if ((isRemoval && !(await this.#toolRecord())?.isRunningAt(row)) || isOfSecret)
      this.blindEdit = { row: isSeen ? row : null, manager: row.manager, atMs: row.atMs, since: row, notes: [note] }
  }

  async #write(stop: Stop, before: ConfiguredVersion | null | undefined, after: ConfiguredVersion | null | undefined) {
    const { row } = stop
    const state = this.#state
    if (stop.start && !before) return
    if (state === null) return row.op === 'create' ? this.#reset(after ?? null) : undefined
    const isInGap = row.origin !== 'watch'
    // A hand edit can remove the annotations by which the record is found.
    const record = stop.writer === 'automation' ? null : await this.#toolRecord()
    const isOfRun = stop.writer === 'unknown' && !isInGap && record?.isRunningAt(row)
    const writer = isOfRun || state.version.isTool(row.manager) ? 'automation' : stop.writer
    const notes: DriftNote[] = isInGap ? ['gap'] : writer === 'unknown' ? ['unknown-author'] : []
    // A run in a gap can have followed the edit, wherever the found version lies.
    const edit = { row, manager: row.manager, atMs: row.atMs, since: isInGap ? state.version.row : row, notes }
    if (row.op === 'delete' || (after && hasDeletionTimestamp(after.object)))
      return this.#delete(state.version, edit, writer)
    const isCreatedAgain = row.op === 'create' || this.deletion !== null
    if (!after || (isCreatedAgain && writer === 'automation')) return this.#reset(after ?? null)
    this.deletion = null
    this.isUndecided = false
    // After a gap, only the owners show who has written which field.
    const hasOwners = isInGap && after.entries.length > 0
    const isMigration = after.object.apiVersion !== state.version.object.apiVersion && writer === 'unknown'
    if ((writer === 'automation' && !hasOwners) || isMigration) await this.#follow(after, row.revision)
    else {
      const hasEdited = state.edit(
        after,
        hasOwners ? editsByOwner(edit) : () => edit,
        writer === 'hand' ? row.manager : null,
      )
      if (hasEdited || isCreatedAgain) this.handWrites.add(row.revision)
    }
  }

  #delete({ object }: ConfiguredVersion, edit: HandEdit, writer: Writer): void {
    // The request counts, and not the controller that removes the last finalizer.
    if (this.deletion !== null) return
    const isCollected =
      objectsAt(metadataOf(object), 'ownerReferences').length > 0 ||
      objectAt(object, 'spec').ttlSecondsAfterFinished !== undefined
    const wasEnding = hasDeletionTimestamp(object)
    if (wasEnding || writer === 'automation' || (writer === 'unknown' && isCollected)) {
      this.#reset(null)
      return
    }
    this.deletion = edit
    this.blindEdit = null
    this.isUndecided = writer === 'unknown'
    this.handWrites.add(edit.row?.revision ?? 0n)
  }

  /** Ends the drift of an object that its tool no longer wants. Returns the time of the run that has shown it. */
  async #checkWanted(): Promise<number | null> {
    const { deletion, isUndecided } = this
    this.isUndecided = false
    if (deletion === null && this.blindEdit === null && this.fields.length === 0) return null
    const record = await this.#toolRecord()
    const [run] = (deletion && (await record?.runsAfter(deletion.since, this.scope.revision))) ?? []
    const isDropped = record?.isWanted === false || run !== undefined
    // Without its records, a deletion by the tool looks the same.
    this.isUndecided = deletion !== null && isUndecided && record?.isWanted === undefined
    if (isDropped || this.isUndecided) {
      this.deletion = null
      this.blindEdit = null
      this.#state = null
    }
    return run?.atMs ?? null
  }
}

/** Divides a version that was found after a gap among its field managers. Only the last of them has its row. */
function editsByOwner(found: HandEdit): (owner: ManagerEntry | undefined) => HandEdit {
  const edits = new Map([[found.manager, found]])
  return ({ manager = null, time = '' }: { manager?: string | null; time?: string } = {}) => {
    const edit = edits.get(manager) ?? { ...found, manager, row: null, atMs: Date.parse(time) || null }
    edits.set(manager, edit)
    return edit
  }
}
