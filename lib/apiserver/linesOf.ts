import { parseError } from './parseObject'

/**
 * Yields the lines of a stream. An unterminated last line is dropped, because it was truncated and will be requested
 * again. Rejects if a line exceeds `limitBytes`.
 */
export async function* linesOf(chunks: AsyncIterable<Buffer>, limitBytes: number): AsyncGenerator<string> {
  let parts: Buffer[] = []
  let bytes = 0
  for await (const chunk of chunks) {
    let from = 0
    for (let end = chunk.indexOf(0x0a); end !== -1; end = chunk.indexOf(0x0a, from)) {
      const line = chunk.subarray(from, end)
      const completeLine = parts.length === 0 ? line : Buffer.concat([...parts, line])
      parts = []
      bytes = 0
      from = end + 1
      if (completeLine.length > 0) yield completeLine.toString('utf8')
    }
    if (from === chunk.length) continue
    parts.push(from === 0 ? chunk : chunk.subarray(from))
    bytes += chunk.length - from
    if (bytes > limitBytes) throw parseError(`a watch event exceeds ${limitBytes} bytes`)
  }
}
