import { AppError } from '@/lib/core/errors'
import { type SummaryPage, unpackSummaries } from '../../summary/page'
import { blob, int, int64, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

export type SummaryReader = ReturnType<typeof createSummaryReader>

interface WantedSummary {
  readonly revision: bigint
  readonly id: number | null
}

interface CachedPage {
  readonly epochId: number
  readonly after: bigint
  readonly through: bigint
  readonly page: SummaryPage
}

/** A list of changes needs a few summary pages, and a comparison needs many. Each takes tens of kilobytes. */
const maxCachedPages = 48

/** The revision after which the summary page `p` starts, or -1 for the first page. */
export const pageStart = int64(`(SELECT coalesce(max(b.through_revision), -1) FROM summary_page AS b
  WHERE b.epoch_id = p.epoch_id AND b.through_revision < p.through_revision)`)

/** Reads change summaries from the page that covers the revision, or from `summary_fresh` if there is none yet. */
export function createSummaryReader(statements: Statements) {
  const { dialect } = statements
  /** Most recently used first. */
  let cached: CachedPage[] = []
  /** The result of the last `fetch`. */
  let fetched = new Map<string, string | null>()
  const freshTexts = statements
    .select({ id: int, text })
    .from(`summary_fresh WHERE epoch_id = ? AND id ${dialect.inIntegers}`)
  const coveringPages = statements
    .select({ texts: blob('p.texts'), through: int64('p.through_revision'), after: pageStart })
    .from(`(SELECT DISTINCT
             (SELECT min(through_revision) FROM summary_page
              WHERE epoch_id = ? AND through_revision >= CAST(wanted.value AS BIGINT)) AS through_revision
           FROM ${dialect.jsonItems} AS wanted) AS w
     ${dialect.lookupJoin('summary_page', 'p', 'p.epoch_id = ? AND p.through_revision = w.through_revision')}`)

  function cachedPageFor(epochId: number, revision: bigint): CachedPage | null {
    const at = cached.findIndex((one) => one.epochId === epochId && one.after < revision && revision <= one.through)
    const found = cached[at]
    if (found === undefined) return null
    if (at > 0) cached = [found, ...cached.slice(0, at), ...cached.slice(at + 1)]
    return found
  }

  function read(epochId: number, wanted: readonly WantedSummary[]): Map<string, string | null> {
    const texts = new Map<string, string | null>()
    const missing: { revision: bigint; id: number }[] = []
    for (const { revision, id } of wanted) {
      if (id === null) continue
      // A text that the cached page lacks is read again, because a purge may have added it since.
      const text = (id > 0 ? cachedPageFor(epochId, revision) : null)?.page.textOf(id) ?? null
      if (text === null) missing.push({ revision, id })
      else texts.set(cacheKey(epochId, revision, id), text)
    }
    if (missing.length === 0) return texts
    // Reads `summary_fresh` first. If its rows are packed into a page in between, the second query finds that page.
    const [freshRows, pageRows] = statements.batch([
      [freshTexts, epochId, `[${missing.map(({ id }) => id).join()}]`],
      [coveringPages, epochId, `[${missing.map(({ revision }) => revision).join()}]`, epochId],
    ])
    const fresh = new Map(freshRows.map(({ id, text }) => [id, text]))
    const pages = pageRows.map(({ texts, after, through }) => ({
      epochId,
      after,
      through,
      page: unpackSummaryPage(texts, through),
    }))
    for (const { revision, id } of missing) {
      const page =
        id > 0 ? pages.find(({ after, through }) => after < revision && revision <= through)?.page : undefined
      texts.set(cacheKey(epochId, revision, id), page === undefined ? (fresh.get(id) ?? null) : page.textOf(id))
    }
    cached = [...pages, ...cached].slice(0, maxCachedPages)
    return texts
  }

  return {
    /** Prefetches the summaries of many changes in one round trip, for later `textOf` calls. */
    fetch(epochId: number, wanted: readonly WantedSummary[]): void {
      try {
        fetched = read(epochId, wanted)
      } catch (error) {
        // A corrupt page is reported later, by `textOf` for one of its summaries.
        if (!(error instanceof CorruptSummaries)) throw error
      }
    },
    textOf(epochId: number, revision: bigint, id: number | null): string | null {
      if (id === null) return null
      const name = cacheKey(epochId, revision, id)
      return fetched.get(name) ?? read(epochId, [{ revision, id }]).get(name) ?? null
    },
  }
}

const cacheKey = (epochId: number, revision: bigint, id: number) => `${epochId} ${revision} ${id}`

export class CorruptSummaries extends AppError {}

export function unpackSummaryPage(texts: Buffer, revision: bigint): SummaryPage {
  try {
    return unpackSummaries(texts)
  } catch (error) {
    throw new CorruptSummaries('INTERNAL', `The change summaries at revision ${revision} are corrupt.`, {
      cause: error,
    })
  }
}
