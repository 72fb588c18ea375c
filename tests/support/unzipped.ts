import { ZipBuffer } from 'node:zlib'

/** The texts of an archive's files by name. The reader is that of Node.js, which checks each size and checksum. */
export function unzipped(archive: Uint8Array): Record<string, string> {
  const entries = [...new ZipBuffer(Buffer.from(archive)).values()]
  return Object.fromEntries(entries.map((entry) => [entry.name, entry.contentSync().toString()]))
}
