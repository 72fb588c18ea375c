import { createHash } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { extname, join, sep } from 'node:path'
import { promisify } from 'node:util'
import { brotliCompress, constants, gzip } from 'node:zlib'

const types: Readonly<Record<string, string>> = {
  '.js': 'application/javascript; charset=UTF-8',
  '.css': 'text/css; charset=UTF-8',
}

const compress = {
  // Higher qualities take far longer for little gain, and the first request waits for the compression.
  br: (text: Buffer) => promisify(brotliCompress)(text, { params: { [constants.BROTLI_PARAM_QUALITY]: 5 } }),
  gzip: (text: Buffer) => promisify(gzip)(text),
} as const
type Encoding = keyof typeof compress

/**
 * Serves the built scripts and styles, and compresses each file only once. Next.js would compress them for every
 * request, and a page loads about twenty. The handler returns false for requests that it leaves to Next.js.
 */
export function createStaticFiles(projectDir: string): (request: IncomingMessage, response: ServerResponse) => boolean {
  const folder = join(projectDir, '.next/static')
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => extname(name) in types)
  const files = new Map(names.map((name) => [`/_next/static/${name.split(sep).join('/')}`, join(folder, name)]))
  const compressed = new Map<string, Promise<Buffer>>()

  return (request, response) => {
    const { method, url = '', headers } = request
    const file = files.get(url)
    const encoding = encodingOf(headers['accept-encoding'])
    if (file === undefined || encoding === null || method !== 'GET' || headers.range !== undefined) return false
    const key = `${encoding} ${file}`
    const body = compressed.get(key) ?? readFile(file).then(compress[encoding])
    compressed.set(key, body)
    body.then(
      (bytes) => {
        response.writeHead(200, {
          'Content-Type': types[extname(file)],
          'Content-Encoding': encoding,
          'Content-Length': bytes.length,
          // The file can be cached forever, because its name contains a content hash.
          'Cache-Control': 'public, max-age=31536000, immutable',
          Vary: 'Accept-Encoding',
        })
        response.end(bytes)
      },
      () => {
        compressed.delete(key)
        response.writeHead(404).end()
      },
    )
    return true
  }
}

/**
 * Identifies a build by its version and the names of its scripts, which contain content hashes. Next.js's own ID is
 * random, so it would differ between replicas that were built from the same source.
 */
export function buildIdOf(projectDir: string, version: string): string {
  const names = readdirSync(join(projectDir, '.next/static/chunks'), { recursive: true, encoding: 'utf8' }).sort()
  return createHash('sha256')
    .update([version, ...names].join('\n'))
    .digest('hex')
    .slice(0, 16)
}

/** Returns the best encoding that the client accepts, or null. */
function encodingOf(accepted: string | string[] | undefined): Encoding | null {
  const acceptedNames = String(accepted ?? '')
    .toLowerCase()
    .split(',')
    .map((one) => one.trim().split(/\s*;\s*q\s*=\s*/))
    .filter(([, weight]) => weight === undefined || Number(weight) > 0)
    .map(([name]) => name)
  return (['br', 'gzip'] as const).find((encoding) => acceptedNames.includes(encoding)) ?? null
}
