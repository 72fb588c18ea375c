import { AppError } from '@/lib/core/errors'
import { OP_DELETE } from '../../../codes'
import type { ClusterRef, Ownership, ResyncEnd } from '../../../store'
import { endOfRevision } from '../../chain/chainRows'
import type { BuiltLinks, ChainWriter } from '../../chain/chainWriter'
import type { EpochState } from '../../clusters/epochs'
import { int, int64 } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { createYielder, type Yielder } from '../../engine/yielder'
import { changesPerSummaryPage } from '../../summaries/summaryWriter'
import { copyOriginalTimes } from '../repeatedRows'
import { forgetSumsOfOverlap } from '../sums/periodSums'
import { recordUnobserved, saveLateRun } from '../unobserved'
import type { WriteParts } from './append'
import { recordGap } from './recordGap'
import { readStagedRows } from './stagedRows'

/**
 * Completes a resync (a new read of all keys). Its rows above the cursor (the last recorded revision) join the history.
 * One transaction stores their times, records the gap and advances the cursor. The rows can total gigabytes, so they
 * are first hashed in small batches, which lets member polling continue. An interruption leaves the rows unchanged.
 */

type Transact = <T>(work: (parts: WriteParts) => T) => T

interface ResyncParts extends Pick<WriteParts, 'statements' | 'chain'> {
  readonly transact: Transact
}

export async function finishResync(
  { statements, chain, transact }: ResyncParts,
  cluster: ClusterRef,
  epoch: number,
  ownership: Ownership,
  end: ResyncEnd,
): Promise<void> {
  const transactAsOwner: Transact = (work) =>
    transact((parts) => {
      parts.owners.check(cluster.id, ownership)
      return work(parts)
    })
  const begun = transactAsOwner(({ epochs }) => {
    const state = epochs.current(cluster.id, epoch)
    if (state.cursor === 0n && state.continues !== null) copyOriginalTimes(statements, state.id)
    return state
  })
  if (end.through < begun.cursor) {
    throw new AppError('INTERNAL', `A resync through revision ${end.through} ends before the cursor ${begun.cursor}.`)
  }
  const yielder = createYielder()
  const staged = await readStagedRows(statements, begun, end, yielder)
  for (let isDone = false; !isDone;) {
    const links =
      end.through > begun.cursor ? await buildLinks(chain, cluster, begun, end, staged.timeOf, yielder) : null
    isDone = transactAsOwner((parts) => {
      const { epochs, summaries, counters } = parts
      const state = epochs.current(cluster.id, epoch)
      // Retention may have extended the chain in the meantime. The loop then builds the links again.
      if (links !== null && !chain.write(links)) return false
      if (state.cursor === 0n && staged.hasDeletions && end.atMs !== undefined)
        recordDeletionsInFirstRead(statements, state.id, end.through, end.atMs)
      staged.storeTimes()
      if (end.gap !== null && end.gap.toRevision >= end.gap.fromRevision) {
        recordGap(parts, cluster.id, state, end.gap)
      }
      // A first read shows what exists, and no writes.
      if (staged.first !== null && state.cursor > 0n && end.atMs !== undefined) {
        const found = {
          atMs: staged.first.ms,
          atSource: 'bound',
          writtenBetween: { fromMs: end.knownUntilMs ?? 0, toMs: end.atMs },
        } as const
        const ends = [staged.first.revision, end.through].map((revision) => ({ ...found, revision }))
        recordUnobserved(statements, state, ends)
      }
      if (state.cursor === 0n && state.resumesAfter !== null && end.through > state.resumesAfter && end.atMs) {
        const revisions = { fromRevision: state.resumesAfter + 1n, toRevision: end.through }
        saveLateRun(statements, state.id, {
          ...revisions,
          fromMs: end.knownUntilMs ?? 0,
          toMs: end.atMs,
          isReceipt: false,
        })
      }
      summaries.begin(state.id, state.cursor)
      // Pack only the first summaries into pages here. Later appends pack the rest.
      summaries.advance(state.id, end.through, changesPerSummaryPage)
      forgetSumsOfOverlap(statements, cluster.id, state, staged.lastMs)
      epochs.moveCursor(state.id, end.through, staged.first, staged.lastMs)
      counters.bump(cluster.id, 'changes', `${epoch}:${end.through}`)
      return true
    })
  }
}

/**
 * A first read has deletions only if it was repeated. Each happened after the timestamp of the version that an earlier
 * attempt found. Call this function before the estimated times replace those timestamps.
 */
function recordDeletionsInFirstRead(statements: Statements, epochId: number, toRevision: bigint, toMs: number): void {
  const found = statements
    .select({ fromRevision: int64('min(gone.revision)'), fromMs: int('min(earlier.at_ms)') })
    .from(`change AS gone JOIN change AS earlier ON earlier.key_id = gone.key_id AND earlier.epoch_id = gone.epoch_id
      WHERE gone.epoch_id = ? AND gone.op = ${OP_DELETE} AND earlier.op <> ${OP_DELETE}`)
    .get(epochId)
  if (found !== undefined) saveLateRun(statements, epochId, { ...found, toRevision, toMs, isReceipt: false })
}

async function buildLinks(
  chain: ChainWriter,
  cluster: ClusterRef,
  state: EpochState,
  { through }: ResyncEnd,
  timeOf: (index: number) => number,
  yielder: Yielder,
): Promise<BuiltLinks> {
  const builder = chain.buildLinks(cluster.id, state, 'resync', endOfRevision(state.cursor), through, timeOf)
  for (;;) {
    const step = builder.next()
    if (step.done) return step.value
    await yielder.next()
  }
}
