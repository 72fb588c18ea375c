import { readFileSync } from 'node:fs'
import { brotliDecompressSync } from 'node:zlib'

/**
 * Returns the captured watch streams of eight resources, keyed by API path. They come from the same cluster as
 * `recordedHistory.ts`. The fixture is Brotli-compressed. For each resource it contains the path, the lines of the
 * stream and an empty line.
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
