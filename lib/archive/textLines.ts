import { createReadStream } from 'node:fs'
import { open } from 'node:fs/promises'
import { createGunzip } from 'node:zlib'
import { ScopeError } from '../core/errors'

/** What is taken of a last line that has no line break; empty: it is left out. */
export type OpenEnd = (line: string) => readonly string[]

/** No metric has a line as long; a file without line breaks is no text. */
const lineLimit = 1024 * 1024
/** JSON has a series a line, or all in one. */
const jsonLimit = 256 * 1024 * 1024

/** The lines of a text file, plain or gzipped, in runs as they are read: of any size, in bounded memory. */
export async function* textLines(
  file: string,
  signal: AbortSignal,
  openEnd: OpenEnd = (line) => [line],
): AsyncGenerator<readonly string[]> {
  let rest = ''
  for await (const chunk of textChunks(file, signal)) {
    const lines = (rest + chunk).split('\n')
    rest = lines.pop() ?? ''
    if (rest.length > (rest.startsWith('{"') ? jsonLimit : lineLimit)) {
      const message = `${file} has a line longer than 1 MiB. Check that the file is in a supported text format.`
      throw new ScopeError('BAD_SETTING', message, { subject: 'FILE' })
    }
    if (lines.length > 0) yield lines
  }
  if (rest !== '') yield openEnd(rest)
}

/** The decoded text of a file, plain or gzipped, as it is read. */
export async function* textChunks(file: string, signal: AbortSignal): AsyncGenerator<string> {
  const gzipped = await isGzipped(file)
  const source = createReadStream(file, { highWaterMark: 256 * 1024 })
  const bytes = gzipped ? source.pipe(createGunzip()) : source
  // A pipe does not hand errors on.
  source.on('error', (error) => bytes.destroy(error))
  bytes.setEncoding((await isUtf16(file)) ? 'utf16le' : 'utf8')
  let isFirst = true
  try {
    for await (const chunk of bytes) {
      signal.throwIfAborted()
      yield isFirst ? String(chunk).replace(/^\ufeff/, '') : chunk
      isFirst = false
    }
  } catch (error) {
    const damaged = gzipped && error instanceof Error && 'code' in error && String(error.code).startsWith('Z_')
    if (!damaged) throw error
    throw new ScopeError('BAD_SETTING', `${file} is a corrupt gzip file: ${error.message}.`, {
      subject: 'FILE',
      cause: error,
    })
  } finally {
    source.destroy()
  }
}

const isGzipped = async (file: string) => beginsWith(await firstBytes(file), 0x1f, 0x8b)

/** As Windows' editors and PowerShell save it. */
async function isUtf16(file: string): Promise<boolean> {
  const bytes = await firstBytes(file)
  if (beginsWith(bytes, 0xfe, 0xff)) {
    throw new ScopeError('BAD_SETTING', `${file} is big-endian UTF-16, which is not supported. Save it as UTF-8.`, {
      subject: 'FILE',
    })
  }
  return beginsWith(bytes, 0xff, 0xfe)
}

const beginsWith = (bytes: Uint8Array, first: number, second: number) => bytes[0] === first && bytes[1] === second

async function firstBytes(file: string): Promise<Uint8Array> {
  const handle = await open(file).catch((error: unknown) => {
    throw new ScopeError('BAD_SETTING', `${file} cannot be read: ${error instanceof Error ? error.message : error}.`, {
      subject: 'FILE',
    })
  })
  try {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(2), 0, 2, 0)
    return buffer.subarray(0, bytesRead)
  } finally {
    await handle.close()
  }
}
