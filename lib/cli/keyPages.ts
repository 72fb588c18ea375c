import type { Caveat, KeyItem, ResponseOf } from '../contract'
import { listOfCaveats } from '../history/common/caveats'
import { firstItems } from './pages'
import type { ReportingSource } from './source/reportCaveats'
import { quietly } from './source/source'

type Query = { readonly cluster: string } & {
  readonly [Name in 'prefix' | 'delimiter' | 'q' | 'cursor' | 'at' | 'epoch']?: string | number | undefined
}

interface Keys {
  readonly first: ResponseOf<'keys'>
  readonly items: KeyItem[]
  readonly nextCursor: string | null
  /** A search has these for all of its pages. */
  readonly searched?: number
  readonly caveats?: Caveat[]
}

/**
 * Returns the first `limit` keys. A search continues until it has that many, so the limit of one request is no caveat.
 * `onProgress` gets the number of searched keys, and null at the end.
 */
export async function firstKeys(
  source: ReportingSource,
  query: Query,
  limit: number,
  onProgress: (searched: number | null) => void = () => {},
): Promise<Keys> {
  let searched = 0
  const collected: Caveat[] = []
  const found = await firstItems<KeyItem, ResponseOf<'keys'>>(async (page) => {
    const request = { ...query, limit: page.limit, cursor: page.cursor ?? query.cursor }
    if (query.q === undefined) return source.request('keys', request)
    const response = await quietly(source).request('keys', request)
    collected.push(...response.caveats.filter(({ kind }) => kind !== 'limit'))
    searched += response.searched ?? 0
    onProgress(searched)
    return response
  }, limit).finally(() => onProgress(null))
  if (query.q === undefined) return found
  const caveats = listOfCaveats(collected)
  source.report(caveats)
  return { ...found, searched, caveats }
}
