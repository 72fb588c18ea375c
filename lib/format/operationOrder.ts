/** Orders the changes of one operation for a row, a page or a message. */
import { groupBy } from '../core/groupBy'

/** The image of a new chart version is what an upgrade is about. Otherwise, access and network policy come first. */
export const ranks = ['upgrade', 'access', 'image', 'deletion', 'edit', 'creation', 'labels', 'hook', 'record'] as const

interface Importance {
  readonly rank?: number | undefined
  readonly chart?: string | undefined
  readonly versions?: string | undefined
}

export const isMinor = (importance: Importance | undefined): boolean =>
  (importance?.rank ?? 0) >= ranks.indexOf('labels')

/** Sorts by rank, and keeps the order of equal ranks. With `kindOf`, one change of each kind comes before any second. */
export function mostImportantFirst<T>(
  items: readonly T[],
  importanceOf: (item: T) => Importance | undefined,
  kindOf?: (item: T) => unknown,
): T[] {
  const rankOf = (item: T) => importanceOf(item)?.rank ?? ranks.length
  const kinds = groupBy(items, (item) => (kindOf ? `${rankOf(item)} ${kindOf(item)}` : item))
  const firsts = new Set([...kinds.values()].map(([first]) => first))
  const tierOf = (item: T) => (isMinor(importanceOf(item)) ? 2 : firsts.has(item) ? 0 : 1)
  return items.toSorted((a, b) => tierOf(a) - tierOf(b) || rankOf(a) - rankOf(b))
}

/** Subcharts have their own versions. The chart of most objects stands for the upgrade, and is named if there are others. */
export function versionsOfOperation(changes: readonly (Importance | undefined)[]): string | undefined {
  const upgraded = changes.filter((one) => one?.versions !== undefined)
  const ofCharts = upgraded.filter((one) => one?.chart !== undefined)
  const charts = [...groupBy(ofCharts.length > 0 ? ofCharts : upgraded, (one) => one?.chart).values()]
  const [most] = charts.sort((a, b) => b.length - a.length)[0] ?? []
  return charts.length > 1 ? `${most?.chart} ${most?.versions}` : most?.versions
}
