import type { EpochReader } from '../../clusters/epochReader'
import { firstPageOf, type ReadChanges } from './withLegacyMarks'

/** Applies a filter's `routine`. Edits and routine work are found through different indexes. */
export function withRoutineWork(read: ReadChanges, epochs: EpochReader): ReadChanges {
  return async (cluster, filter, page) => {
    const edits = await read(cluster, filter, page)
    const { routine, significances = ['status'] } = filter
    if (routine === undefined || routine === 'only' || significances.includes('status')) return edits
    if (!significances.includes('spec') && !significances.includes('metadata')) return edits
    // Once the page is full, changes beyond its last row cannot be part of it.
    const last = edits[page.limit - 1]
    const isBounded = last !== undefined && (filter.epoch !== undefined || epochs.all(cluster.id).length === 1)
    const work = await read(
      cluster,
      {
        ...filter,
        ...(isBounded && { [page.order === 'desc' ? 'fromRevision' : 'toRevision']: last.revision }),
        ...(routine !== 'all' && { by: routine, hasUser: true }),
        routine: 'only',
      },
      page,
    )
    return firstPageOf([...edits, ...work], page)
  }
}
