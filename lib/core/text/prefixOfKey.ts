import { textOfBytes } from './keyBytes'

const slash = 0x2f

/** Returns the first two segments of a key, such as `/registry/pods/`. A segment that is not text is left out. */
export function prefixOfKey(key: Uint8Array): string {
  const first = key.indexOf(slash, 1) + 1
  const second = first === 0 ? 0 : key.indexOf(slash, first) + 1
  const text = textOfBytes(key)
  if (text !== null) return (/^\/?[^/]*\/[^/]*\//.exec(text) ?? /^\/?[^/]*\//.exec(text) ?? [text])[0]
  const prefixes = [second, first].map((end) => textOfBytes(key.subarray(0, end)))
  return prefixes.find((prefix) => prefix && !/\p{Cc}/u.test(prefix)) ?? '(keys that are not text)'
}
