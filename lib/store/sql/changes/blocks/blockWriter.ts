import { firstIndex } from '@/lib/core/firstIndex'
import { addWords, decodeWords, type Postings, wordsOf } from '../../../block/words'
import type { BlockStore } from '../../../interfaces/blocks'
import type { ClusterRef } from '../../../store'
import type { OperatorParts } from '../../access/operatorParts'
import { createEpochReader, type EpochBounds } from '../../clusters/epochReader'
import { int } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { type BlockRange, indexedWord, type PartName } from './block'
import { headColumns, insertBlock, openStored, rowOfBlock, rowOfLines, updateLines } from './blockTable'
import { buildBlock } from './buildBlock'
import { type BlockOutline, firstBlockIn, gapsOf, isDue, nextMerge, outlinesOf } from './planBlocks'

/** Each author that arrives deletes its block, so the changes of this long stay without one. */
const authorsWithinMs = 45_000

/**
 * Stores the first block of a gap, and returns its end. It must run in a transaction that excludes the other writers of
 * the cluster's changes and authors.
 */
export function fillFirstBlock(statements: Statements, gap: BlockRange): bigint {
  const range = firstBlockIn(statements, gap)
  const overlapping = statements
    .select(int('1'))
    .from('change_block WHERE epoch_id = ? AND through > ? AND after_revision < ? ORDER BY through LIMIT 1')
  // Another instance can have been quicker.
  if (overlapping.get(range.epochId, range.after, range.through) === undefined)
    insertBlock(statements, rowOfBlock(buildBlock(statements, range)))
  return range.through
}

export function createBlockWriter({ statements, write }: OperatorParts): Omit<BlockStore, 'close'> {
  const epochs = createEpochReader(statements)

  function nextGap(cluster: ClusterRef, epoch: EpochBounds, blocks: readonly BlockOutline[], isNewest: boolean) {
    const gaps = gapsOf(epoch.id, blocks, epoch.cursor)
    const rest = gaps.pop()
    if (rest === undefined || rest.after >= rest.through) return gaps.at(-1)
    if (!isNewest) return rest
    if (!isDue(statements, rest)) return gaps.at(-1)
    const audited = statements.select(int('1')).from('audit_period WHERE cluster_id = ? AND connected LIMIT 1')
    if (audited.get(cluster.id) === undefined) return rest
    const settled = { ...rest, through: epochs.revisionAt(epoch, (epoch.lastMs ?? 0) - authorsWithinMs) ?? -1n }
    return isDue(statements, settled) ? settled : gaps.at(-1)
  }

  /** Returns the blocks in (after, through] if they are still those with these stamps. */
  function opened({ epochId, after, through }: BlockRange, stamps: readonly number[], names: readonly PartName[]) {
    const heads = statements
      .select(headColumns)
      .from('change_block WHERE epoch_id = ? AND through > ? AND through <= ?')
      .all(epochId, after, through)
    const blocks = openStored(statements, heads, names)
    const wanted = stamps.flatMap((stamp) => blocks.get(stamp) ?? [])
    return wanted.length === stamps.length ? wanted : []
  }

  /** The work is done outside the transaction. It is valid if all parts still exist, because none was altered then. */
  function merge(cluster: ClusterRef, epochId: number, run: readonly BlockOutline[]): void {
    const range = { epochId, after: run[0]?.after ?? 0n, through: run.at(-1)?.through ?? 0n }
    const stamps = run.map(({ stamp }) => stamp)
    const lines: Postings = new Map()
    let rows = 0
    for (const part of opened(range, stamps, ['lineWords'])) {
      decodeWords(part.words('lineWords'), lines, rows)
      rows += part.changes
    }
    const block = buildBlock(statements, range)
    const row = rowOfBlock(block)
    const ofLines = rowOfLines(block, lines)
    write(() => {
      if (opened(range, stamps, []).length === 0) return
      statements
        .run('DELETE FROM change_block WHERE epoch_id = ? AND through > ? AND through <= ?')
        .run(epochId, range.after, range.through)
      insertBlock(statements, row, ofLines)
    }, cluster.id)
  }

  return {
    async maintainBlocks(cluster) {
      const all = epochs
        .all(cluster.id)
        .map((epoch) => ({ epoch, blocks: outlinesOf(statements, epoch.id) }))
        .reverse()
      for (const [at, { epoch, blocks }] of all.entries()) {
        const gap = nextGap(cluster, epoch, blocks, at === 0)
        if (gap === undefined) continue
        // The cluster can have been deleted meanwhile, and a failover can have lost its newest changes.
        const isRecorded = statements
          .select(int('1'))
          .from(
            'epoch JOIN cluster ON cluster.id = cluster_id WHERE epoch.id = ? AND cursor_revision >= ? AND NOT deleted',
          )
        const hasBuilt = write(
          () => isRecorded.get(epoch.id, gap.through) !== undefined && fillFirstBlock(statements, gap) > gap.after,
          cluster.id,
        )
        return hasBuilt ? 'busy' : 'done'
      }
      for (const { epoch, blocks } of all) {
        const block = blocks.findLast(({ hasLines }) => !hasLines)
        if (block !== undefined)
          return { epoch: epoch.epoch, fromRevision: block.after + 1n, toRevision: block.through, stamp: block.stamp }
      }
      for (const { epoch, blocks } of all) {
        const run = nextMerge(blocks)
        if (run === null) continue
        merge(cluster, epoch.id, run)
        return 'busy'
      }
      return 'done'
    },

    async saveEditedWords(cluster, { epoch, fromRevision, toRevision, stamp }, edits) {
      const epochId = epochs.find(cluster.id, epoch)?.id ?? 0
      const range = { epochId, after: fromRevision - 1n, through: toRevision }
      const [block] = opened(range, [stamp], ['kindOfRow', 'offsets', 'ordinals'])
      if (block === undefined) return
      const offsets = block.column('offsets')
      const ordinals = block.column('ordinals')
      const postings: Postings = new Map()
      for (const { revision, ordinal, words } of edits) {
        const offset = Number(revision - block.after)
        const isReached = (row: number) => ((offsets[row] ?? 0) - offset || (ordinals[row] ?? 0) - ordinal) >= 0
        addWords(postings, [indexedWord, ...wordsOf(words)], firstIndex(0, block.changes, isReached))
      }
      const lines = rowOfLines(block, postings)
      write(() => updateLines(statements, block, lines), cluster.id)
    },
  }
}
