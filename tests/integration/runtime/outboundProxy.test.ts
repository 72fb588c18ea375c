// @module-tag tinyproxy

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { compilePolicy } from '@/lib/alerts/notify/network/addressRules'
import { systemResolve } from '@/lib/alerts/notify/network/checkedTarget'
import { type Network, postJson } from '@/lib/alerts/notify/network/postJson'
import { createApiClient } from '@/lib/apiserver/apiClient'
import { apiLimits } from '@/lib/apiserver/limits'
import type { KubernetesSettings } from '@/lib/config/settings'
import { systemClock } from '@/lib/core/clock'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { createApiRecording } from '../../support/apiserver/apiRecording'
import { startApiserver } from '../../support/apiserver/fakeApiserver'
import { paths, pod, smallCluster } from '../../support/apiserver/smallCluster'
import { startControlPlane } from '../../support/kubernetes/controlPlane'
import { isLongRun } from '../../support/longRun'
import { type Certificates, makeCertificates } from '../../support/network/certificates'
import { freePorts } from '../../support/network/freePorts'
import { startTinyproxy, type Tinyproxy } from '../../support/network/tinyproxy'
import { until } from '../../support/until'

const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-proxy-'))
let proxy: Tinyproxy
let certificates: Certificates
let tls: { cert: Buffer; key: Buffer }

beforeAll(async () => {
  certificates = await makeCertificates(folder)
  tls = { cert: readFileSync(certificates.serverCertFile), key: readFileSync(certificates.serverKeyFile) }
  proxy = await startTinyproxy(folder)
})
afterEach(() => vi.unstubAllEnvs())
afterAll(async () => {
  await proxy?.stop()
  rmSync(folder, { recursive: true, force: true })
})

const requestsFor = (url: string) => proxy.requests().filter((line) => line.includes(new URL(url).host))
const tunnelTo = (url: string) => `CONNECT ${new URL(url).host}`

describe('a notification', () => {
  const post = (url: string, network: Partial<Network> = {}) =>
    postJson(
      { url, headers: {}, body: '{"text":"größer"}' },
      {
        check: compilePolicy({ allowPrivate: false, allow: ['127.0.0.1', 'localhost'] }),
        resolve: systemResolve,
        ca: certificates.ca.toString(),
        timeoutMs: 60_000,
        nowMs: Date.now,
        ...network,
      },
    )

  it.each(['HTTP_PROXY', 'http_proxy', 'HTTPS_PROXY', 'https_proxy'])('goes through %s', async (variable) => {
    const isTls = /^https/i.test(variable)
    const { url, requests } = await startHttpReceiver(isTls ? tls : undefined)
    vi.stubEnv(variable, proxy.url)
    expect(await post(`${url}/hook`)).toMatchObject({ ok: true })
    await expect.poll(() => requestsFor(url)).toEqual([isTls ? tunnelTo(url) : `POST ${url}/hook`])
    expect(requests).toMatchObject([{ path: '/hook', body: '{"text":"größer"}' }])
    expect(requests[0]?.headers).not.toHaveProperty('proxy-authorization')
  })

  it.each(['NO_PROXY', 'no_proxy'])('goes directly to a target in %s', async (variable) => {
    const { url } = await startHttpReceiver()
    vi.stubEnv('HTTP_PROXY', proxy.url)
    vi.stubEnv(variable, 'example.com, 127.0.0.0/8')
    expect(await post(url)).toMatchObject({ ok: true })
    expect(requestsFor(url)).toEqual([])
  })

  it('is blocked before it reaches the proxy if the target is private', async () => {
    const { url, requests } = await startHttpReceiver()
    vi.stubEnv('HTTP_PROXY', proxy.url)
    for (const target of [url, url.replace('127.0.0.1', 'localhost')]) {
      const { detail } = await post(target, { check: compilePolicy({ allowPrivate: false, allow: [] }) })
      expect(detail).toContain('a private, local or reserved address')
      expect([requests, requestsFor(target)]).toEqual([[], []])
    }
  })

  it('verifies the certificate against the target, not against the proxy', async () => {
    const { url } = await startHttpReceiver(tls)
    vi.stubEnv('HTTPS_PROXY', proxy.url.replace('127.0.0.1', 'localhost'))
    expect(await post(url)).toMatchObject({ ok: true })
    expect((await post(url, { ca: null })).detail).toContain('signed by an unknown CA')
    vi.stubEnv('HTTPS_PROXY', proxy.url)
    expect((await post(url.replace('127.0.0.1', 'localhost'))).detail).toContain('does not match the hostname')
  })

  it.each(['http', 'https'])('names a failing proxy for %s, but not its credentials', async (scheme) => {
    const { url, requests } = await startHttpReceiver(scheme === 'https' ? tls : undefined)
    const [closed] = await freePorts(1)
    for (const [proxyUrl, reason] of [
      [proxy.origin, `the proxy ${proxy.origin} returned HTTP 407; check the credentials`],
      [proxy.url.replace(proxy.password, 'sesame'), new RegExp(`the proxy ${proxy.origin}\\)? returned HTTP 40[17]`)],
      [`http://scope:sesame@127.0.0.1:${closed}`, `the proxy http://127.0.0.1:${closed} failed (ECONNREFUSED)`],
    ] as const) {
      vi.stubEnv(`${scheme}_proxy`, proxyUrl)
      const outcome = await post(url)
      expect(outcome).toMatchObject({ ok: false, refused: false })
      expect(outcome.detail).toMatch(reason)
      expect(outcome.detail).not.toContain('sesame')
    }
    expect(requests).toEqual([])
  })

  it('times out if the proxy does not respond, and closes the connection', async () => {
    let closed = 0
    const silent = createServer((socket) => socket.resume().on('close', () => closed++))
    const [port = 0, target] = await freePorts(2)
    await new Promise<void>((resolve) => silent.listen(port, '127.0.0.1', resolve))
    onTestFinished(() => void silent.close())
    vi.stubEnv('HTTPS_PROXY', `127.0.0.1:${port}`)
    expect((await post(`https://127.0.0.1:${target}`, { timeoutMs: 500 })).detail).toContain('did not respond within')
    await until('the connection to be closed', () => closed === 1)
  })
})

