import { textOfBytes } from './keyBytes'

/** Returns the first two segments of a key, such as `/registry/pods/`. */
export function prefixOfKey(key: Uint8Array): string {
  const text = textOfBytes(key)
  if (text === null) return '(keys that are not text)'
  const [segments] = /^\/?[^/]*\/[^/]*\//.exec(text) ?? /^\/?[^/]*\//.exec(text) ?? [text]
  return segments
}
