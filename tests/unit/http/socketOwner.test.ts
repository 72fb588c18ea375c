// @module-tag slow
// @module-tag accounts

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { createSocketOwners } from '@/lib/http/socketOwner'
import { until } from '../../support/until'

/** The kernel's own tables are read, about real sockets of real accounts. */

const table = (path: string) => readFileSync(path, 'latin1')

/** The server does not read, so it notices no closed connection by itself. */
async function listening(host: string) {
  const accepted: Socket[] = []
  const server = createServer({ pauseOnConnect: true }, (socket) => accepted.push(socket.on('error', () => {})))
  await once(server.listen(0, host), 'listening')
  onTestFinished(() => {
    for (const socket of accepted) socket.destroy()
    server.close()
  })
  const { port } = server.address()
  async function connectAs(uid: number, to = host, name = 'node') {
    const script = `process.title = '${name}'; const socket = net.connect(${port}, '${to}'); process.on('SIGINT', () => socket.resetAndDestroy())`
    const child = spawn(process.execPath, ['--eval', script], { uid, gid: uid, cwd: '/', env: {} })
    onTestFinished(() => void child.kill())
    const [socket] = await once(server, 'connection')
    expect(socket.remotePort).toBeGreaterThan(0)
    return { socket, end: (signal: NodeJS.Signals) => child.kill(signal) && once(child, 'exit') }
  }
  return { port, accepted, connectAs }
}

it.each([
  ['127.0.0.1', '127.0.0.1'],
  ['127.0.0.2', '127.0.0.2'],
  ['127.0.0.1', '::ffff:127.0.0.1'],
  ['::ffff:127.0.0.1', '127.0.0.1'],
  ['::1', '::1'],
])('finds the account of a client if the server is on %s and the client connects to %s', async (host, to) => {
  const { connectAs } = await listening(host)
  const ownerOf = createSocketOwners()
  for (const uid of [0, 4_242]) expect(await ownerOf((await connectAs(uid, to)).socket)).toBe(uid)
})

it("tells a proxy of the server's account from that account's other programs, and from another account's proxy", async () => {
  const { connectAs } = await listening('127.0.0.1')
  const ownerOf = createSocketOwners()
  const owners = []
  for (const [uid, name] of [
    [0, 'socat'],
    [0, 'curl'],
    [4_242, 'socat'],
  ])
    owners.push(await ownerOf((await connectAs(uid, '127.0.0.1', name)).socket))
  expect(owners).toEqual(['proxy', 0, 4_242])
})

it('does not take a closed socket for one of root', async () => {
  const { socket, end } = await (await listening('127.0.0.1')).connectAs(4_242)
  await end('SIGKILL')
  const port = socket.remotePort.toString(16).toUpperCase().padStart(4, '0')
  const row = new RegExp(`: 0100007F:${port} \\S+ 05 \\S+ \\S+ \\S+ +0 `)
  await until('the row with UID 0', () => row.test(table('/proc/net/tcp')))
  expect(await createSocketOwners()(socket)).toBeNull()
})

it('does not give a reset connection the account that has its port now', async () => {
  const { port, accepted, connectAs } = await listening('127.0.0.1')
  const { socket, end } = await connectAs(4_242)
  await end('SIGINT')
  const client = connect({ host: '127.0.0.1', port, localPort: socket.remotePort }).on('error', () => {})
  onTestFinished(() => void client.destroy())
  await until('the second connection', () => accepted.length === 2)
  expect(await Promise.all(accepted.map(createSocketOwners()))).toEqual([null, 0])
})

it('reads the table once for connections that arrive together, and never again for them', async () => {
  const { port, accepted } = await listening('127.0.0.1')
  const clients = Array.from({ length: 300 }, () => connect(port, '127.0.0.1').on('error', () => {}))
  onTestFinished(() => {
    for (const client of clients) client.destroy()
  })
  await until('the connections', () => accepted.length === clients.length)
  // The sockets of other tests could make a read skip a row, so this uses a copy that has them all.
  const copy = await until('a complete table', () => {
    const text = table('/proc/net/tcp')
    return clients.every(({ localPort }) => text.includes(`: 0100007F:${localPort.toString(16).toUpperCase()}`)) && text
  })
  let reads = 0
  const ownerOf = createSocketOwners(async () => ++reads && copy)
  const owners = async () => new Set(await Promise.all(accepted.map(ownerOf)))
  expect(await owners()).toEqual(new Set([0]))
  const firstReads = reads
  // The table is read a second time while another test runs a proxy.
  expect(firstReads).toBeLessThanOrEqual(2)
  expect([await owners(), reads]).toEqual([new Set([0]), firstReads])
})

it('searches again if a read has skipped the row, and knows no owner without a table', async () => {
  const { socket } = await (await listening('127.0.0.1')).connectAs(4_242)
  const skipped = ['']
  expect(await createSocketOwners(async (path) => skipped.pop() ?? table(path))(socket)).toBe(4_242)
  expect(await createSocketOwners(() => Promise.reject(new Error('ENOENT')))(socket)).toBeNull()
})
