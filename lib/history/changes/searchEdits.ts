import type { Change } from '../../contract'
import type { ChangeFilter, ChangeRow, ClusterRow, StoreReader } from '../../store/store'
import { mapInBatches } from '../common/mapInBatches'
import { matchText, searchedEdits } from './changedText'
import { compare, type Page } from './positions'
import { patternOf, termsOf } from './searchedLines'

/** Searches the lines that changes edited. The index names candidates, and the caller's reader decides (ADR 0280). */

export interface FoundChange extends ChangeRow {
  readonly match?: Change['match']
}

export interface FoundChanges {
  readonly rows: FoundChange[]
  /** The first change whose lines were not searched, if there is one. Some of the rows can lie beyond it. */
  readonly unsearched?: ChangeRow | undefined
}

export interface EditSearch {
  readonly reader: StoreReader
  readonly signal?: AbortSignal | undefined
  readonly cluster: ClusterRow
  read(filter: ChangeFilter, page: Page): Promise<ChangeRow[]>
}

/**
 * A request reads this many values that the index lacks, and as many that it names. A large value counts once for
 * every `bytesPerValue`.
 */
export const valuesPerRequest = 2_000
const bytesPerValue = 16 * 1024
const valuesPerRead = 100
/** Values that are read together share a round trip. */
const minChecked = 16

const costOf = ({ valueBytes }: ChangeRow) => Math.max(1, valueBytes / bytesPerValue)

/** Returns the first matches, up to the page's limit. */
export async function searchEdits(
  { reader, signal, cluster, read }: EditSearch,
  { text = '', ...filter }: ChangeFilter,
  page: Page,
  maxValues: number,
): Promise<FoundChanges> {
  const edits = configurationOnly(filter)
  if (maxValues === 0) return { rows: [], unsearched: (await read(edits, { ...page, limit: 1 }))[0] }
  // A few plain words can match separately, as in "ben checkout". Other text is a phrase, such as "replicas: 3".
  const words = /^\p{L}[^\s"':=]*( \p{L}[^\s"':=]*){1,4}$/u.test(text) ? text.split(' ') : []
  const patterns = (words.length > 0 ? words : [text]).map(patternOf)
  const terms =
    words.length > 0
      ? words.flatMap((word) => termsOf(word).map((term) => ({ ...term, orAuthor: word })))
      : termsOf(text)
  const rows: FoundChange[] = []
  let unsearched: ChangeRow | undefined
  let unindexedLeft = maxValues
  let indexedLeft = maxValues
  for (let { after } = page; ;) {
    signal?.throwIfAborted()
    const wanted = { ...edits, edited: { terms, withUnindexed: unsearched === undefined } }
    const part = { ...page, after, limit: valuesPerRead }
    const batch = await read(wanted, part)
    const revisions = batch.map(({ revision }) => revision).sort((a, b) => Number(a - b))
    const inBatch = { ...wanted, fromRevision: revisions[0] ?? 0n, toRevision: revisions.at(-1) ?? 0n }
    const byAuthor = await mapInBatches(words, (author) => read({ ...inBatch, author }, part))
    const unmatched = (row: ChangeRow) =>
      patterns.filter((_, at) => !byAuthor[at]?.some((other) => compare(row, other, page) === 0))
    const affordable = batch.filter((row) => {
      if (!row.isUnindexed) return true
      // The first value is searched whatever its size, so that a continued search always advances.
      if (unindexedLeft <= 0) unsearched ??= row
      unindexedLeft -= costOf(row)
      return unsearched === undefined
    })
    while (affordable.length > 0) {
      const some = affordable.splice(0, Math.max(page.limit - rows.length, minChecked))
      const matches = await mapInBatches(some, async (row) => ({
        row,
        result: await matchText(reader, cluster, row, unmatched(row)),
      }))
      for (const { row, result } of matches) {
        // A hidden value is a candidate only for a correct guess, so it must not decide where the search stops.
        if (!result.isMatch && result.isMasked) continue
        if (!row.isUnindexed && indexedLeft <= 0)
          return { rows, unsearched: unsearched && compare(unsearched, row, page) < 0 ? unsearched : row }
        if (!row.isUnindexed) indexedLeft -= costOf(row)
        if (result.isMatch) rows.push(result.match ? { ...row, match: result.match } : row)
        if (rows.length === page.limit) return { rows, unsearched }
      }
    }
    if (batch.length < part.limit) return { rows, unsearched }
    after = batch.at(-1) ?? null
  }
}

/** The values of other changes are searched only if the filter selects them. */
function configurationOnly(filter: ChangeFilter): ChangeFilter {
  const isSelected = (filter.resources ?? filter.key) !== undefined
  const notResources = [...(filter.notResources ?? []), ...(isSelected ? [] : searchedEdits.notResources)]
  const routine = isSelected && filter.significances === undefined ? 'all' : undefined
  return { significances: searchedEdits.significances, routine, ...filter, notResources }
}
