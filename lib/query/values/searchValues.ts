import type { Caveat } from '../../contract'
import { addCaveat } from '../../history/common/caveats'
import { keptContentAt, withoutStatus } from '../../history/common/keptValue'
import { mapInBatches } from '../../history/common/mapInBatches'
import type { Scope } from '../../history/common/scope'
import { contentOf } from '../../history/values/changedFields'
import type { ClusterRef, KeyAtRow, ValueRow } from '../../store/store'
import { valueMatcher } from './valueMatcher'

/** Finds the keys whose value has a text at one point in history. It sees only what the caller's reader returns. */

/** Values have no index, so a request searches only this many. A large value counts once for every `bytesPerValue`. */
export const valuesPerSearch = 2_000
const bytesPerValue = 8 * 1024
/** A search checks after this many values whether its page is full, and lets other requests run. */
const valuesPerStep = 64
const maxVersions = 10

/** The texts have no counts, so that the pages of one search repeat the same caveats. */
const omissions = {
  redacted: ['scope', 'Redacted values and fields, such as those of Secrets, were not searched.'],
  binary: ['scope', 'Binary and encrypted values were not searched.'],
  pruned: ['retention', 'Retention removed some values of this time. Their last kept versions were searched instead.'],
  lost: ['retention', 'Retention removed some values of this time, so they were not searched.'],
  versions: [
    'unobserved',
    `Some keys can have had over ${maxVersions} versions at this time. Only the last were searched.`,
  ],
} as const satisfies Record<string, [Caveat['kind'], string]>

type Row = KeyAtRow & { readonly isUncertain?: true }

interface Search {
  readonly text: string
  readonly epoch: number
  readonly revision: bigint
  /** The first of the changes that may or may not precede the point, if there are any. */
  readonly uncertainFrom: bigint | null
  /** The search ends early once it has this many hits. */
  readonly maxHits: number
}

/** Searches the first `searched` rows. It searches at least one, if there is any. */
export async function searchValues(scope: Scope, cluster: ClusterRef, rows: readonly Row[], search: Search) {
  const matchIn = valueMatcher(search.text)
  const omit = (reason: keyof typeof omissions) => addCaveat(scope, omissions[reason][0], omissions[reason][1])

  function matchOf(version: ValueRow): string | null {
    if (version.op === 'delete') return null
    const { value, unreadable } = contentOf(version)
    if (version.fingerprint !== null) omit('redacted')
    if (unreadable !== undefined) {
      omit(unreadable)
      return null
    }
    if (version.isApproximate) omit('pruned')
    return matchIn(version.isApproximate ? withoutStatus(value) : value)
  }

  /** An uncertain key can have had any of its unobserved versions, or the one before them. */
  async function hitOf(row: Row) {
    let { revision } = search
    for (let count = 0; count < maxVersions; count++) {
      const version = await keptContentAt(scope.reader, cluster, search.epoch, row.key, revision)
      if (version === undefined) omit('lost')
      if (!version) return []
      const match = matchOf(version)
      if (match !== null) return [{ ...row, match }]
      if (search.uncertainFrom === null || version.revision < search.uncertainFrom) return []
      revision = version.revision - 1n
    }
    omit('versions')
    return []
  }

  const affordable = withinBudget(rows)
  const hits: (Row & { match: string })[] = []
  let searched = 0
  while (searched < affordable.length && hits.length < search.maxHits) {
    await new Promise(setImmediate)
    scope.signal?.throwIfAborted()
    const step = affordable.slice(searched, searched + valuesPerStep)
    hits.push(...(await mapInBatches(step, hitOf)).flat())
    searched += step.length
  }
  return { hits, searched }
}

/** The first value is searched whatever its size, so that a continued search always advances. */
function withinBudget(rows: readonly Row[]): Row[] {
  let left = valuesPerSearch
  return rows.filter(({ valueBytes, isUncertain }) => {
    const isAllowed = left > 0
    left -= Math.max(1, valueBytes / bytesPerValue) * (isUncertain ? maxVersions : 1)
    return isAllowed
  })
}
