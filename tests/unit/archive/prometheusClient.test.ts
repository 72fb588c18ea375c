// @module-tag openssl

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import type { IncomingHttpHeaders } from 'node:http'
import { createServer, type Server } from 'node:https'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { queryClient } from '@/lib/archive/prometheus/client'
import { loadSettings } from '@/lib/config/loadSettings'
import { type Certificates, makeCertificates } from '../../support/network/certificates'

const token = 's3cret-token'
let folder: string
let certificates: Certificates
let server: Server
let url: string
let received: IncomingHttpHeaders
let reply: { status: number; body: string | Buffer }

function settingsOf(variables: Record<string, string>, env: object = { ETCDCTL_ENDPOINTS: '127.0.0.1:2379' }) {
  const named = Object.entries(variables).map(([name, value]) => [`ETCDSCOPE_PROMETHEUS_${name}`, value])
  return loadSettings({ ...env, ...Object.fromEntries(named) }, { cwd: folder }).clusters[0].prometheus
}
const query = (variables = {}) =>
  queryClient(
    settingsOf({ URL: url, TOKEN_FILE: 'token', CA_FILE: certificates.caFile, TENANT: 'team-a', ...variables }),
    new AbortController().signal,
  )('up', 2_000)

beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-prometheus-client-'))
  certificates = await makeCertificates(folder)
  await writeFile(path.join(folder, 'token'), `\ufeffBearer ${token}\r\n`)
  const tls = { cert: readFileSync(certificates.serverCertFile), key: readFileSync(certificates.serverKeyFile) }
  server = createServer(tls, (request, response) => {
    received = request.headers
    response.writeHead(reply.status, { 'content-encoding': 'gzip' }).end(gzipSync(reply.body))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  url = `https://127.0.0.1:${server.address().port}`
})
afterAll(async () => {
  server.close().closeAllConnections()
  await rm(folder, { recursive: true, force: true })
})

describe('the Prometheus client', () => {
  it('sends the token and the tenant to a server that its CA file verifies', async () => {
    const result = [
      {
        metric: { job: 'etcd' },
        values: [
          [1.5, '1'],
          [1.7, 'NaN'],
        ],
      },
    ]
    reply = { status: 200, body: JSON.stringify({ data: { result } }) }
    expect(await query()).toEqual([{ labels: { job: 'etcd' }, samples: [[1_500, 1]] }])
    expect(received).toMatchObject({ authorization: `Bearer ${token}`, 'x-scope-orgid': 'team-a' })
    await expect(query({ CA_FILE: certificates.otherCaFile })).rejects.toThrow('certificate from an unknown CA')
  })

  it.each([
    [400, JSON.stringify({ error: `bad header Bearer ${token}` }), 'HTTP 400. bad header Bearer [redacted].'],
    [502, `<html>${token}</html>`, 'returned HTTP 502.'],
    [422, JSON.stringify({ error: `${'Too many chunks. '.repeat(25)}Raise -querier.limit.` }), 'Raise -querier.limit.'],
    [401, 'no org id', 'needs a tenant'],
    [302, '', 'Redirects are not followed'],
    [200, '<html>Sign in</html>', 'did not return a query result'],
    [200, JSON.stringify({ data: { result: [] }, warnings: ['no store'] }), 'partial result: no store'],
    [200, JSON.stringify({ data: { result: [] }, isPartial: true }), 'partial result, because a storage node'],
    [200, Buffer.alloc(33 * 2 ** 20), 'more than 32 MiB'],
  ])('explains bad response %# without quoting the token', async (status, body, expected) => {
    reply = { status, body }
    const { message } = await query().catch((error) => error)
    expect(message).toContain(expected)
    expect(message).not.toContain(token)
  })
})

describe('the Prometheus settings', () => {
  it.each([
    [' prometheus:9090 ', 'http://prometheus:9090'],
    ['"http://prometheus:9090/graph?g0.expr=up"', 'http://prometheus:9090'],
    ['https://mimir.example/prometheus/api/v1/query/', 'https://mimir.example/prometheus'],
  ])('accept the URL %s', (written, expected) => {
    expect(settingsOf({ URL: written })).toMatchObject({ url: expected, backfillMs: 7 * 86_400_000 })
  })

  it.each([
    [{ URL: `http://user:${token}@prometheus` }, 'URL must not contain credentials'],
    [{ URL: `http://user:${token}?@prometheus` }, 'URL must'],
    [{ URL: 'ftp://prometheus' }, 'URL must be an http:// or https:// URL'],
    [{ TOKEN: token }, 'TOKEN is set without ETCDSCOPE_PROMETHEUS_URL'],
    [{ URL: 'prometheus', TOKEN: `${token}\nmore` }, 'TOKEN must contain one token'],
    [{ URL: 'prometheus', TOKEN_FILE: token }, 'TOKEN_FILE points to a file that cannot be read'],
    [{ URL: 'prometheus', TOKEN_FILE: `eyJh.eyJz.${token}` }, 'TOKEN_FILE points to a file that cannot be read'],
    [{ URL: 'prometheus', TOKEN: token, PASSWORD: token }, 'PASSWORD cannot be set with'],
    [{ URL: 'prometheus', PASSWORD: token }, 'USER and a password must be set together'],
    [{ URL: 'prometheus', MATCH: 'job=~"etcd.*"' }, 'MATCH must list exact label values'],
    [{ URL: 'prometheus', BACKFILL: '2y' }, 'BACKFILL must be a duration of at most 400d'],
  ])('reject invalid setting %# without quoting a secret', (variables, expected) => {
    expect(() => settingsOf(variables)).toThrow(expected)
    expect(() => settingsOf(variables)).not.toThrow(token)
  })

  it('are read from the configuration file, to which the variables do not apply', async () => {
    const prometheus = '{url: "prometheus:9090", tenant: 42, tenantHeader: THANOS-TENANT, backfill: 0}'
    await writeFile(
      path.join(folder, 'c.yaml'),
      `clusters: [{name: a, endpoints: "etcd:2379", prometheus: ${prometheus}}]`,
    )
    const env = { ETCDSCOPE_CONFIG: 'c.yaml' }
    expect(settingsOf({}, env)).toMatchObject({ headers: { 'THANOS-TENANT': '42' }, backfillMs: 0 })
    expect(() => settingsOf({ URL: 'other' }, env)).toThrow('does not apply to clusters in ETCDSCOPE_CONFIG')
  })
})
