import { createBoundedCache } from '../../core/boundedCache'
import { foldCase } from '../../core/text/foldCase'
import type { ChangeRow, ClusterRef, StoreReader } from '../../store/store'
import { perReader } from '../common/readerCache'
import { changedFields } from '../values/changedFields'
import { listLines } from './searchedLines'

/** A search is repeated on every keystroke and live update, and decoding the values is its main cost. */
const texts = perReader(() => createBoundedCache<string, string>(8 * 1024 * 1024))

/** Whether each pattern matches the key, the summary, or a field or line that the change added, changed or removed. */
export async function changesText(reader: StoreReader, cluster: ClusterRef, row: ChangeRow, patterns: RegExp[]) {
  const heading = foldCase(`${Buffer.from(row.key)}\n${row.resource ?? ''}\n${row.summary ?? ''}`)
  const matches = (text: string) => patterns.every((pattern) => pattern.test(heading) || pattern.test(text))
  const id = [cluster.id, row.epoch, row.revision, row.ordinal, row.atMs, row.fingerprint === null].join()
  // A cached match is checked again, because a new redaction rule or a purge may have hidden the text since.
  const cached = texts(reader).get(id)
  if (cached !== undefined && !matches(cached)) return false
  const { fields } = await changedFields(reader, cluster, row)
  const lines = new Set(fields.flatMap(({ path, before, after }) => listLines(path, before, after)))
  const text = foldCase([...lines].join('\n'))
  texts(reader).set(id, text, id.length + text.length)
  return matches(text)
}
