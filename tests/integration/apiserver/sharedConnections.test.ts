// @module-tag gate

import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { constants, createSecureServer, type Http2ServerResponse, type ServerHttp2Session } from 'node:http2'
import { createServer } from 'node:https'
import { connect, createServer as createTcpServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { SharedConnections } from '@/lib/apiserver/sharedConnections'
import { makeCertificates } from '../../support/network/certificates'

const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-http2-'))
afterAll(() => rm(folder, { recursive: true, force: true }))
const { ca, otherCa, serverCertFile, serverKeyFile } = await makeCertificates(folder)
const tls = { cert: await readFile(serverCertFile), key: await readFile(serverKeyFile) }

/** Starts a server that keeps `/watch` open after its first line, never answers `/hang` and fails `/fail`. */
async function start({ hasHttp2 = true, maxConcurrentStreams = 100 } = {}) {
  const [sockets, sessions, watches] = [[] as Socket[], [] as ServerHttp2Session[], [] as Http2ServerResponse[]]
  const server = hasHttp2 ? createSecureServer({ ...tls, settings: { maxConcurrentStreams } }) : createServer(tls)
  server.on('connection', (socket) => sockets.push(socket)).on('session', (session) => sessions.push(session))
  server.on('request', ({ url }, response) => {
    if (url === '/watch') watches.push(response)
    if (url === '/watch') response.write('first\n')
    else if (url !== '/hang') response.writeHead(url === '/fail' ? 503 : 200).end('done')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  const connections = new SharedConnections({ ca })
  return { server, sockets, sessions, watches, get: getter(connections, server.address().port) }
}

const getter =
  (connections: SharedConnections, port: number, host = '127.0.0.1') =>
  (route: string, signal = new AbortController().signal) =>
    connections.get(new URL(`https://${host}:${port}${route}`), {}, signal)

/** Starts a TCP balancer in front of the server, and a client whose time passes only in `pass`. */
async function startBehindBalancer() {
  const started = await start()
  const balancer = { acceptsNew: true, backends: [] as Socket[] }
  const listener = createTcpServer((client) => {
    if (!balancer.acceptsNew) return client.destroy()
    const backend = connect(started.server.address().port, '127.0.0.1')
    balancer.backends.push(backend)
    pipeline(client, backend, client, () => undefined)
  })
  await once(listener.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    listener.close()
    for (const backend of balancer.backends) backend.destroy()
  })
  let nowMs = 0
  const sleepers: (() => void)[] = []
  // The backoff after a refused request does not wait.
  const sleep = (ms: number) => new Promise<void>((resolve) => (ms < 1_000 ? resolve() : sleepers.push(resolve)))
  const clock = { nowMs: () => nowMs, sleep }
  /** Fires the pending timers once, however much time has passed, as after a pause of the process. */
  async function pass(ms: number, times = 1) {
    for (let count = 0; count < times; count++) {
      nowMs += ms
      for (const wake of sleepers.splice(0)) wake()
      await new Promise(setImmediate)
    }
  }
  const connections = new SharedConnections({ ca }, null, clock)
  const { port } = listener.address()
  return { ...started, balancer, connections, port, pass, get: getter(connections, port) }
}

it('opens another connection only for the watches above the limit of the server', async () => {
  const { sockets, watches, get } = await start({ maxConcurrentStreams: 10 })
  const responses = await Promise.all(Array.from({ length: 25 }, () => get('/watch')))
  expect(sockets).toHaveLength(3)
  for (const watch of watches) watch.end('last\n')
  expect(await Promise.all(responses.map(text))).toEqual(Array(25).fill('first\nlast\n'))
  expect(responses.every(({ complete }) => complete)).toBe(true)
})

type Started = Awaited<ReturnType<typeof start>>

it.each<[string, (started: Started) => void]>([
  ['its connection is closed', ({ sockets }) => sockets[0].destroy()],
  ['its connection is reset', ({ sockets }) => sockets[0].resetAndDestroy()],
  ['the server says goodbye and exits', ({ sessions }) => sessions[0].destroy()],
  ['the server fails it', ({ watches }) => watches[0].stream.destroy(new Error('failed'))],
  ['a proxy resets it with NO_ERROR', ({ watches }) => watches[0].stream.destroy()],
])('does not report a normal end of a watch if %s', async (_name, interrupt) => {
  const started = await start()
  const response = await started.get('/watch')
  interrupt(started)
  await expect(text(response)).rejects.toMatchObject({ code: expect.stringMatching(/^(ECONNRESET|ERR_HTTP2_)/) })
  expect(response.complete).toBe(false)
  expect(await text(await started.get('/'))).toBe('done')
})

it.each<[string, (started: Started) => Promise<unknown>]>([
  ['an error of the server', async ({ get }) => text(await get('/fail'))],
  ['a request without a response', ({ get }) => expect(get('/hang', AbortSignal.timeout(50))).rejects.toThrow()],
  ['a request to reconnect', async ({ sessions }) => sessions[0].goaway(constants.NGHTTP2_NO_ERROR)],
])('keeps its watches after %s, and sends further requests over a new connection', async (_name, fail) => {
  const started = await start()
  const response = await started.get('/watch')
  await fail(started)
  expect(await text(await started.get('/'))).toBe('done')
  expect(started.sockets).toHaveLength(2)
  started.watches[0].end('last\n')
  expect(await text(response)).toBe('first\nlast\n')
})

it('delivers other responses while the reader of one is paused', async () => {
  const { watches, get } = await start()
  const paused = await get('/watch')
  const size = 12 * 1024 * 1024
  watches[0].end(Buffer.alloc(size, 'x'))
  for (let count = 0; count < 20; count++) expect(await text(await get('/'))).toBe('done')
  expect((await text(paused)).length).toBe('first\n'.length + size)
})

it('ends a watch on the server when its reader stops', async () => {
  const { watches, get } = await start()
  const response = await get('/watch')
  const closed = once(watches[0], 'close')
  response.destroy()
  await closed
  expect(watches[0].stream.rstCode).toBe(constants.NGHTTP2_CANCEL)
})

it('asks a server without HTTP/2 only once', async () => {
  const { sockets, get } = await start({ hasHttp2: false })
  expect([await get('/'), await get('/')]).toEqual([null, null])
  expect(sockets).toHaveLength(1)
})

it('accepts a response that has only headers', async () => {
  const { server, get } = await start()
  server.removeAllListeners('request').on('stream', (stream) => stream.respond({}, { endStream: true }))
  const response = await get('/')
  expect([await text(response), response.complete]).toEqual(['', true])
})

it.each([
  ['the host name', 'etcd.test', {}, 'etcd.test'],
  ['the configured name', '127.0.0.1', { servername: 'etcd.test' }, 'etcd.test'],
  ['no IP address', '127.0.0.1', {}, false],
])('sends %s as the server name', async (_name, host, options, expected) => {
  const { server } = await start()
  const secured = once(server, 'secureConnection')
  const lookup = (_host, _options, done) => done(null, [{ address: '127.0.0.1', family: 4 }])
  const get = getter(new SharedConnections({ ca, lookup, ...options }), server.address().port, host)
  expect(await text(await get('/'))).toBe('done')
  expect((await secured)[0].servername).toBe(expected)
})

describe.each<[string, (server: Started['server'], refuses: () => boolean) => void]>([
  [
    'GOAWAY on a new connection',
    (server, refuses) => server.on('session', (session) => refuses() && session.goaway(constants.NGHTTP2_NO_ERROR)),
  ],
  [
    'GOAWAY with an error',
    (server, refuses) =>
      server.on('session', (session) => refuses() && session.goaway(constants.NGHTTP2_ENHANCE_YOUR_CALM)),
  ],
  [
    'REFUSED_STREAM',
    (server, refuses) =>
      server.removeAllListeners('request').on('stream', (stream) => {
        stream.on('error', () => undefined)
        if (refuses()) return stream.close(constants.NGHTTP2_REFUSED_STREAM)
        stream.respond()
        stream.end('done')
      }),
  ],
])('a request that is refused with %s', (_name, refuseWith) => {
  it('is repeated', async () => {
    const { server, get } = await start()
    let attempts = 0
    refuseWith(server, () => ++attempts <= 2)
    expect(await text(await get('/'))).toBe('done')
  })

  it('fails after five repetitions', async () => {
    const { server, sockets } = await start()
    refuseWith(server, () => true)
    const clock = { nowMs: () => 0, sleep: (ms: number) => new Promise<void>((done) => ms < 1_000 && done()) }
    const get = getter(new SharedConnections({ ca }, null, clock), server.address().port)
    await expect(get('/')).rejects.toMatchObject({ code: 'ERR_HTTP2_REFUSED_STREAM' })
    expect(sockets).toHaveLength(6)
  })
})

it('does not repeat a request that the server failed on a new connection', async () => {
  const { server, sockets, get } = await start()
  server
    .removeAllListeners('request')
    .on('stream', (stream) => stream.on('error', () => {}).destroy(new Error('failed')))
  await expect(get('/')).rejects.toThrow()
  expect(sockets).toHaveLength(1)
})

it('pings a quiet connection within every 15 seconds, and keeps it while the server answers', async () => {
  const { sessions, watches, get, pass } = await startBehindBalancer()
  const response = await get('/watch')
  for (let count = 0; count < 5; count++) {
    const pinged = once(sessions[0], 'ping')
    await pass(5_000, 3)
    await pinged
    // The answer precedes the response to a later request.
    await text(await get('/'))
  }
  watches[0].end('last\n')
  expect(await text(response)).toBe('first\nlast\n')
})

it('keeps checking a quiet connection after a GOAWAY', async () => {
  const { sessions, watches, get, pass } = await startBehindBalancer()
  const response = await get('/watch')
  const lines = response.setEncoding('utf8')[Symbol.asyncIterator]()
  await lines.next()
  sessions[0].goaway(constants.NGHTTP2_NO_ERROR)
  await text(await get('/'))
  watches[0].write('second\n')
  await lines.next()
  const checked = once(sessions[0], 'remoteSettings')
  await pass(5_000, 3)
  await checked
  watches[0].end('last\n')
  expect((await lines.next()).value).toBe('last\n')
})

it('drops a connection that is silent for 40 seconds', async () => {
  const { balancer, get, pass } = await startBehindBalancer()
  const response = await get('/watch')
  balancer.backends[0].pause()
  await pass(5_000, 8)
  await expect(text(response)).rejects.toMatchObject({ code: 'ECONNRESET' })
  expect(await text(await get('/'))).toBe('done')
})

it('keeps a connection if this process was paused while it waited for an answer', async () => {
  const { balancer, watches, get, pass } = await startBehindBalancer()
  const response = await get('/watch')
  balancer.backends[0].pause()
  await pass(5_000, 3)
  await pass(600_000, 2)
  balancer.backends[0].resume()
  watches[0].end('last\n')
  expect(await text(response)).toBe('first\nlast\n')
})

it('uses a retired connection, also of earlier credentials, only while the balancer accepts no new one', async () => {
  const { balancer, connections, port, sockets, get } = await startBehindBalancer()
  await get('/watch')
  await text(await get('/fail'))
  balancer.acceptsNew = false
  const getLater = getter(new SharedConnections({ ca }, connections), port)
  expect([await text(await get('/')), await text(await getLater('/'))]).toEqual(['done', 'done'])
  expect(sockets).toHaveLength(1)
  balancer.acceptsNew = true
  await text(await getLater('/'))
  expect(sockets).toHaveLength(2)
})

it('reports an untrusted certificate although an earlier connection works', async () => {
  const { connections, port, get } = await startBehindBalancer()
  await get('/watch')
  const getLater = getter(new SharedConnections({ ca: otherCa }, connections), port)
  await expect(getLater('/')).rejects.toMatchObject({ code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' })
})
