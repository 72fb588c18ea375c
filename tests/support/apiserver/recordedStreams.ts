import { readFileSync } from 'node:fs'
import { brotliDecompressSync } from 'node:zlib'

/**
 * Returns the captured watch streams of eight resources by API path. They come from the same cluster as
 * `recordedHistory.ts`. The file is Brotli-compressed, and has a path, the stream's lines and an empty line for each
 * resource.
 */
export function readRecordedStreams(): ReadonlyMap<string, readonly string[]> {
  const file = new URL('../../fixtures/kubernetes/watch.br', import.meta.url)
  const text = brotliDecompressSync(readFileSync(file)).toString('utf8')
  return new Map(
    text
      .split('\n\n')
      .filter((block) => block !== '')
      .map((block) => {
        const [path = '', ...lines] = block.trimEnd().split('\n')
        return [path, lines]
      }),
  )
}
