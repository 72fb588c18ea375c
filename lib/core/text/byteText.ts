/** Up to this length, converting in JavaScript is faster than a native call. */
const shortBytes = 128

/** Converts each byte to one character, so that bytes can be used as a Map key. */
export function byteText(bytes: Uint8Array): string {
  if (bytes.length <= shortBytes) return Reflect.apply(String.fromCharCode, null, bytes)
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
}
