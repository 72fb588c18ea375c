import type { Change } from '../../contract'
import { foldCase } from '../../core/text/foldCase'
import type { ChangeRow, ClusterRef, StoreReader } from '../../store/store'
import { fieldsBetween, versionsAround } from '../values/changedFields'
import { listLines, matchingLine } from './searchedLines'

/** Most writes are status updates, routine work, Pods and Events. Their lines are not indexed. */
export const searchedEdits = { significances: ['spec', 'metadata'], notResources: ['pods', 'events'] } as const

/** The fields and lines that a change added, changed or removed. */
export async function editedLines(reader: StoreReader, cluster: ClusterRef, row: ChangeRow) {
  const versions = await versionsAround(reader, cluster, row)
  const { fields } = fieldsBetween(versions, row)
  const linesOf = (only?: 'added' | 'removed') =>
    new Set(fields.flatMap(({ path, before, after }) => listLines(path, before, after, only)))
  return {
    linesOf,
    previousMs: versions[0]?.atMs,
    /** Whether a rule hides a part of either version that is stored in clear text. */
    isMasked: versions.some((version) => version?.isMasked),
  }
}

/** A placeholder, or what `redactedText` writes for a value or one of its entries. */
const fingerprints = /(redacted, )?[\d.?]+ (B|[KM]iB), fingerprint (\(not comparable\)|[0-9a-f-]+)/g

export type TextMatch =
  { readonly isMatch: true; readonly match?: Change['match'] } | { readonly isMatch: false; readonly isMasked: boolean }

/** Whether each pattern matches the key, the summary or an edited line. `match` is set if it needs an edited line. */
export async function matchText(
  reader: StoreReader,
  cluster: ClusterRef,
  row: ChangeRow,
  patterns: readonly RegExp[],
): Promise<TextMatch> {
  const lacking = (some: readonly RegExp[], text: string) => {
    const folded = foldCase(text)
    return some.filter((pattern) => !pattern.test(folded))
  }
  const beyondKey = lacking(patterns, `${Buffer.from(row.key)}\n${row.resource ?? ''}`)
  if (beyondKey.length === 0) return { isMatch: true }
  const { linesOf, isMasked } = await editedLines(reader, cluster, row)
  // What replaces a hidden text is not in the index. It would match only if the hidden text had the same letters.
  const shown = (only?: 'added' | 'removed') =>
    Array.from(linesOf(only), (line) => (isMasked ? line.replace(fingerprints, '…') : line))
  const left = isMasked ? beyondKey : lacking(beyondKey, row.summary ?? '')
  if (lacking(left, shown().join('\n')).length > 0) return { isMatch: false, isMasked }
  const [pattern] = left
  const added = pattern ? matchingLine(shown('added'), pattern) : null
  const removed = pattern ? matchingLine(shown('removed'), pattern) : null
  if (added === null) return { isMatch: true, ...(removed !== null && { match: { line: removed, was: 'removed' } }) }
  return { isMatch: true, match: { line: added, was: removed === null ? 'added' : 'changed' } }
}
