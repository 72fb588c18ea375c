import { zstdDecompressSync } from 'node:zlib'
import { systemClock } from '../../../lib/core/clock'
import { minBigInt } from '../../../lib/core/int64'
import { BlockIndexer } from '../../../lib/history/analysis/blockIndexer'
import { openBlockStore } from '../../../lib/store'
import { fillFirstBlock } from '../../../lib/store/sql/changes/blocks/blockWriter'
import { gapsOf, outlinesOf } from '../../../lib/store/sql/changes/blocks/planBlocks'
import { createEpochReader } from '../../../lib/store/sql/clusters/epochReader'
import { databasePath, openForWriting } from '../../../lib/store/sql/engine/openDatabase'
import { createStatements } from '../../../lib/store/sql/engine/statements'
import { readVarint } from '../../../lib/store/value/varint'
import { openTables, scopedToCluster } from './databaseTables'

/** Does all the work that a server's indexer would. */
export async function indexHistory({ databaseUrl, reader, cluster }): Promise<void> {
  const blocks = await openBlockStore({ databaseUrl, clock: systemClock })
  try {
    await new BlockIndexer(reader, blocks, cluster).catchUp()
  } finally {
    await blocks.close()
  }
}

/** Covers a history that is too short for the indexer. A block has at most `revisions`, and no words of edits yet. */
export function buildBlocks({ databaseUrl, cluster }, revisions = 2n ** 62n): void {
  const root = openForWriting(databasePath(databaseUrl))
  const db = scopedToCluster(root, cluster.id)
  const statements = createStatements(db)
  for (const { id, cursor } of createEpochReader(statements).all(cluster.id)) {
    for (const gap of gapsOf(id, outlinesOf(statements, id), cursor)) {
      for (let { after } = gap; after < gap.through;) {
        const through = minBigInt(after + revisions, gap.through)
        after = db.writeTransaction(() => fillFirstBlock(statements, { ...gap, after, through }))
      }
    }
  }
  root.close()
}

export async function indexEverything(history, revisions?: bigint): Promise<void> {
  buildBlocks(history, revisions)
  await indexHistory(history)
}

/** The words that all blocks have, decompressed. */
export function indexedWords(databaseUrl: string): string {
  const tables = openTables(databaseUrl)
  const cells = ['words', 'line_words'].flatMap((column) => tables.column(`SELECT ${column} FROM change_block`))
  tables.close()
  return cells.map((cell) => cell && zstdDecompressSync(cell.subarray(readVarint(cell, 0).end)).toString()).join('\n')
}
