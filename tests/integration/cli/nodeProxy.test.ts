// @module-tag slow

import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { runCli } from '../../support/product/runCli'

/** Node.js can send every request of a process through HTTP_PROXY. It makes no exception for loopback. */

const projectDir = path.resolve(import.meta.dirname, '../../..')

/** Notes the `Authorization` header of each request. */
async function recorder(respond = (_: IncomingMessage, response: ServerResponse): unknown => response.end('{}')) {
  const seen: string[] = []
  const server = createServer((request, response) => {
    seen.push(request.headers.authorization ?? 'none')
    respond(request, response)
  })
  server.on('connect', (_, socket) => {
    seen.push('tunnel')
    socket.destroy()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  return { seen, port: (server.address() as AddressInfo).port }
}

describe.each([
  ['NODE_USE_ENV_PROXY=1', { NODE_USE_ENV_PROXY: '1' }],
  ['--use-env-proxy', { NODE_OPTIONS: '--use-env-proxy' }],
])('with %s', (_, switchedOn) => {
  /** Runs Node.js, and returns what the server and the proxy have received. */
  async function receivedFrom(argsOf: (url: string) => string[]) {
    const server = await recorder()
    const proxy = await recorder()
    const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-proxy-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const env = {
      ...switchedOn,
      NODE_ENV: 'production',
      DATABASE_URL: `file:${folder}/etcdscope.db`,
      ETCDSCOPE_TOKEN: 'a-token',
      HTTP_PROXY: `http://127.0.0.1:${proxy.port}`,
      // Node.js does not know address ranges in this notation.
      NO_PROXY: '127.0.0.0/8',
      PORT: String(server.port),
    } as const
    const args = argsOf(`http://127.0.0.1:${server.port}`)
    await once(execFile(process.execPath, args, { env, cwd: projectDir }), 'close')
    return { server: [...new Set(server.seen)], proxy: proxy.seen }
  }

  it("another program's fetch goes to the proxy", async () => {
    const { server, proxy } = await receivedFrom((url) => ['--eval', `fetch('${url}')`])
    expect([server, proxy.length > 0]).toEqual([[], true])
  })

  it("the CLI's token goes only to the server", async () => {
    const received = await receivedFrom((url) => ['dist/etcdscope.js', 'status', '--server', url])
    expect(received).toEqual({ server: ['Bearer a-token'], proxy: [] })
  })

  it("Prometheus' credentials do not pass a proxy that NO_PROXY excludes", async () => {
    const received = await receivedFrom((url) => [
      '--import=@oxc-node/core/register',
      '--eval',
      `const { queryClient } = await import('./lib/archive/prometheus/client.ts')
      await queryClient({ url: '${url}', authorization: 'Bearer another', tls: {} }, new AbortController().signal)('up', 0)`,
    ])
    expect(received).toEqual({ server: ['Bearer another'], proxy: [] })
  })

  it("the image's health check asks the server", async () => {
    const check = /^HEALTHCHECK .* CMD (.*)/m.exec(readFileSync(path.join(projectDir, 'deploy/Dockerfile'), 'utf8'))
    expect(await receivedFrom(() => JSON.parse(check?.[1] ?? '').slice(1))).toEqual({ server: ['none'], proxy: [] })
  })
})

it('names the target of a redirect, and sends it nothing', async () => {
  const target = await recorder()
  const location = `http://127.0.0.1:${target.port}/login?state=private`
  const server = await recorder((_, response) => response.writeHead(302, { location }).end())
  const env = { ETCDSCOPE_TOKEN: 'a-token' }
  const { err } = await runCli(['status', '--server', `http://127.0.0.1:${server.port}`], { env })
  expect(err).toContain(`redirects to http://127.0.0.1:${target.port}/login.`)
  expect(target.seen).toEqual([])
})
