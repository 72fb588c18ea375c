// @module-tag slow

import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { ClientRequest } from 'node:http'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { Worker } from 'node:worker_threads'
import { expect, it, onTestFinished, vi } from 'vitest'
import { apiLimits, createApiClient } from '@/lib/apiserver'
import { systemClock } from '@/lib/core/clock'
import { sendRequest } from '@/lib/core/outbound/sendRequest'
import { makeCertificates } from '../../support/network/certificates'

/** Their own thread lets a server and its proxy respond while the client is busy. */
const servers = `
const { parentPort, workerData } = require('node:worker_threads')
const server = require('node:https').createServer(workerData, (_, response) => response.end('ok'))
const proxy = require('node:http').createServer().on('connect', (_, socket) => {
  const target = require('node:net').connect(server.address().port, '127.0.0.1')
  socket.on('error', () => {}).write('HTTP/1.1 200 OK\\r\\n\\r\\n')
  socket.pipe(target.on('error', () => {})).pipe(socket)
})
server.listen(0, '127.0.0.1', () =>
  proxy.listen(0, '127.0.0.1', () => parentPort.postMessage([server.address().port, proxy.address().port])))`

/** Pauses this thread after each TLS handshake has begun, as a busy machine does. */
async function busyClient() {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-tunnel-'))
  const { caFile, serverCertFile, serverKeyFile } = await makeCertificates(folder)
  const workerData = { cert: readFileSync(serverCertFile, 'utf8'), key: readFileSync(serverKeyFile, 'utf8') }
  const worker = new Worker(servers, { eval: true, workerData })
  const [[port, proxyPort]] = await once(worker, 'message')
  const pause = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200)
  const { onSocket: assign } = ClientRequest.prototype
  const spy = vi.spyOn(ClientRequest.prototype, 'onSocket').mockImplementation(function (socket, ...rest) {
    if (socket?.encrypted) pause()
    return assign.call(this, socket, ...rest)
  })
  onTestFinished(async () => {
    spy.mockRestore()
    await worker.terminate()
    rmSync(folder, { recursive: true })
  })
  return { folder, caFile, server: `https://127.0.0.1:${port}`, origin: `http://127.0.0.1:${proxyPort}` }
}

it('sends a request through a proxy, although the server answers the handshake at once', async () => {
  const { caFile, server, origin } = await busyClient()
  const proxy = { origin, authorization: null }
  expect(await text(await sendRequest(new URL(server), { proxy, ca: readFileSync(caFile) }))).toBe('ok')
})

it("does the same through a kubeconfig's proxy-url", async () => {
  const { folder, caFile, server, origin } = await busyClient()
  const kubeconfig = path.join(folder, 'config')
  const clusters = [{ name: 'k', cluster: { server, 'certificate-authority': caFile, 'proxy-url': origin } }]
  const [users, contexts] = [
    [{ name: 'u', user: { token: 't' } }],
    [{ name: 'c', context: { cluster: 'k', user: 'u' } }],
  ]
  writeFileSync(kubeconfig, JSON.stringify({ clusters, users, contexts }))
  const client = createApiClient({ settings: { kubeconfig, context: 'c' }, clock: systemClock, limits: apiLimits })
  expect(await client.text('/version', {}, new AbortController().signal, 'text/plain')).toBe('ok')
})
