import { createHash } from 'node:crypto'
import type { Clock } from '../core/clock'
import type { HealthRule, HealthScript } from '../core/cluster/healthRule'
import { FailureLog } from '../core/failureLog'
import { maxBigInt, minBigInt } from '../core/int64'
import type { Log } from '../core/log'
import { noisyResources, workloadResources } from '../kubernetes/kinds/kinds'
import type {
  ChangeInput,
  ClusterRef,
  DerivationEpoch,
  DerivationGap,
  KnownValues,
  ObjectFilter,
  ObjectRow,
  Ownership,
  ProvisionalRead,
  StoreWriter,
} from '../store'
import { Checkpoint } from './checkpoint'
import { Derivation } from './derivation'
import { PartialGaps } from './gaps'
import { flapWindowMs } from './insights'
import { provisionalRowsOf, provisionalWorkloadOf } from './provisional'
import { createScriptedHealth } from './scripts/scriptedHealth'

/**
 * Derives and stores workload state from a cluster's stored changes, in bounded batches with yields between them. Live
 * changes, backfills, older databases and imported archives are all handled in the same way. Work resumes from a
 * cursor, `derivedThrough`, which is the last revision processed.
 * Invariant: the rows and the cursor commit in one transaction. The exception is the rows for the end of a gap in
 * history, which can commit before the cursor. They are deleted if the derivation resumes before that gap.
 */

export interface DeriverContext {
  readonly cluster: ClusterRef
  readonly writer: StoreWriter
  readonly ownership: () => Ownership
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: Log
  /** The key for the hash of a run's work. */
  readonly fingerprintKey: Uint8Array
  readonly healthRules?: readonly HealthRule[] | undefined
  readonly healthScripts?: readonly HealthScript[] | undefined
}

interface AppendedBatch {
  readonly epoch: number
  readonly changes: readonly ChangeInput[]
  /** Set if the revisions in (after, through] are only renewals, which no workload depends on. */
  readonly renewals?: { readonly after: bigint; readonly through: bigint }
}

export interface Deriver {
  /**
   * Signals that changes were stored. Pass the batch if it came from the watch. The deriver then reuses the batch's
   * values instead of reading and decoding them again.
   */
  wake(appended?: AppendedBatch): void
  /** Lists the workloads among the changes that a first read has staged, until their state is derived. */
  listProvisionally(read: ProvisionalRead, changes: readonly ChangeInput[]): Promise<void>
  /** Processes all stored changes. Resolves when it is done or the signal aborts. */
  catchUp(): Promise<void>
  /** Catches up after each wake call, until the signal aborts. */
  run(): Promise<void>
}

/** The rows to process before yielding to the event loop. They take about 10 ms. */
const rowsPerBatch = 150
/** Several batches share one transaction, because each commit costs an fsync. */
const batchesPerWrite = 20
/** The objects per transaction at the end of a gap. Member health and leases are written between transactions. */
const objectsPerWrite = 2_000
/** Changes that arrive during this delay share one transaction. */
const debounceMs = 200
/** The minimum interval between rewinds. A rewind derives again from an earlier revision, which is expensive. */
const minRewindIntervalMs = 5_000
/** The minimum interval between cursor writes that have no derived rows. */
const idleWriteMs = 1_000
/** New changes wake the deriver. Polling is needed only to notice what retention removes. */
const pollIntervalMs = 60_000
/** A reader shows what is due only when the collector has reported that time as recorded, which takes a few seconds. */
const announceDelayMs = 5_000
const retryMs = 5_000
const minCheckpointIntervalMs = 300_000

/** Raise this when the built-in rules or conventions change. Every stored history is then derived again. */
const healthVersion = 9

interface Position {
  readonly epoch: number
  readonly derivation: Derivation
  /** The count of purges before the derivation's objects were read. */
  readonly purges: number
  through: bigint
  written: bigint
  /** The last hash chain link that was checked for late changes: those inserted at revisions already processed. */
  chainSeq: number
}

