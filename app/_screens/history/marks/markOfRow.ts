import type { Change, Correction } from '@/lib/contract'
import { isByPerson } from '@/lib/contract/plain'
import { isKubernetesObject } from '@/lib/core/cluster/resourceLabel'
import { prefixOfSeries } from '@/lib/format/keySeries'

interface OfferedMark {
  readonly kind: Correction['kind']
  readonly values: readonly string[]
  readonly isClient: boolean
}

/** The API rejects a longer name or prefix. */
const MAX_LENGTH = 200

/** What can be marked from the changes of a row: the author of an object, or a prefix of a plain key. */
export function markOfRow(changes: readonly Change[], markedPrefixes: readonly string[] = []): OfferedMark | null {
  const [change] = changes
  if (change === undefined) return null
  if (isKubernetesObject(change)) {
    const name = change.by === undefined ? change.manager : change.by.user
    if (!name || change.by?.certainty === 'oneOf' || !isByPerson(change)) return null
    return { kind: 'automation', values: [name], isClient: change.by === undefined }
  }
  const prefix = prefixOfSeries(changes)
  const parents = [...prefix.matchAll(/(?<=.)\//gs)].map(({ index }) => prefix.slice(0, index + 1)).reverse()
  const marked = markedPrefixes.filter((one) => change.key?.startsWith(one))
  const values = [...new Set([...marked, prefix, ...parents])].filter(
    ({ length }) => length > 0 && length <= MAX_LENGTH,
  )
  return values.length === 0 ? null : { kind: 'notConfiguration', values, isClient: false }
}
