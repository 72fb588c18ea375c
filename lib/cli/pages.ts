/** The maximum page size of the API. */
const pageLimit = 1000

interface Page<Item> {
  readonly items: readonly Item[]
  readonly nextCursor: string | null
}
type FetchPage<P> = (page: { readonly limit: number; readonly cursor: string | undefined }) => Promise<P>

/** Returns the first `limit` items and the cursor of the rest. `first` is the entire response for the first page. */
export async function firstItems<Item, P extends Page<Item>>(
  fetchPage: FetchPage<P & Page<Item>>,
  limit: number,
): Promise<{ readonly items: Item[]; readonly nextCursor: string | null; readonly first: P }> {
  const first = await fetchPage({ limit: Math.min(limit, pageLimit), cursor: undefined })
  const items = [...first.items]
  let { nextCursor } = first
  while (nextCursor !== null && items.length < limit) {
    const page = await fetchPage({ limit: Math.min(limit - items.length, pageLimit), cursor: nextCursor })
    items.push(...page.items)
    nextCursor = page.nextCursor
  }
  return { items, nextCursor, first }
}

/** Yields one page at a time, because all items may not fit in memory. */
export async function* allPages<Item>(fetchPage: FetchPage<Page<Item>>): AsyncGenerator<readonly Item[]> {
  let cursor: string | undefined
  do {
    const page = await fetchPage({ limit: pageLimit, cursor })
    yield page.items
    cursor = page.nextCursor ?? undefined
  } while (cursor !== undefined)
}

export const limitOption = {
  value: 'COUNT',
  form: { pattern: /^[1-9]\d{0,8}$/, message: 'must be a positive integer' },
} as const
