import { hexRow, hexRowCount } from '../../core/text/hexRows'

/** A dump is about five times the size of its input, and a longer one is impractical to read. */
export const maxDumpBytes = 64 * 1024

/** Formats up to 64 KiB of the value. If the value is longer, the last line gives the number of omitted bytes. */
export function hexDump(value: Uint8Array): string {
  const shown = value.subarray(0, maxDumpBytes)
  const lines = Array.from({ length: hexRowCount(shown) }, (_, at) => {
    const { offset, hex, ascii } = hexRow(shown, at)
    return `${offset}: ${hex.padEnd(39)}  ${ascii}`
  })
  if (shown.length < value.length) lines.push(`… ${value.length - shown.length} more bytes are not shown`)
  return lines.length === 0 ? '' : `${lines.join('\n')}\n`
}
