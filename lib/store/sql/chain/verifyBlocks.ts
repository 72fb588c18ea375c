import { columnCodecs } from '../../block/columns'
import type { Block } from '../changes/blocks/block'
import { columnNames, headColumns, openStored } from '../changes/blocks/blockTable'
import { buildBlock } from '../changes/blocks/buildBlock'
import { int64 } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { isCorruption } from '../isCorruption'
import { type ChainFinding, findingAt } from './findings'
import type { EpochFacts } from './historyHead'

/** The indexes of summaries belong to the words. Those only speed up a search, and are not checked. */
const checkedColumns = columnNames.filter((name) => name !== 'summaryOfRow')

const contentOf = (block: Block) =>
  Buffer.concat([
    Buffer.from([block.firstMs, block.lastMs, block.changes, block.kinds.length].join()),
    block.kinds.encode(),
    ...checkedColumns.map((name) => columnCodecs[name].encode(block.column(name))),
  ])

/** Filters read blocks instead of changes (ADR 0280), so an altered block could hide a change. */
export async function verifyBlocks(
  statements: Statements,
  facts: EpochFacts,
  signal: AbortSignal,
): Promise<ChainFinding | null> {
  const ends = statements
    .select(int64('through'))
    .from('change_block WHERE epoch_id = ? ORDER BY through')
    .all(facts.id)
  const heads = statements.select(headColumns).from('change_block WHERE epoch_id = ? AND through = ?')
  function isExact(previous: bigint, through: bigint): boolean {
    try {
      const [stored] = openStored(statements, heads.all(facts.id, through), checkedColumns).values()
      if (stored === undefined || stored.after < previous || through > facts.cursor) return false
      return contentOf(stored).equals(contentOf(buildBlock(statements, stored)))
    } catch (error) {
      if (!isCorruption(error)) throw error
      return false
    }
  }
  for (const [at, through] of ends.entries()) {
    const previous = ends[at - 1] ?? -1n
    if (!isExact(previous, through))
      return findingAt({ facts }, previous + 1n, 'the table "change_block" does not match the changes', through)
    await new Promise(setImmediate)
    if (signal.aborted) break
  }
  return null
}
