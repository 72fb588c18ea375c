// @module-tag slow

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { z } from 'zod'
import { type ApiEndpoint, type EndpointName, endpoints, problem } from '@/lib/contract'
import { createHostPolicy } from '@/lib/http/hostPolicy'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { fakeOperator, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import {
  changeRow,
  clusterRow,
  emptyRecord,
  epochRow,
  type FakeRecord,
  fakeReader,
} from '../../support/fakes/fakeReader'
import { callRoute, callUnknownRoute } from './routes'

let record: FakeRecord
let dispose: () => void

function provide(externalUrls: string[] = []) {
  return provideServerContext({
    access: openToAll,
    notify: noChannels,
    operator: fakeOperator(),
    reader: fakeReader(record),
    version: '0.0.0',
    startedAtMs: 0,
    settings: { databaseUrl: 'file:x', clusters: [{ name: 'prod', endpoints: ['http://10.0.0.1:2379'] }] },
    names: createHostPolicy({ host: '127.0.0.1', insecure: false, machineName: 'box', externalUrls }),
  })
}

beforeEach(() => {
  record = emptyRecord()
  record.rows = [
    changeRow('a', 5),
    changeRow('gone', 6),
    changeRow('gone', 7, { op: 'delete', value: null, valueBytes: 0 }),
  ]
  record.clusters = [
    clusterRow({ epochs: [epochRow({ storedRevision: 7n, firstRevision: 5n, firstMs: 5_000, lastMs: 7_000 })] }),
  ]
  dispose = provide()
})
afterEach(() => dispose())

describe('a key with a missing or extra leading slash', () => {
  const jsonOf = async (name: 'value' | 'keys', query: Record<string, string>) => (await callRoute(name, query)).json()

  it('falls back to the recorded variant and names it in the field `meant`', async () => {
    record.rows.push(changeRow('/app/x', 7))
    expect(await jsonOf('value', { key: 'app/x' })).toMatchObject({ key: '/app/x', meant: '/app/x' })
    expect(await jsonOf('keys', { prefix: 'app/' })).toMatchObject({ items: [{ key: '/app/x' }], meant: '/app/' })
    expect(await jsonOf('value', { key: '/a' })).toMatchObject({ key: 'a', meant: 'a' })
    expect(await jsonOf('value', { key: 'a' })).not.toHaveProperty('meant')
  })

  it('does not fall back if the requested key has its own history', async () => {
    record.rows.push(changeRow('/gone', 5))
    expect((await callRoute('value', { key: 'gone' })).status).toBe(404)
  })
})

async function problemOf(response: Response) {
  expect(response.headers.get('content-type')).toBe('application/problem+json')
  expect(response.headers.get('cache-control')).toBe('no-store')
  const body = problem.parse(await response.json())
  expect(body.status).toBe(response.status)
  return body
}

const endpointNames = Object.keys(endpoints) as EndpointName[]
const clusterEndpoints = endpointNames.filter(
  (name) => endpoints[name].path.startsWith('/api/v1/clusters/{cluster}') && methodOf(name) === 'GET',
)

function methodOf(name: EndpointName): string {
  const endpoint: ApiEndpoint<z.ZodObject, z.ZodObject, unknown> = endpoints[name]
  return endpoint.method ?? 'GET'
}

describe('an invalid request', () => {
  it.each<[EndpointName, Record<string, string> | string, string]>([
    ['changes', { from: 'soon' }, 'from'],
    ['workloadSummary', { to: '-99999999999d' }, 'to'],
    ['changes', { from: '2026-02-30T00:00:00Z' }, 'from'],
    ['changes', { limit: '0' }, 'limit'],
    ['changes', { limit: 'ten' }, 'limit'],
    ['changes', { op: 'destroy' }, 'op'],
    ['changes', { order: 'up' }, 'order'],
    ['changes', { fromRevision: '-1' }, 'fromRevision'],
    ['changes', { cursor: 'forged' }, 'cursor'],
    ['changes', { prefix: 'a', key: 'b' }, 'prefix'],
    ['changes', { limt: '5' }, 'limt'],
    ['changes', 'limit=5&limit=6', 'limit'],
    ['keys', { delimiter: '//' }, 'delimiter'],
    ['keys', { delimiter: 'ä' }, 'delimiter'],
    ['keys', { at: 'soon' }, 'at'],
    ['keys', { q: ' ' }, 'q'],
    ['keys', { q: 'a', delimiter: '/' }, 'delimiter'],
    ['apiResources', { at: 'soon' }, 'at'],
    ['objects', { prefix: '/app/' }, 'prefix'],
    ['objects', { prefix: '/registry/pods/', fieldSelector: 'a' }, 'fieldSelector'],
    ['keys', { epoch: '9' }, 'epoch'],
    ['value', {}, 'key'],
    ['value', { key: '' }, 'key'],
    ['value', { keyBase64: '*' }, 'keyBase64'],
    ['value', { key: 'a', keyBase64: 'YQ==' }, 'keyBase64'],
    ['history', { key: 'a', cursor: 'WzFd' }, 'cursor'],
    ['diff', { key: 'a' }, 'from'],
    ['diff', { key: 'a', from: 'x' }, 'from'],
    ['series', {}, 'metric'],
    ['series', { metric: 'nobody_knows' }, 'metric'],
    ['series', { metric: 'up', step: 'fast' }, 'step'],
    ['series', { metric: 'up', step: '0' }, 'step'],
    ['series', { metric: 'up', from: 'now', to: '-1h' }, 'from'],
    ['activity', { top: '26' }, 'top'],
    ['activity', { by: 'colour' }, 'by'],
    ['ledger', { by: 'op' }, 'by'],
    ['leaderChanges', { to: '??' }, 'to'],
    ['memberStates', { x: '1' }, 'x'],
    ['health', { verbose: '1' }, 'verbose'],
    ['stream', { cluster: '../x' }, 'cluster'],
  ])('returns a 400 that names the parameter: %s %j', async (name, query, parameter) => {
    const body = await problemOf(await callRoute(name, query))
    expect(body).toMatchObject({ status: 400, code: 'BAD_REQUEST', parameter })
    expect(body.detail.length).toBeGreaterThan(10)
  })
})

describe('a request for something that does not exist', () => {
  const needed: Partial<Record<EndpointName, Record<string, string>>> = {
    objects: { prefix: '/registry/pods/' },
    series: { metric: 'up' },
    search: { q: 'web' },
    value: { key: 'a' },
    history: { key: 'a' },
    diff: { key: 'a', from: '5' },
    compare: { from: '5' },
    author: { revision: '5' },
    effects: { revision: '5' },
    changeOperation: { id: '5' },
    restorePreview: { revision: '5' },
    previewCorrection: { kind: 'automation', value: 'ci' },
    explain: { key: 'a' },
    gitops: { revision: '5' },
    release: { namespace: 'shop', name: 'till' },
    requests: { kind: 'refused' },
    exportRequests: { kind: 'secret' },
  }
  it.each(clusterEndpoints)('returns 404 from %s for an unknown cluster', async (name) => {
    for (const cluster of ['other', '..%2f', 'a b']) {
      const body = await problemOf(await callRoute(name, needed[name] ?? {}, { cluster }))
      expect(body).toMatchObject({ status: 404, code: 'NOT_FOUND', parameter: 'cluster' })
    }
  })
  it('returns 404 for an unknown cluster before a stream opens', async () => {
    expect(await problemOf(await callRoute('stream', { cluster: 'other' }))).toMatchObject({ status: 404 })
  })
  it.each<[EndpointName, Record<string, string>]>([
    ['value', { key: 'never' }],
    ['value', { key: 'gone' }],
    ['history', { key: 'never' }],
    ['diff', { key: 'never', from: '5' }],
  ])('returns 404 for a missing key: %s %j', async (name, query) => {
    expect(await problemOf(await callRoute(name, query))).toMatchObject({
      status: 404,
      code: 'NOT_FOUND',
      parameter: 'key',
    })
  })
  it('names the revision at which a key was deleted', async () => {
    expect((await problemOf(await callRoute('value', { key: 'gone' }))).detail).toContain('deleted at revision 7')
  })
  it.each(['/api', '/api/v2/x', '/api/v1/clusters/prod/nothing'])('returns 404 for the path %s', async (path) => {
    expect(await problemOf(await callUnknownRoute(path))).toMatchObject({ status: 404, code: 'NOT_FOUND' })
  })
})

describe('a point outside the recorded history', () => {
  it.each<[EndpointName, Record<string, string>]>([
    ['keys', { at: '4' }],
    ['keys', { at: '8' }],
    ['value', { key: 'a', at: '8' }],
    ['diff', { key: 'a', from: '1' }],
  ])('returns 409 with the nearest range: %s %j', async (name, query) => {
    expect(await problemOf(await callRoute(name, query))).toMatchObject({
      status: 409,
      code: 'NOT_COVERED',
      nearest: { epoch: 1, fromRevision: '5', toRevision: '7' },
    })
  })
})

describe('every route', () => {
  it.each(endpointNames)('rejects other methods on %s', async (name) => {
    const response = await callRoute(name, {}, { method: 'PATCH' })
    expect(response.headers.get('allow')).toContain(methodOf(name))
    expect(await problemOf(response)).toMatchObject({ status: 405, code: 'METHOD_NOT_ALLOWED' })
  })

  it.each(endpointNames)('rejects a foreign Host header on %s', async (name) => {
    for (const host of ['evil.example', 'localhost.evil.example:3000', '127.0.0.1.nip.io', '10.0.0.1:3000']) {
      expect(await problemOf(await callRoute(name, {}, { headers: { host } }))).toMatchObject({
        status: 421,
        code: 'FOREIGN_HOST',
      })
    }
  })

  it('accepts each loopback name and the external host name', async () => {
    for (const host of ['localhost', 'LOCALHOST:1', '127.0.0.1:65535', '[::1]:3000']) {
      expect((await callRoute('health', {}, { headers: { host } })).status).toBe(200)
    }
    dispose()
    dispose = provide(['https://etcd.example'])
    expect((await callRoute('health', {}, { headers: { host: 'etcd.example' } })).status).toBe(200)
  })

  it.each(endpointNames)('responds to %s with 503 or a probe result while the database is not open', async (name) => {
    dispose()
    const response = await callRoute(name)
    if (name === 'livez') expect(response.status).toBe(200)
    else if (name === 'readyz') expect(await response.text()).toContain('database is not open')
    else expect(await problemOf(response)).toMatchObject({ status: 503, code: 'UNREACHABLE' })
  })
})

describe('an unexpected error', () => {
  it('returns a 500 without details, and is logged without request data', async () => {
    const log = vi.spyOn(console, 'error').mockImplementation(() => {})
    record.broken = new SyntaxError('Unexpected token in {"password":"hunter2"}')
    const response = await callRoute('value', { key: 'top-secret-key' })
    const body = await problemOf(response)
    expect(body).toMatchObject({ status: 500, code: 'INTERNAL' })
    const output = JSON.stringify(body) + log.mock.calls.flat().join('\n')
    expect(output).not.toMatch(/hunter2|top-secret-key/)
    expect(JSON.stringify(body)).not.toMatch(/ at |\.ts/)
    expect(log).toHaveBeenCalledOnce()
    expect(String(log.mock.calls[0]?.[0])).toContain('value failed with SyntaxError')
    log.mockRestore()
  })
  it('fails readyz but not livez', async () => {
    record.broken = new Error('disk I/O error')
    expect((await callRoute('readyz')).status).toBe(503)
    expect((await callRoute('livez')).status).toBe(200)
    record.broken = null
    expect(await (await callRoute('readyz')).text()).toBe('ready\n')
  })
})
