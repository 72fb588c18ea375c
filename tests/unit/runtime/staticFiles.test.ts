import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createStaticFiles } from '@/lib/runtime/staticFiles'

const script = 'export const words = "written once"\n'.repeat(200)
let server: Server
let address: string

beforeAll(async () => {
  const dir = mkdtempSync(join(tmpdir(), 'etcdscope-static-'))
  mkdirSync(join(dir, '.next/static/chunks'), { recursive: true })
  writeFileSync(join(dir, '.next/static/chunks/a.js'), script)
  writeFileSync(join(dir, '.next/static/chunks/a.woff2'), 'a font')
  writeFileSync(join(dir, '.next/secret.js'), 'not for browsers')
  const serveStatic = createStaticFiles(dir)
  server = createServer((request, response) => {
    if (!serveStatic(request, response)) response.writeHead(200).end("Next's")
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})
afterAll(() => server.close())

/** Avoids `fetch`, which would decompress the response. */
async function get(path: string, headers: Record<string, string>, method = 'GET') {
  const { request } = await import('node:http')
  return new Promise<{ headers: Record<string, unknown>; body: Buffer }>((resolve, reject) => {
    request(`${address}${path}`, { headers, method }, async (response) => {
      const parts: Buffer[] = []
      for await (const part of response) parts.push(part as Buffer)
      resolve({ headers: response.headers, body: Buffer.concat(parts) })
    })
      .on('error', reject)
      .end()
  })
}

describe('createStaticFiles', () => {
  it.each([
    ['gzip, deflate, br, zstd', 'br', brotliDecompressSync],
    ['GZIP', 'gzip', gunzipSync],
    ['br;q=0, gzip;q=0.5', 'gzip', gunzipSync],
  ])('responds to Accept-Encoding %s with %s', async (accepted, encoding, decompress) => {
    for (const _ of ['first request', 'cached']) {
      const { headers, body } = await get('/_next/static/chunks/a.js', { 'accept-encoding': accepted })
      expect(headers).toMatchObject({
        'content-encoding': encoding,
        'content-type': 'application/javascript; charset=UTF-8',
        'cache-control': 'public, max-age=31536000, immutable',
        vary: 'Accept-Encoding',
      })
      expect(decompress(body).toString()).toBe(script)
    }
  })

  it.each([
    ['an unsupported encoding', '/_next/static/chunks/a.js', { 'accept-encoding': 'identity' }],
    ['a range request', '/_next/static/chunks/a.js', { 'accept-encoding': 'br', range: 'bytes=0-9' }],
    ['an already compressed file', '/_next/static/chunks/a.woff2', { 'accept-encoding': 'br' }],
    ['an unknown name', '/_next/static/chunks/b.js', { 'accept-encoding': 'br' }],
    ['a path outside the directory', '/_next/static/../secret.js', { 'accept-encoding': 'br' }],
  ])('leaves %s to Next.js', async (_, path, headers) => {
    expect((await get(path, headers)).body.toString()).toBe("Next's")
  })
})
