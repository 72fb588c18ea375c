import type { Typed } from './quantity'

/** The byte order that every zero byte speaks for: in a text there are none but as halves of UTF-16's characters. */
function utf16Of(bytes: Uint8Array): 'utf-16le' | 'utf-16be' | null {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le'
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be'
  const first = bytes.indexOf(0)
  if (first === -1 || bytes.byteLength % 2 !== 0) return null
  const isAlwaysThere = bytes.every((byte, index) => byte !== 0 || index % 2 === first % 2)
  return isAlwaysThere ? (first % 2 === 1 ? 'utf-16le' : 'utf-16be') : null
}

/**
 * A text file as editors, PowerShell and spreadsheets save it: UTF-8 or UTF-16, with or without a byte-order mark,
 * which is left out. A Windows code page is refused with its line: guessed, a password would be another one. Pure.
 */
export function decodeText(bytes: Uint8Array): Typed<string> {
  const encoding = utf16Of(bytes)
  const text = decoded(bytes, encoding ?? 'utf-8')
  if (text !== null) return { value: text }
  if (encoding !== null) return { fault: 'is not valid UTF-16: save it as UTF-8' }
  let [line, start] = [1, 0]
  for (let end = bytes.indexOf(10); end !== -1; end = bytes.indexOf(10, start)) {
    if (decoded(bytes.subarray(start, end), 'utf-8') === null) break
    start = end + 1
    line++
  }
  return { fault: `is not valid UTF-8 on line ${line} (it may use a Windows code page): save it as UTF-8` }
}

function decoded(bytes: Uint8Array, encoding: string): string | null {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    return null // the decoder's only way to say that the bytes are not of its encoding
  }
}
