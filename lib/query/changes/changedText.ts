import { createBoundedCache } from '../../core/boundedCache'
import { changedLines } from '../../core/text/changedLines'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import type { ChangeRow, ClusterRef, StoreReader } from '../../store/store'
import { perReader } from '../common/readerCache'
import { changedFields } from '../evidence/changedFields'

/** Lists the changed lines of one field, each with its path. An object stands for all of its fields. */
function listLines(path: string, before: unknown, after: unknown): string[] {
  // `base64` holds a binary value. kubectl's annotation repeats the whole object, including what did not change.
  if (path === 'base64' || path.includes('last-applied-configuration')) return []
  if (typeof before === 'string' && typeof after === 'string') {
    const { removed, added } = changedLines(before, after)
    return [path, ...[...removed, ...added].flatMap((line) => [line.path, `${path}: ${line.text}`])]
  }
  return [before, after].flatMap((value) => {
    if (typeof value === 'string') return listLines(path, '', value)
    if (Array.isArray(value)) return [path, ...value.flatMap((item) => listLines(path, undefined, item))]
    if (!isJsonObject(value)) return value === undefined ? [] : [`${path}: ${value}`]
    return [
      path,
      ...Object.entries(value).flatMap(([name, item]) => listLines(path ? `${path}.${name}` : name, undefined, item)),
    ]
  })
}

/** A search is repeated on every keystroke and live update, and decoding the values is its main cost. */
const texts = perReader(() => createBoundedCache<string, string>(8 * 1024 * 1024))

/** Whether a field or line that the change added, changed or removed contains `needle`, which is in lower case. */
export async function changesText(reader: StoreReader, cluster: ClusterRef, row: ChangeRow, needle: string) {
  const id = [cluster.id, row.epoch, row.revision, row.ordinal, row.atMs, row.fingerprint === null].join()
  // A cached match is checked again, because a new redaction rule or a purge may have hidden the text since.
  if (texts(reader).get(id)?.includes(needle) === false) return false
  const { fields } = await changedFields(reader, cluster, row)
  const lines = new Set(fields.flatMap(({ path, before, after }) => listLines(path, before, after)))
  const text = [...lines].join('\n').toLowerCase()
  texts(reader).set(id, text, id.length + text.length)
  return text.includes(needle)
}