describe('the API server', () => {
  const get = (settings: KubernetesSettings, route: string) =>
    createApiClient({ settings, clock: systemClock, limits: apiLimits }).json(route, {}, AbortSignal.timeout(60_000))

  async function startServer(rejectUnauthorized: boolean) {
    const server = await startApiserver(smallCluster(), { tls: { ...tls, ca: certificates.ca, rejectUnauthorized } })
    onTestFinished(() => server.stop())
    return server
  }

  it.each([
    ['HTTPS_PROXY', () => ({}), () => proxy.url],
    ['HTTPS_PROXY with tls-server-name', () => ({ 'tls-server-name': 'etcd.test' }), () => proxy.url],
    ['proxy-url, which takes precedence', () => ({ 'proxy-url': proxy.url }), () => proxy.origin],
  ])('is recorded with a client certificate through %s', async (_name, cluster, variable) => {
    const server = await startServer(true)
    vi.stubEnv('HTTPS_PROXY', variable())
    const recording = await createApiRecording(server.url, {
      user: { 'client-certificate': certificates.clientCertFile, 'client-key': certificates.clientKeyFile },
      cluster: { 'certificate-authority': certificates.caFile, ...cluster() },
    })
    onTestFinished(() => recording.dispose())
    recording.start()
    await until('every watch to be open', () => server.openWatches.length === server.model.kinds.size)
    server.model.write(paths.pods, 'ADDED', pod('new'))
    server.publishThrough(server.model.head)
    await recording.recorded(server.model.head)
    await expect.poll(() => requestsFor(server.url).length).toBeGreaterThanOrEqual(server.model.kinds.size)
  })

  it('is reached directly with in-cluster credentials', async () => {
    const server = await startServer(false)
    const account = path.join(folder, 'var/run/secrets/kubernetes.io/serviceaccount')
    mkdirSync(account, { recursive: true })
    writeFileSync(path.join(account, 'ca.crt'), certificates.ca)
    writeFileSync(path.join(account, 'token'), 'token')
    vi.stubEnv('KUBERNETES_SERVICE_HOST', '127.0.0.1')
    vi.stubEnv('KUBERNETES_SERVICE_PORT', new URL(server.url).port)
    vi.stubEnv('HTTPS_PROXY', proxy.url)
    expect(await get({ kubeconfig: null, context: null, accountRoot: folder }, '/version')).toHaveProperty('gitVersion')
    expect(requestsFor(server.url)).toEqual([])
  })

  if (isLongRun) {
    it('is reached through the proxy on a real control plane', { tags: ['kubernetes', 'etcd'] }, async () => {
      const plane = await startControlPlane()
      onTestFinished(() => plane.stop())
      const settings = { kubeconfig: plane.kubeconfig, context: null }
      vi.stubEnv('HTTPS_PROXY', proxy.url)
      expect(await get(settings, '/api/v1/namespaces/kube-system')).toMatchObject({ kind: 'Namespace' })
      await expect.poll(() => requestsFor(plane.address)).toEqual([tunnelTo(plane.address)])
      vi.stubEnv('HTTPS_PROXY', proxy.origin)
      await expect(get(settings, '/version')).rejects.toThrow(`the proxy ${proxy.origin} returned HTTP 407`)
    })
  }
})
