/** A hex dump row has the format of `xxd`: the offset, 16 bytes in pairs, and their ASCII characters. */
const rowBytes = 16

interface HexRow {
  readonly offset: string
  readonly hex: string
  readonly ascii: string
}

export const hexRowCount = (bytes: Uint8Array): number => Math.ceil(bytes.length / rowBytes)

export function hexRow(bytes: Uint8Array, row: number): HexRow {
  const at = row * rowBytes
  const part = bytes.subarray(at, at + rowBytes)
  let hex = ''
  let ascii = ''
  part.forEach((byte, i) => {
    hex += `${i > 0 && i % 2 === 0 ? ' ' : ''}${byte.toString(16).padStart(2, '0')}`
    ascii += byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.'
  })
  return { offset: at.toString(16).padStart(8, '0'), hex, ascii }
}
