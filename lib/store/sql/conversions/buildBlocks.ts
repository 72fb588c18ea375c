import { fillFirstBlock } from '../changes/blocks/blockWriter'
import { gapsOf, outlinesOf } from '../changes/blocks/planBlocks'
import { int, int64 } from '../engine/columns'
import type { Conversion } from './conversion'
import { unlessCorrupt } from './unlessCorrupt'

/** A server would build them too, but filters would be slow until it has, and the CLI never builds any. */
export const buildBlocks: Conversion = {
  subject: 'the index of changes',
  tables: 'cluster',
  *steps(statements) {
    const epochs = statements
      .select({ id: int, cursor: int64('cursor_revision'), first: int64('coalesce(first_revision, 0)') })
      .from('epoch ORDER BY id')
      .all()
    for (const [at, { id, cursor, first }] of epochs.entries()) {
      for (const gap of gapsOf(id, outlinesOf(statements, id), cursor)) {
        for (let { after } = gap; after < gap.through;) {
          after = unlessCorrupt(() => fillFirstBlock(statements, { ...gap, after })) ?? gap.through
          yield (at + Math.max(0, Number(after - first)) / Math.max(1, Number(cursor - first))) / epochs.length
        }
      }
    }
  },
}
