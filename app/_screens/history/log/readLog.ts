import type { QueryFunctionContext } from '@tanstack/react-query'
import { hasCaveat } from '@/lib/contract/plain'
import { type ChangeLog, withoutLimit } from './mergePages'
import { type PageSizes, readNewest } from './readNewest'

/** The first matches of a search fill a window. */
const PREVIEW_CHANGES = 25

export interface PageRequest {
  readonly limit: number
  readonly cursor?: string | undefined
  readonly values?: 'false'
  readonly onlyUpdatesUnder?: readonly string[]
  readonly notUpdatesOf?: readonly string[]
  readonly author?: readonly string[]
}

export interface LogSource {
  readonly queryKey: readonly unknown[]
  readonly readPage: (page: PageRequest, signal?: AbortSignal) => Promise<ChangeLog>
  readonly sizes: PageSizes
  readonly isSearch: boolean
}

/** Reads the first page of a log, or adds the newest changes to it. A search shows its first matches in the meantime. */
export async function readLog(
  { queryKey, readPage, sizes, isSearch }: LogSource,
  { client, signal }: Pick<QueryFunctionContext, 'client' | 'signal'>,
  areAuthorsDue = () => false,
): Promise<ChangeLog> {
  const loaded = () => {
    const log = client.getQueryData<ChangeLog>(queryKey)
    return log?.isPreview ? undefined : log
  }
  const before = loaded()
  if (before === undefined && isSearch) {
    const preview = await readPage({ limit: PREVIEW_CHANGES, values: 'false' }, signal)
    if (!hasCaveat(preview, 'limit') && preview.nextCursor === null) return preview
    if (preview.items.length > 0)
      client.setQueryData<ChangeLog>(queryKey, { ...preview, caveats: withoutLimit(preview), isPreview: true })
  }
  const depth = before !== undefined && areAuthorsDue() ? 'authors' : isSearch ? 'head' : 'few'
  return readNewest({ loaded, read: (limit) => readPage({ limit }, signal), sizes, depth })
}
