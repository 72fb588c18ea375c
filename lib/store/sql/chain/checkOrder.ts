import type { ChainedChange } from '../../chain/linkHasher'
import { ORIGIN_WATCH } from '../../codes'
import type { Integer } from '../../value/integer'
import type { EpochProgress } from './findings'

/** Checks that the watched changes of a revision are numbered from 0 without holes, and that times never decrease. */
export function checkOrder<Int64 extends Integer>(
  before: Pick<ChainedChange<Int64>, 'revision' | 'ordinal'>,
  change: ChainedChange<Int64>,
  progress: Pick<EpochProgress, 'firstRevision' | 'lastMs'>,
  isAmended: boolean,
): string | null {
  const expected = change.revision === before.revision ? before.ordinal + 1 : 0
  progress.firstRevision ??= BigInt(change.revision)
  const floor = progress.lastMs
  progress.lastMs = change.atMs
  if (!isAmended && change.origin === ORIGIN_WATCH && change.ordinal !== expected) {
    return `change ${expected} of this revision is missing: the next change is ${change.ordinal}`
  }
  return floor !== null && change.atMs < floor ? 'its timestamp is earlier than that of the previous revision' : null
}
