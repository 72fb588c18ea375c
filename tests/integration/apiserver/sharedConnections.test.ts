import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { constants, createSecureServer, type Http2ServerResponse, type ServerHttp2Session } from 'node:http2'
import { createServer } from 'node:https'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { SharedConnections } from '@/lib/apiserver/sharedConnections'
import { makeCertificates } from '../../support/network/certificates'

const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-http2-'))
afterAll(() => rm(folder, { recursive: true, force: true }))
const { ca, serverCertFile, serverKeyFile } = await makeCertificates(folder)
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
  const get = (route: string, signal = new AbortController().signal) =>
    connections.get(new URL(`https://127.0.0.1:${server.address().port}${route}`), {}, signal)
  return { server, sockets, sessions, watches, get }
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
])('does not report a normal end of a watch if %s', async (_name, interrupt) => {
  const started = await start()
  const response = await started.get('/watch')
  interrupt(started)
  await expect(text(response)).rejects.toThrow()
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
