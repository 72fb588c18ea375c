import { hasMark } from '@/lib/contract/history/kinds'
import { legacySearchTexts } from '@/lib/contract/history/legacyKinds'
import { minBigInt } from '@/lib/core/int64'
import type { ChangePosition, ChangeRow, StoreReader } from '../../../store'
import type { EpochReader } from '../../clusters/epochReader'

type ReadChanges = StoreReader['changes']

const byPosition = (a: ChangePosition, b: ChangePosition) =>
  a.epoch - b.epoch || Number(a.revision - b.revision) || a.ordinal - b.ordinal

/** Extends a filter by mark to the changes from before storage format 12, which only a text search can find. */
export function withLegacyMarks(read: ReadChanges, epochs: EpochReader): ReadChanges {
  return async (cluster, filter, page) => {
    const found = await read(cluster, filter, page)
    const { mark, ...conditions } = filter
    if (mark === undefined) return found
    for (const bounds of epochs.all(cluster.id)) {
      const { epoch, unmarkedThrough } = bounds
      if (unmarkedThrough === null || (filter.epoch ?? epoch) !== epoch) continue
      const toRevision = minBigInt(filter.toRevision ?? unmarkedThrough, unmarkedThrough)
      // Most reads cover only recent changes.
      if (toRevision < (filter.fromRevision ?? 0n) || (epochs.timeOf(bounds, toRevision) ?? 0) < (filter.fromMs ?? 0))
        continue
      const search = { ...conditions, epoch, toRevision, text: legacySearchTexts[mark] }
      const enough = found.length + page.limit
      for (let { after } = page; found.length < enough; ) {
        const rows: ChangeRow[] = await read(cluster, search, { ...page, after })
        found.push(...rows.filter((row) => row.marks === undefined && hasMark(row, mark)))
        if (rows.length < page.limit) break
        after = rows.at(-1) ?? null
      }
    }
    return firstPageOf(found, page)
  }
}

export function firstPageOf(rows: ChangeRow[], { order, limit }: Parameters<ReadChanges>[2]): ChangeRow[] {
  rows.sort(byPosition)
  return (order === 'asc' ? rows : rows.reverse()).slice(0, limit)
}
