/**
 * Stored objects repeat many short strings, such as labels, reasons and image names. A direct-mapped cache of recent
 * strings avoids building them again, which halves the cost of decoding. It contains up to 8,192 strings of at most 48
 * bytes.
 */
const slots = 8192
const maxBytes = 48
const table: (string | undefined)[] = new Array(slots)

/** Decodes `bytes[at, end)` as UTF-8. Invalid sequences are replaced, as in Go. */
export function internText(bytes: Buffer, at: number, end: number): string {
  const length = end - at
  if (length === 0) return ''
  if (length > maxBytes) return bytes.toString('utf8', at, end)
  let hash = length
  for (let i = at; i < end; i++) hash = (Math.imul(hash, 31) + (bytes[i] as number)) | 0
  const slot = (hash ^ (hash >>> 13)) & (slots - 1)
  const cached = table[slot]
  if (cached !== undefined && sameText(cached, bytes, at, length)) return cached
  const text = bytes.toString('utf8', at, end)
  table[slot] = text
  return text
}

/** Compares a string with UTF-8 bytes. Only ASCII can match, because only its character codes equal its bytes. */
function sameText(text: string, bytes: Buffer, at: number, length: number): boolean {
  if (text.length !== length) return false
  for (let i = 0; i < length; i++) {
    const code = text.charCodeAt(i)
    if (code >= 0x80 || code !== bytes[at + i]) return false
  }
  return true
}
