import type { Span } from './field'

/** Finds text that is encoded in base64. It reads every recorded value, so it skips most bytes. */

const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'
const digits = Int8Array.from({ length: 256 }, (_, code) => alphabet.indexOf(String.fromCharCode(code)))
const isTextByte = Uint8Array.from({ length: 256 }, (_, code) => Number(/[ -~\t\r\n]/.test(String.fromCharCode(code))))

/** The length of `password=abc` in base64. */
const minLength = 16
/** In protobuf, the tag and the length before a string can look like base64. */
const maxStrayBytes = 2
const wrappedLength = 60

const digitAt = (bytes: Uint8Array, at: number) => digits[bytes[at] as number] as number

function isTextGroup(bytes: Uint8Array, at: number): boolean {
  const bits =
    (digitAt(bytes, at) << 18) | (digitAt(bytes, at + 1) << 12) | (digitAt(bytes, at + 2) << 6) | digitAt(bytes, at + 3)
  return isTextByte[bits >> 16] === 1 && isTextByte[(bits >> 8) & 255] === 1 && isTextByte[bits & 255] === 1
}

/** Four of the first six groups must be ASCII, which allows for an accent. */
function startsWithText(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start, found = 0, missed = 0; at + 4 <= end && missed <= 2; at += 4) {
    if (!isTextGroup(bytes, at)) missed++
    else if (++found === 4) return true
  }
  return false
}

const nextLine = /\r?\n[ \t]{0,80}[A-Za-z\d+/]+(?![^=\s"'])/y

/** Returns the spans in order. `length` is that of `bytes`, which V8 would look up again for each byte. */
export function base64TextIn(bytes: Buffer, length = bytes.length): Span[] {
  const spans: Span[] = []
  for (let start = 0; start + minLength <= length; start++) {
    let at = start + minLength - 1
    while (at >= start && digitAt(bytes, at) >= 0) at--
    if (at >= start) {
      start = at
      continue
    }
    let end = start + minLength
    while (end < length && digitAt(bytes, end) >= 0) end++
    let stray = 0
    while (stray <= maxStrayBytes && !startsWithText(bytes, start + stray, end)) stray++
    if (stray <= maxStrayBytes) {
      end = endOfLines(bytes, end, end - start - stray)
      spans.push([start + stray, end])
    }
    start = end
  }
  return spans
}

/** `base64` and PEM wrap their output. */
function endOfLines(bytes: Buffer, firstEnd: number, lineLength: number): number {
  let end = firstEnd
  for (let isFull = lineLength >= wrappedLength && lineLength <= 80; isFull;) {
    nextLine.lastIndex = 0
    const [line = ''] = nextLine.exec(bytes.toString('latin1', end, end + 200)) ?? []
    end += line.length
    isFull = line.trim().length === lineLength
  }
  for (let padding = 0; padding < 2 && bytes[end] === 0x3d; padding++) end++
  return end
}
