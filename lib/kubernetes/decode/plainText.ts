const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Decodes UTF-8. Returns null if it is invalid or has control characters other than tab, LF, FF and CR. */
export function plainText(bytes: Uint8Array): string | null {
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i] as number
    if (byte < 0x20 && byte !== 0x09 && byte !== 0x0a && byte !== 0x0c && byte !== 0x0d) return null
  }
  try {
    return strict.decode(bytes)
  } catch {
    return null // The bytes are not UTF-8.
  }
}
