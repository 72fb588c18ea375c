export type SortValue = string | number | bigint | null

const collator = new Intl.Collator('en', { numeric: true })

/** Sorts `web-2` before `web-10`. Null values sort last in both directions. */
export function compareValues(a: SortValue, b: SortValue, descending: boolean): number {
  if (a === b) return 0
  if (a === null || b === null) return a === null ? 1 : -1
  const order = typeof a === 'string' && typeof b === 'string' ? collator.compare(a, b) : a < b ? -1 : a > b ? 1 : 0
  return descending ? -order : order
}
