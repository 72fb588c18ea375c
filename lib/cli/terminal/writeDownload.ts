import { formatBytes } from '../../words/format'
import type { Terminal } from './terminal'
import { visibleLines } from './visibleText'

const progressEveryMs = 250

/** Writes an export to standard output: unchanged and with progress to a file, or with control characters escaped to a screen. */
export async function writeDownload(
  pieces: AsyncIterable<string | Uint8Array>,
  terminal: Terminal,
  signal: AbortSignal,
): Promise<void> {
  const decoder = new TextDecoder()
  let [bytes, shownMs] = [0, performance.now()]
  for await (const piece of pieces) {
    if (signal.aborted) break
    if (terminal.columns !== null) {
      await terminal.write(visibleLines(typeof piece === 'string' ? piece : decoder.decode(piece, { stream: true })))
      continue
    }
    await terminal.write(piece)
    bytes += Buffer.byteLength(piece)
    if (performance.now() - shownMs < progressEveryMs) continue
    terminal.progress(`${formatBytes(bytes)} written`)
    // Reading a local database never yields, which would keep Ctrl+C from being handled.
    await new Promise(setImmediate)
    shownMs = performance.now()
  }
  terminal.progress(null)
}
