/** Up to here no native code is called, which takes longer than a key is long. */
const shortBytes = 128

/** One character a byte: bytes as the key of a Map. */
export function byteText(bytes: Uint8Array): string {
  if (bytes.length <= shortBytes) return Reflect.apply(String.fromCharCode, null, bytes)
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
}
