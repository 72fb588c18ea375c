import { formatBytes } from '../../format/units'
import type { Terminal } from './terminal'
import { visibleLines } from './visibleText'

const progressEveryMs = 250

/** Writes an export to stdout. If stdout is a terminal, control characters are escaped. If not, progress is shown. */
export async function writeDownload(
  chunks: AsyncIterable<string | Uint8Array> | Iterable<string | Uint8Array>,
  terminal: Terminal,
  signal: AbortSignal,
): Promise<void> {
  const decoder = new TextDecoder()
  let [bytes, shownMs] = [0, performance.now()]
  for await (const chunk of chunks) {
    if (signal.aborted) break
    if (terminal.columns !== null) {
      await terminal.write(visibleLines(typeof chunk === 'string' ? chunk : decoder.decode(chunk, { stream: true })))
      continue
    }
    await terminal.write(chunk)
    bytes += Buffer.byteLength(chunk)
    if (performance.now() - shownMs < progressEveryMs) continue
    terminal.progress(`${formatBytes(bytes)} written`)
    // Yield to the event loop so that Ctrl+C is handled. Reading a local database never does that by itself.
    await new Promise(setImmediate)
    shownMs = performance.now()
  }
  terminal.progress(null)
}