export function createDeriver(context: DeriverContext): Deriver {
  const { cluster, writer, clock, signal, log, healthRules = [], healthScripts = [] } = context
  const withScripts = createScriptedHealth(healthScripts, healthRules)
  const rules = createHash('sha256')
    .update(JSON.stringify([healthVersion, healthRules, healthScripts]))
    .digest('base64url')
    .slice(0, 12)
  const filter: ObjectFilter = { resources: workloadResources, custom: true, withHeartbeats: noisyResources, rules }
  const failureLog = new FailureLog(log)
  const failureLabel = `failed to derive the workloads of ${cluster.name}`
  let current: Position | null = null
  let writtenAtMs = Number.NEGATIVE_INFINITY
  let rewoundAtMs = Number.NEGATIVE_INFINITY
  let checkpointAtMs = Number.NEGATIVE_INFINITY
  let idleSleep = new AbortController()
  let woken = true
  let isRewindDue = false
  let announcedMs = clock.nowMs() - announceDelayMs

  let lastAppended: AppendedBatch | undefined
  /** Set while the only wake call since the last pass was for renewals. */
  let onlyRenewals: AppendedBatch | undefined

  /** Moves past a batch of renewals without reading it, if everything before it is derived. */
  function skipRenewals({ epoch, renewals, changes }: Partial<AppendedBatch> = {}): boolean {
    if (isRewindDue || current === null || current.epoch !== epoch || current.through !== renewals?.after) return false
    current.through = renewals.through
    current.derivation.advance(changes?.at(-1)?.atMs ?? 0)
    return true
  }

  /** On failure, the state that was not written yet is discarded. The next call derives it again. */
  async function catchUp(): Promise<void> {
    try {
      await followAll()
      if (current !== null) await writeCheckpoint(current)
    } catch (error) {
      current = null
      if (error !== signal.reason) throw error
    }
  }

  async function followAll(): Promise<void> {
    for (const epoch of await writer.derivation(cluster, filter, current)) {
      if (current !== null && current.purges !== epoch.purges) {
        // The state in memory can have purged messages, which it would store again.
        current = null
        return followAll()
      }
      const through = current?.epoch === epoch.epoch ? current.through : (epoch.derivedThrough ?? -1n)
      if (epoch.lateFrom !== null && (epoch.isOutdated || epoch.lateFrom <= through)) {
        // Changes were missed, so a rewind is needed. If the last rewind was too recent, pause until it is allowed.
        isRewindDue = !epoch.isOutdated && clock.nowMs() < rewoundAtMs + minRewindIntervalMs
        if (isRewindDue) return
        await rewind(epoch, epoch.lateFrom - 1n)
        return followAll()
      }
      if (current?.epoch === epoch.epoch) current.chainSeq = epoch.chainSeq
      if (through >= epoch.storedRevision) continue
      await follow(epoch)
      if (signal.aborted) return
    }
  }

  /**
   * Rewinds to `below`, the revision before the first late change. If that revision is inside a gap, rewinds to before
   * the gap, because a gap is always processed as a whole.
   */
  async function rewind({ epoch, gaps, chainSeq }: DerivationEpoch, below: bigint): Promise<void> {
    const enclosing = gaps.find((gap) => gap.resources === null && gap.fromRevision <= below && below < gap.toRevision)
    const through = enclosing === undefined ? below : enclosing.fromRevision - 1n
    current = null
    await writer.rewindDerived({ cluster, epoch, ownership: context.ownership(), through, chainSeq, rules })
    rewoundAtMs = clock.nowMs()
  }

  async function follow(epoch: DerivationEpoch): Promise<void> {
    if (current?.epoch !== epoch.epoch) current = await resume(epoch)
    const partial = new PartialGaps(epoch.gaps)
    for (;;) {
      const { through } = current
      const gap = epoch.gaps.find((one) => one.resources === null && one.toRevision > through)
      const end = gap === undefined ? epoch.storedRevision : minBigInt(gap.fromRevision - 1n, epoch.storedRevision)
      await changesUpTo(current, end, partial)
      if (signal.aborted || gap === undefined || gap.toRevision > epoch.storedRevision) return
      current.derivation.beginGap({ revision: gap.fromRevision, atMs: gap.beforeMs ?? gap.atMs })
      // Keep the cursor before the gap, so that a restart at this point handles the gap again.
      const before = maxBigInt(current.through, gap.fromRevision - 1n)
      await write(current, before)
      // Release the old objects before the new ones are loaded.
      current = null
      current = await beginAfterGap(epoch, gap, partial, before)
    }
  }

  async function resume(epoch: DerivationEpoch): Promise<Position> {
    const derivation = new Derivation(
      healthRules,
      new Checkpoint(epoch.epoch, rules, epoch.purges),
      context.fingerprintKey,
    )
    const through = epoch.derivedThrough ?? 0n
    const isAtGap = (gap: DerivationGap) =>
      gap.resources === null && gap.fromRevision - 1n <= through && through < gap.toRevision
    if (epoch.derivedThrough !== null && epoch.gaps.some(isAtGap)) {
      const ownership = context.ownership()
      await writer.rewindDerived({ cluster, epoch: epoch.epoch, ownership, through, chainSeq: epoch.chainSeq, rules })
    }
    if (through > 0n) {
      const saved = await writer.derivationResumeState(cluster, epoch.epoch, flapWindowMs)
      const gaps = epoch.gaps.filter((gap) => (gap.resources === null ? gap.toRevision : gap.fromRevision) <= through)
      await loadObjects(derivation, epoch.epoch, through)
      derivation.restore(saved, gaps, new PartialGaps(gaps).lostAt(through))
    }
    return { epoch: epoch.epoch, derivation, through, written: through, chainSeq: epoch.chainSeq, purges: epoch.purges }
  }

  async function beginAfterGap(
    epoch: DerivationEpoch,
    gap: DerivationGap,
    partial: PartialGaps,
    before: bigint,
  ): Promise<Position> {
    const derivation = new Derivation(
      healthRules,
      new Checkpoint(epoch.epoch, rules, epoch.purges),
      context.fingerprintKey,
    )
    const saved = await writer.derivationResumeState(cluster, epoch.epoch, 0)
    const revision = gap.toRevision
    await loadObjects(derivation, epoch.epoch, revision)
    const position = {
      epoch: epoch.epoch,
      derivation,
      through: revision,
      written: -1n,
      chainSeq: epoch.chainSeq,
      purges: epoch.purges,
    }
    let objects = 0
    for (const _ of derivation.begin(saved, { revision, atMs: gap.atMs }, partial.lostAt(revision))) {
      if (++objects % objectsPerWrite !== 0) continue
      await write(position, before)
      await new Promise(setImmediate)
      signal.throwIfAborted()
    }
    await write(position, revision)
    return position
  }

  async function loadObjects(derivation: Derivation, epoch: number, revision: bigint): Promise<void> {
    const { checkpoint } = derivation
    for (let page = 0; !signal.aborted; page++) {
      const bytes = await writer.checkpointPage(cluster, page)
      if (bytes === null) break
      checkpoint.addPage(bytes)
      await new Promise(setImmediate)
    }
    for await (const page of writer.objectsAt(cluster, epoch, revision, filter, checkpoint.has)) {
      signal.throwIfAborted()
      derivation.load(await withScripts(page))
    }
    checkpoint.releasePages()
  }

  async function writeCheckpoint({ derivation, epoch, through, chainSeq }: Position): Promise<void> {
    if (!derivation.checkpoint.isOutdated || clock.nowMs() < checkpointAtMs + minCheckpointIntervalMs) return
    checkpointAtMs = clock.nowMs()
    for (const checkpoint of derivation.checkpoint.pages()) {
      if (signal.aborted) return
      const cursor = { cluster, epoch, ownership: context.ownership(), through, chainSeq, rules }
      await writer.writeDerived({ ...cursor, ...derivation.take(), checkpoint })
      await new Promise(setImmediate)
    }
  }

  async function changesUpTo(position: Position, end: bigint, partial: PartialGaps): Promise<void> {
    let batches = 0
    const known = valuesOf(lastAppended?.epoch === position.epoch ? lastAppended.changes : [])
    applyGapEdges(position, partial)
    while (position.through < end && !signal.aborted) {
      const range = { after: position.through, through: partial.nextEdge(position.through, end) }
      const { rows, through, throughMs } = await writer.objectChanges(
        cluster,
        position.epoch,
        range,
        filter,
        rowsPerBatch,
        known,
      )
      for (const revision of byRevision(await withScripts(rows))) position.derivation.apply(revision)
      position.derivation.advance(throughMs)
      position.through = through
      // Apply gap boundaries before writing, because a resumed derivation assumes that they were applied.
      applyGapEdges(position, partial)
      if (++batches % batchesPerWrite === 0) await write(position, through)
      if (position.through < end) await new Promise(setImmediate)
    }
    await write(position, position.through)
  }

  function applyGapEdges({ derivation, through }: Position, partial: PartialGaps): void {
    const { ended, begun } = partial.edgesAt(through)
    for (const { gap, resources } of ended) {
      derivation.endPartialGap(resources, { revision: gap.toRevision, atMs: gap.atMs })
    }
    for (const { gap, resources } of begun) {
      derivation.beginPartialGap(resources, { revision: gap.fromRevision, atMs: gap.beforeMs ?? gap.atMs })
    }
  }

  async function write(position: Position, through: bigint): Promise<void> {
    const derived = position.derivation.take()
    const isEmpty = Object.values(derived).every((rows) => rows.length === 0)
    if (through <= position.written && isEmpty) return
    if (isEmpty && clock.nowMs() - writtenAtMs < idleWriteMs) return
    const { epoch, chainSeq } = position
    const cursor = { cluster, epoch, ownership: context.ownership(), through, chainSeq, rules }
    await writer.writeDerived({ ...cursor, ...derived, endsProvisional: position.written <= 0n && through > 0n })
    position.written = through
    writtenAtMs = clock.nowMs()
  }

  return {
    wake(appended) {
      onlyRenewals = woken ? undefined : appended
      woken = true
      lastAppended = appended
      idleSleep.abort()
    },
    async listProvisionally(read, changes) {
      const rows = provisionalRowsOf(changes)
      if (rows.length === 0) return
      const workloads = (await withScripts(rows)).map((row) => provisionalWorkloadOf(row, healthRules))
      await writer.addProvisional({ cluster, ownership: context.ownership(), ...read, workloads })
    },
    async catchUp() {
      rewoundAtMs = Number.NEGATIVE_INFINITY
      await catchUp()
      if (current !== null) {
        writtenAtMs = Number.NEGATIVE_INFINITY
        await write(current, current.through)
      }
    },
    async run() {
      const stop = () => idleSleep.abort()
      signal.addEventListener('abort', stop, { once: true })
      while (!signal.aborted) {
        const isSkipped = skipRenewals(onlyRenewals)
        onlyRenewals = undefined
        woken = false
        let nextDueMs = Number.POSITIVE_INFINITY
        try {
          if (isSkipped && current !== null) await writeCheckpoint(current)
          else await catchUp()
          if (current !== null) {
            const untilMs = clock.nowMs() - announceDelayMs
            nextDueMs = current.derivation.announce(announcedMs, untilMs)
            announcedMs = untilMs
            await write(current, current.through)
          }
          failureLog.succeeded(failureLabel)
        } catch (error) {
          current = null
          // Recording is not affected. If another collector took over the cluster, it continues the derivation.
          failureLog.failed(failureLabel, error)
          await clock.sleep(retryMs, signal)
          woken = true
        }
        await clock.sleep(debounceMs, signal)
        if (woken || signal.aborted) continue
        lastAppended = undefined
        idleSleep = new AbortController()
        const hasMore = isRewindDue || (current !== null && current.written < current.through)
        const untilDueMs = Math.max(0, nextDueMs + announceDelayMs - clock.nowMs())
        await clock.sleep(Math.min(untilDueMs, hasMore ? idleWriteMs : pollIntervalMs), idleSleep.signal)
      }
    },
  }
}

function valuesOf(changes: readonly ChangeInput[]): KnownValues {
  const starts = new Map<bigint, number>()
  for (const [index, { revision, ordinal }] of changes.entries()) if (ordinal === 0) starts.set(revision, index)
  return (revision, ordinal) => {
    const change = changes[(starts.get(revision) ?? changes.length) + ordinal]
    return change?.revision === revision ? change.value : undefined
  }
}

function* byRevision(rows: readonly ObjectRow[]): Generator<ObjectRow[]> {
  let revision: ObjectRow[] = []
  for (const row of rows) {
    if (revision[0] !== undefined && revision[0].revision !== row.revision) {
      yield revision
      revision = []
    }
    revision.push(row)
  }
  if (revision.length > 0) yield revision
}
