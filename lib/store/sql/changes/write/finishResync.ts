import { firstListMarker, isMinorGap } from '@/lib/contract/history/gaps'
import { AppError } from '@/lib/core/errors'
import type { ClusterRef, GapInput, Ownership } from '../../../store'
import { gapBody, gapColumns } from '../../chain/chainActions'
import { endOfRevision } from '../../chain/chainRows'
import type { BuiltLinks, ChainWriter } from '../../chain/chainWriter'
import type { EpochState } from '../../clusters/epochs'
import type { RowOf } from '../../engine/columns'
import { createYielder, type Yielder } from '../../engine/yielder'
import { changesPerSummaryPage } from '../../summaries/summaryWriter'
import type { WriteParts } from './append'
import { readStagedRows } from './stagedRows'

/**
 * Completes a resync (a new read of all keys). Its rows above the cursor (the last recorded revision) join the history.
 * One transaction stores their times, records the gap and advances the cursor. The rows can total gigabytes, so they
 * are first hashed in small batches, which lets member polling continue. An interruption leaves the rows unchanged.
 */

export interface ResyncEnd {
  readonly through: bigint
  readonly gap: GapInput | null
}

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
  const begun = transactAsOwner(({ epochs }) => epochs.current(cluster.id, epoch))
  if (end.through < begun.cursor) {
    throw new AppError('INTERNAL', `A resync through revision ${end.through} ends before the cursor ${begun.cursor}.`)
  }
  const yielder = createYielder()
  const staged = await readStagedRows(statements, begun, end, yielder)
  for (let isDone = false; !isDone; ) {
    const links =
      end.through > begun.cursor ? await buildLinks(chain, cluster, begun, end, staged.timeOf, yielder) : null
    isDone = transactAsOwner((parts) => {
      const { epochs, summaries, counters } = parts
      const state = epochs.current(cluster.id, epoch)
      // Retention may have extended the chain in the meantime. The loop then builds the links again.
      if (links !== null && !chain.write(links)) return false
      staged.storeTimes()
      if (end.gap !== null && end.gap.toRevision >= end.gap.fromRevision) {
        recordGap(parts, cluster.id, state, end.gap)
      }
      summaries.begin(state.id, state.cursor)
      // Pack only the first summaries into pages here. Later appends pack the rest.
      summaries.advance(state.id, end.through, changesPerSummaryPage)
      epochs.moveCursor(state.id, end.through, staged.first, staged.lastMs)
      counters.bump(cluster.id, 'changes', `${epoch}:${end.through}`)
      return true
    })
  }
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

type StoredGap = RowOf<typeof gapColumns>

/** Merging two gaps must neither extend the gap of other keys, nor hide a loss behind a reason that denies one. */
function canMerge(stored: StoredGap, gap: GapInput): boolean {
  const kindOf = (one: { readonly reason: string }) => `${isMinorGap(one)} ${one.reason.includes(firstListMarker)}`
  if (kindOf(stored) !== kindOf(gap)) return false
  if (stored.keyPrefixes === null || gap.keyPrefixes === undefined) return true
  const isSameLoss = stored.to === gap.toRevision && stored.reason === gap.reason
  return isSameLoss || stored.keyPrefixes === JSON.stringify(gap.keyPrefixes.toSorted())
}

/**
 * A gap that starts where an earlier one does extends it, and then covers the keys of both. If the two cannot be merged,
 * the new one starts earlier, because the first revision identifies a gap.
 */
function recordGap({ statements, chain }: WriteParts, clusterId: number, state: EpochState, gap: GapInput): void {
  let from = gap.fromRevision
  const read = () =>
    statements.select(gapColumns).from('gap WHERE epoch_id = ? AND from_revision = ?').get(state.id, from)
  let stored = read()
  for (; stored !== undefined && from > 1n && !canMerge(stored, gap); stored = read()) from--
  const { keyPrefixes: earlier = '[]' } = stored ?? {}
  const keyPrefixes =
    gap.keyPrefixes === undefined || earlier === null
      ? null
      : JSON.stringify([...new Set([...(JSON.parse(earlier) as string[]), ...gap.keyPrefixes])].sort())
  const { changes } = statements
    .run(
      `INSERT INTO gap (epoch_id, from_revision, to_revision, reason, at_ms, key_prefixes) VALUES (?, ?, ?, ?, ?, ?)
       ON CONFLICT (epoch_id, from_revision) DO UPDATE SET to_revision = max(gap.to_revision, excluded.to_revision),
         key_prefixes = excluded.key_prefixes
       WHERE excluded.to_revision > gap.to_revision OR gap.key_prefixes IS DISTINCT FROM excluded.key_prefixes`,
    )
    .run(state.id, from, gap.toRevision, gap.reason, gap.atMs, keyPrefixes)
  const row = changes === 0 ? undefined : read()
  if (row !== undefined) chain.recordAction(clusterId, state, 'gap', gapBody(row))
}
