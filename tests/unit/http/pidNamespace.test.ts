// @module-tag slow
// @module-tag accounts
// @module-tag pidns

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { expect, it, onTestFinished } from 'vitest'

/** The server runs in its own PID namespace and shares the network, as a container does with its sidecar. */

const uid = 4_245
const account = { uid, gid: uid }

/** Responds with the peer. It begins as root, because the account may be unable to read the checkout. */
const server = `
  const { createRequestPeers } = await import('./lib/http/requestPeer.ts')
  process.setgid(${uid})
  process.setuid(${uid})
  const peerOf = createRequestPeers()
  const server = http.createServer(async (request, response) => response.end(await peerOf(request)))
  server.listen(0, '127.0.0.1', () => console.log(server.address().port))`

/** The first process of the namespace. For each line of its input, it starts Node.js with those arguments and options. */
const init = `
  for await (const line of readline.createInterface(process.stdin)) {
    const [args, options] = JSON.parse(line)
    child_process.spawn(process.execPath, args, { ...options, stdio: ['ignore', 'inherit', 'inherit'] })
  }
  process.exit()`

const evaluated = (script: string) => ['--input-type=module', '--eval', script]
const client = (port: string) =>
  evaluated(`console.log(await (await fetch('http://127.0.0.1:${port}', { headers: { connection: 'close' } })).text())`)

/** Forwards TCP. One that begins as root hides its files, as the session of sshd does. */
const relay = (name: string, port: string, { listensAsRoot = false, acceptsAsRoot = false } = {}) =>
  evaluated(`
    process.title = '${name}'
    const drop = () => { process.setgid(${uid}); process.setuid(${uid}) }
    if (!${listensAsRoot || acceptsAsRoot}) drop()
    const server = net.createServer((socket) => { drop(); stream.pipeline(socket, net.connect(${port}, '127.0.0.1'), socket, () => {}) })
    server.listen(0, '127.0.0.1', () => { if (!${acceptsAsRoot}) drop(); console.log(server.address().port) })`)

async function outside(args: string[], options: object = account): Promise<string> {
  const child = spawn(process.execPath, args, { ...options, cwd: '/', env: {} })
  const closed = once(child, 'close')
  onTestFinished(async () => {
    child.kill()
    await closed
  })
  return String(await once(child.stdout, 'data')).trim()
}

async function container() {
  const namespaces = ['--pid', '--fork', '--mount-proc', '--kill-child']
  const child = spawn('unshare', [...namespaces, process.execPath, ...evaluated(init)], {
    cwd: path.resolve(import.meta.dirname, '../../..'),
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  onTestFinished(async () => {
    child.stdin.end()
    await once(child, 'close')
  })
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  async function inside(args: string[], options: object = { ...account, cwd: '/' }): Promise<string> {
    child.stdin.write(`${JSON.stringify([args, options])}\n`)
    return (await lines.next()).value
  }
  return { inside, port: await inside(['--import=@oxc-node/core/register', ...evaluated(server)], {}) }
}

it('takes only a process of the same container for the owner', async () => {
  const { inside, port } = await container()
  expect(await inside(client(port))).toBe('owner')
  expect(await outside(client(port))).toBe(`uid ${uid}`)
  expect(await outside(client(await outside(relay('nginx', port))), {})).toBe(`uid ${uid}`)
  expect(await outside(client(await inside(relay('nginx', port))), {})).toBe('forwarded')
  expect(await outside(client(await inside(relay('editor', port))), {})).toBe('owner')
})

it("admits the owner's SSH session, but not while another container of that account listens", async () => {
  const { inside, port } = await container()
  const hidden = await inside(relay('unknown', port, { listensAsRoot: true }), {})
  expect(await outside(client(hidden), {})).toBe(`uid ${uid}`)
  const tunnel = await inside(relay('sshd', port, { acceptsAsRoot: true }), {})
  expect(await outside(client(tunnel), {})).toBe('owner')
  const withRootMaster = await outside(relay('nginx', port, { listensAsRoot: true }), {})
  expect(await outside(client(withRootMaster), {})).toBe(`uid ${uid}`)
  const sidecar = await outside(relay('nginx', port))
  expect(await outside(client(sidecar), {})).toBe(`uid ${uid}`)
  expect(await inside(client(port))).toBe('owner')
})
