import { connect } from 'node:net'
import { afterEach, describe, expect, it } from 'vitest'
import { problem } from '@/lib/contract'
import { createForwardedHeaders } from '@/lib/http/forwardedHeaders'
import { createGuardedServer, type RequestHandler } from '@/lib/http/guardedServer'
import { loopbackHostPolicy } from '@/lib/http/hostPolicy'
import { type Limits, limits } from '@/lib/http/limits'

let stop = () => {}
afterEach(() => stop())

const hello: RequestHandler = async (_request, response) => void response.end('hello')

async function startServer(changed: Partial<Limits> = {}, handle = hello): Promise<number> {
  const guards = {
    names: loopbackHostPolicy,
    readForwarded: createForwardedHeaders({ trustedProxies: [] }),
    dev: false,
  }
  const server = createGuardedServer({ ...guards, limits: { ...limits, ...changed } }, handle)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  stop = () => {
    server.close()
    server.closeAllConnections()
  }
  const address = server.address()
  return typeof address === 'object' && address !== null ? address.port : 0
}

/** Sends raw texts, each after the response to the previous one. Returns the last response before the socket closes. */
function raw(port: number, ...texts: string[]): Promise<{ status: number; headers: string; body: string }> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1', () => socket.write(texts.shift() ?? ''))
    let response = ''
    socket.on('data', (chunk) => {
      response += chunk
      const next = texts.shift()
      if (next !== undefined) socket.write(next)
    })
    socket.on('error', reject)
    socket.on('close', () => {
      const [headers = '', body = ''] = response.slice(response.lastIndexOf('HTTP/1.1')).split('\r\n\r\n')
      resolve({ status: Number(headers.split(' ')[1]), headers, body })
    })
  })
}

const get = (url: string, more = '') => `GET ${url} HTTP/1.1\r\nHost: localhost\r\n${more}Connection: close\r\n\r\n`

describe('the guarded server', () => {
  it('serves the next request after a handler has read only part of a body', async () => {
    const port = await startServer({}, async (request, response) => {
      await request[Symbol.asyncIterator]().next()
      response.end(request.method)
    })
    const post = `POST /api/x HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000\r\n\r\n${'x'.repeat(1e6)}`
    expect(await raw(port, post, get('/'))).toMatchObject({ status: 200, body: 'GET' })
  })

  it.each<[string, string, Partial<Limits>, number]>([
    ['a URL that is too long', get(`/${'a'.repeat(300)}`), { urlBytes: 200 }, 414],
    ['headers that are too large', get('/', `Cookie: ${'a'.repeat(2_000)}\r\n`), { headerBytes: 1_000 }, 431],
    ['incomplete headers', 'GET / HTTP/1.1\r\nHost: localhost\r\nX: ', { headersTimeoutMs: 50 }, 408],
    ['input that is not HTTP', 'hello\r\n\r\n', {}, 400],
    ['a path that is not UTF-8', get('/%ff'), {}, 400],
    ['a POST to a page', get('/').replace('GET', 'POST'), {}, 405],
    ['a foreign Host header', get('/').replace('localhost', 'evil.example'), {}, 421],
    ['too many connections', get('/'), { connections: 0 }, 503],
    ['too many requests', get('/'), { requestsPerAddress: 0 }, 429],
  ])('responds with a problem document to %s', async (_what, text, changed, status) => {
    const response = await raw(await startServer(changed), text)
    expect(response.status).toBe(status)
    expect(problem.parse(JSON.parse(response.body))).toMatchObject({ status })
    expect(response.headers).toMatch(/^content-type: application\/problem\+json$/im)
    if (status === 429 || status === 503) expect(response.headers).toMatch(/^retry-after: [1-9]\d*$/im)
  })

  it('rejects invalid input on a connection that has already served a request', async () => {
    const response = await raw(await startServer(), get('/').replace('close', 'keep-alive'), 'hello\r\n\r\n')
    expect(response.status).toBe(400)
  })

  it('rate-limits an address, except for static files', async () => {
    const port = await startServer({ requestsPerAddress: 2 })
    const statuses = []
    for (let i = 0; i < 3; i++) statuses.push((await raw(port, get('/'))).status)
    expect(statuses).toEqual([200, 200, 429])
    expect((await raw(port, get('/_next/static/a.js'))).status).toBe(200)
  })
})

describe('every response', () => {
  it('has its own nonce, which is also passed to the handler', async () => {
    const given: unknown[] = []
    const port = await startServer({}, async (request, response) => {
      given.push(request.headers['content-security-policy'])
      response.end()
    })
    const sent = get('/', "Content-Security-Policy: script-src 'nonce-stranger'\r\n")
    const policies = []
    for (let i = 0; i < 2; i++) {
      const { headers } = await raw(port, sent)
      expect(headers).toMatch(/^x-frame-options: DENY$/im)
      policies.push(/^content-security-policy: (.*)$/im.exec(headers)?.[1])
    }
    expect(given).toEqual(policies)
    expect(policies[0]).toMatch(/script-src 'self' 'nonce-[\w+/]{22}==' 'strict-dynamic';/)
    expect(policies[0]).not.toBe(policies[1])
  })
})

describe('the write timeout', () => {
  it('disconnects a client that stops reading, but not one that waits for a slow response', async () => {
    const piece = Buffer.alloc(1024 * 1024)
    let cut = () => {}
    const isCut = new Promise<void>((resolve) => {
      cut = resolve
    })
    const port = await startServer({ writeTimeoutMs: 80 }, async (request, response) => {
      if (request.url === '/slow') return void setTimeout(() => response.end('done'), 250)
      response.once('close', cut)
      for (let i = 0; i < 64; i++) response.write(piece)
    })
    expect((await raw(port, get('/slow'))).body).toBe('done')
    const socket = connect(port, '127.0.0.1', () => socket.write(get('/large')))
    socket.on('error', () => {})
    socket.pause()
    await isCut
    socket.destroy()
  })
})
