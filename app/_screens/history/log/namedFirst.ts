import type { QueryParams } from '@/app/_client/api'
import { rowIdOf } from '../changeId'
import type { LoggedChange } from './mergePages'
import type { LogRow } from './prepareRows'

/** A search also matches every Event and Pod that mentions an object, so the edits of that object are read separately. */

const MAX_NAMED_EDITS = 5
/** The API rejects a longer name. */
const MAX_NAME_LENGTH = 300

/** The newest edits of the objects that have the name in a search. */
export interface NamedEdits {
  readonly name: string
  readonly changes: readonly LoggedChange[]
}

/** Narrows a search to the object or key that its last word names. Returns null if the filters already select by name. */
export function namedParams<T extends QueryParams<'changes'>>(params: T, hasKubernetes: boolean) {
  const word = params.q?.split(/\s+/).at(-1) ?? ''
  const isKey = word.startsWith('/') || !hasKubernetes
  const name = isKey ? word : (word.split('/').at(-1) ?? '')
  if (name === '' || name.length > MAX_NAME_LENGTH) return null
  if ((params.name ?? params.key ?? params.keyBase64 ?? params.prefix) !== undefined) return null
  return {
    ...params,
    ...(isKey ? { key: name } : { name }),
    significance: params.significance ?? ['spec' as const, 'metadata' as const],
    limit: MAX_NAMED_EDITS,
  }
}

/** Moves the named edits above the other rows, which `fold` combines. Each change stays in exactly one row. */
export function namedFirst(
  rows: readonly LogRow[],
  named: NamedEdits | null,
  fold: (rows: readonly LogRow[]) => readonly LogRow[],
): readonly LogRow[] {
  if (named === null) return fold(rows)
  const first = named.changes.map((change): LogRow => ({ kind: 'change', id: rowIdOf(change), change }))
  const ids = new Set(first.map(({ id }) => id))
  const others = fold(rows.filter(({ id }) => !ids.has(id)))
  if (first.every(({ id }, at) => id === rows[at]?.id)) return [...first, ...others]
  return [
    { kind: 'heading', id: 'named', text: `Newest edits of ${named.name}` },
    ...first,
    { kind: 'heading', id: 'others', text: 'Other matches, newest first' },
    ...others,
  ]
}
