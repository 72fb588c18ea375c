export type SortValue = string | number | bigint | null

/** It is created when it is first needed, because that delays a page's load. */
let collator: Intl.Collator | undefined

function compareTexts(a: string, b: string): number {
  collator ??= new Intl.Collator('en', { numeric: true })
  return collator.compare(a, b)
}

/** Sorts `web-2` before `web-10`. Null values sort last in both directions. */
export function compareValues(a: SortValue, b: SortValue, descending: boolean): number {
  if (a === b) return 0
  if (a === null || b === null) return a === null ? 1 : -1
  const order = typeof a === 'string' && typeof b === 'string' ? compareTexts(a, b) : a < b ? -1 : a > b ? 1 : 0
  return descending ? -order : order
}
