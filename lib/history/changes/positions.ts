import type { ChangePosition, ChangeRow, StoreReader } from '../../store/store'

export type Page = Parameters<StoreReader['changes']>[2]

export const compare = (a: ChangePosition, b: ChangePosition, { order }: Pick<Page, 'order'>) =>
  (order === 'asc' ? 1 : -1) * (a.epoch - b.epoch || Number(a.revision - b.revision) || a.ordinal - b.ordinal)

export const precedes = (a: ChangePosition, b: ChangePosition, order: Page['order']) => compare(a, b, { order }) < 0

const maxOrdinal = 2 ** 31 - 1

/** The position after which a list continues with this change. */
export function positionBefore({ epoch, revision, ordinal }: ChangePosition, order: Page['order']): ChangePosition {
  if (order === 'desc') return { epoch, revision, ordinal: ordinal + 1 }
  return ordinal > 0
    ? { epoch, revision, ordinal: ordinal - 1 }
    : { epoch, revision: revision - 1n, ordinal: maxOrdinal }
}

/** Sorts the rows into one page. Of two rows at one position, it keeps the one that came first. */
export function merge<Row extends ChangeRow>(rows: Row[], page: Page): Row[] {
  rows.sort((a, b) => compare(a, b, page))
  return rows.filter((row, at) => at === 0 || compare(row, rows[at - 1] ?? row, page) !== 0).slice(0, page.limit)
}
