import { bytesOfText } from '../../core/text/keyBytes'
import { decodeStored } from '../../kubernetes/decode/decodedObjectCache'
import { isJsonObject, type JsonObject } from '../../kubernetes/decode/decodeObject'
import type { ValueRow } from '../../store/store'
import type { SpanSource } from './span'

/** Reads and caches objects as they were at the end of a range. */
export interface ObjectCache {
  read(key: string): Promise<{ row: ValueRow; object: JsonObject } | null>
}

export function createObjectCache({ reader, cluster, span: { epoch, to } }: SpanSource): ObjectCache {
  const cache = new Map<string, Promise<{ row: ValueRow; object: JsonObject } | null>>()
  const read = async (text: string) => {
    const key = bytesOfText(text)
    const newest = await reader.valueAt(cluster, epoch, key, to)
    // For a deleted object, use its last version before the deletion.
    const row = newest?.op === 'delete' ? await reader.valueAt(cluster, epoch, key, newest.revision - 1n) : newest
    const object = row?.value ? decodeStored(row.value).object : null
    return row !== null && isJsonObject(object) ? { row, object } : null
  }
  return {
    read(key) {
      const found = cache.get(key) ?? read(key)
      cache.set(key, found)
      return found
    },
  }
}
