import type { AuthorFilter } from '../../contract'
import type { ClusterRow } from '../../store'

/** Returns the revision at which the recording of each epoch began. For an older epoch, only its first gap shows that. */
export function firstReadsOf({ epochs, gaps }: ClusterRow): AuthorFilter['firstReads'] {
  return epochs.map(({ epoch, firstReadThrough }) => ({
    epoch,
    through: firstReadThrough ?? gaps.find((gap) => gap.epoch === epoch && gap.fromRevision <= 1n)?.toRevision ?? 0n,
  }))
}
