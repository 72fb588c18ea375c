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
  return {
    lines: new Set(fields.flatMap(({ path, before, after }) => listLines(path, before, after))),
    previousMs: versions[0]?.atMs,
    /** Whether a rule hides a part of either version that is stored in clear text. */
    isMasked: versions.some((version) => version?.isMasked),
  }
}

export type TextMatch =
  { readonly isMatch: true; readonly line: string | null } | { readonly isMatch: false; readonly isMasked: boolean }

/** Whether each pattern matches the key, the summary or an edited line. `line` is null if no edited line is needed. */
export async function matchText(
  reader: StoreReader,
  cluster: ClusterRef,
  row: ChangeRow,
  patterns: readonly RegExp[],
): Promise<TextMatch> {
  const heading = foldCase(`${Buffer.from(row.key)}\n${row.resource ?? ''}\n${row.summary ?? ''}`)
  const left = patterns.filter((pattern) => !pattern.test(heading))
  if (left[0] === undefined) return { isMatch: true, line: null }
  const { lines, isMasked } = await editedLines(reader, cluster, row)
  const text = foldCase([...lines].join('\n'))
  const isMatch = left.every((pattern) => pattern.test(text))
  return isMatch ? { isMatch, line: matchingLine(lines, left[0]) } : { isMatch, isMasked }
}
