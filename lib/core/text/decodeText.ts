import type { ParseResult } from '../parse/quantity'

/** Detects UTF-16 from a byte-order mark or from the positions of zero bytes, which UTF-8 text does not contain. */
function detectUtf16(bytes: Uint8Array): 'utf-16le' | 'utf-16be' | null {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le'
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be'
  const first = bytes.indexOf(0)
  if (first === -1 || bytes.byteLength % 2 !== 0) return null
  const areZerosAligned = bytes.every((byte, index) => byte !== 0 || index % 2 === first % 2)
  return areZerosAligned ? (first % 2 === 1 ? 'utf-16le' : 'utf-16be') : null
}

/**
 * Decodes a UTF-8 or UTF-16 text file and removes its byte-order mark. Other encodings, such as Windows code pages, are
 * rejected with the line number, because a wrong guess would corrupt a password.
 */
export function decodeText(bytes: Uint8Array): ParseResult<string> {
  const encoding = detectUtf16(bytes)
  const text = tryDecode(bytes, encoding ?? 'utf-8')
  if (text !== null) return { value: text }
  if (encoding !== null) return { fault: 'is not valid UTF-16: save it as UTF-8' }
  let [line, start] = [1, 0]
  for (let end = bytes.indexOf(10); end !== -1; end = bytes.indexOf(10, start)) {
    if (tryDecode(bytes.subarray(start, end), 'utf-8') === null) break
    start = end + 1
    line++
  }
  return { fault: `is not valid UTF-8 on line ${line} (it may use a Windows code page): save it as UTF-8` }
}

function tryDecode(bytes: Uint8Array, encoding: string): string | null {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    return null // The bytes are not valid in this encoding.
  }
}
