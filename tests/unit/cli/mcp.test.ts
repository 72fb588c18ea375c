import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Client, InMemoryTransport } from '@modelcontextprotocol/client'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { boundedJson } from '@/lib/cli/mcp/boundedJson'
import { createMcpServer } from '@/lib/cli/mcp/server'
import { openDatabaseSource } from '@/lib/cli/source/databaseSource'
import { openServerSource } from '@/lib/cli/source/serverSource'
import type { Source } from '@/lib/cli/source/source'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { unpackDatabase } from '../../support/history/releasedDatabase'
import { runCli } from '../../support/product/runCli'

/** Calls the tools with the SDK's client, against the recorded history of a Kubernetes cluster. */

const { signal } = new AbortController()
let folder = ''
let source: Source
let client: Client

async function connect(to: Source): Promise<Client> {
  const [near, far] = InMemoryTransport.createLinkedPair()
  await createMcpServer(to).connect(far)
  const connected = new Client({ name: 'test', version: '1' })
  await connected.connect(near)
  return connected
}

async function call(name: string, input = {}, using = client) {
  const { content, isError } = await using.callTool({ name, arguments: input })
  expect(Buffer.byteLength(content[0].text)).toBeLessThanOrEqual(40_000)
  return isError ? { failure: content[0].text } : JSON.parse(content[0].text)
}

beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-mcp-'))
  const settings = {
    databaseUrl: unpackDatabase('1', folder).databaseUrl,
    clusters: [],
    dataDir: folder,
    fingerprintKey: null,
    secretKeys: [],
    alerts: { notify: {} },
  }
  source = await openDatabaseSource({ settings, version: 'test', signal })
  client = await connect(source)
})
afterAll(async () => {
  await client?.close()
  await source?.close()
  rmSync(folder, { recursive: true, force: true })
})

it('offers only read-only tools', async () => {
  const { tools } = await client.listTools()
  expect(tools.map(({ name }) => name).join(' ')).toBe(
    'status summary incidents alerts workloads drift explain changes operation auth_changes compare diff keys value',
  )
  expect(tools.every(({ annotations }) => annotations?.readOnlyHint)).toBe(true)
})

it('answers questions about a cluster', async () => {
  const failed = expect.objectContaining({ summary: 'The rollout of Deployment media/captions has failed' })
  expect(await call('status')).toMatchObject({
    health: expect.stringContaining('No data since'),
    cluster: { storedRevision: '10928' },
    firing: expect.arrayContaining([failed]),
  })
  expect(await call('incidents')).toMatchObject({ items: [] })
  expect((await call('alerts', { state: 'firing' })).items).toContainEqual(failed)
  const { items } = await call('workloads', { namespace: 'media', health: 'Degraded' })
  expect(items.map(({ name }) => name)).toContain('captions')
})

it("says that etcd's users are unknown if they were never read", async () => {
  expect(await call('auth_changes')).toMatchObject({
    items: [],
    readable: false,
    caveats: [expect.stringContaining('users and roles')],
  })
})

it('tells what happened, and compares two namespaces', async () => {
  const { items, caveats } = await call('summary', { from: '2020-01-01T00:00:00Z' })
  expect(items).toContainEqual(expect.objectContaining({ state: 'open', title: 'Rollout failed, 3 alerts' }))
  expect(items).toContainEqual(expect.objectContaining({ kind: 'deploy', title: expect.stringContaining('media/') }))
  // Only a collector derives the workloads of so old a database again, which the analysis needs.
  expect(JSON.stringify(caveats)).toContain('Kubernetes problems may be missing')
  const compared = await call('compare', {
    prefix: '/registry/deployments/',
    namespace: 'media',
    withNamespace: 'shop',
  })
  expect(compared.items).toContainEqual(expect.objectContaining({ name: 'captions', summary: 'only in media' }))
})

it('answers questions about an object', async () => {
  const key = 'deploy/media/thumbnailer'
  const { items } = await call('changes', { resource: 'deployments', name: 'thumbnailer', limit: 1 })
  expect(items).toMatchObject([{ revision: '10786', manager: 'kubectl-set' }])
  const { unified } = await call('diff', { key, to: 10786 })
  expect(unified).toMatch(/^- +image: .*:1\n\+ +image: .*:2$/m)
  const { object } = await call('value', { key: 'Deployment/thumbnailer', namespace: 'media', at: '10785' })
  expect(object.spec.template.spec.containers[0].image).toMatch(/:1$/)
  expect(object.metadata.managedFields).toBeUndefined()
  expect(await call('explain', { key })).toMatchObject({ kind: 'Deployment', name: 'thumbnailer' })
  // In the recording, one `kubectl apply` removes Argo CD's annotations from a Namespace.
  const edit = { key: '/registry/namespaces/tmp-2', source: { tool: 'Argo CD' } }
  expect(await call('drift', {})).toMatchObject({ items: [edit], total: 1, isComplete: false })
})

it('finds the keys that hold a text, and continues with its cursor', async () => {
  const input = { prefix: '/registry/deployments/', q: 'name: thumbnailer' }
  expect(await call('keys', input)).toMatchObject({
    items: [{ key: '/registry/deployments/media/thumbnailer', match: 'metadata.name: thumbnailer' }],
    nextCursor: null,
  })
  const { items } = await call('keys', { q: 'thumbnailer', limit: 3 })
  const first = await call('keys', { q: 'thumbnailer', limit: 1 })
  const rest = await call('keys', { q: 'thumbnailer', limit: 2, cursor: first.nextCursor })
  expect(items).toHaveLength(3)
  expect([...first.items, ...rest.items]).toEqual(items)
})

it('returns a smaller page if it would be too large, and its cursor skips nothing', async () => {
  const first = await call('changes', { limit: 100 })
  expect(first.items.length).toBeLessThan(100)
  expect(first.truncated).toContain('nextCursor')
  const items = [...first.items, ...(await call('changes', { limit: 5, cursor: first.nextCursor })).items]
  const [{ name }] = (await source.request('clusters', {})).items
  const expected = await source.request('changes', {
    cluster: name,
    significance: 'spec,metadata',
    limit: items.length,
  })
  expect(items).toEqual(expected.items)
})

it.each([
  ['value', { key: 'no/such' }, 'does not exist'],
  ['value', {}, 'key'],
  ['changes', { namspace: 'media' }, 'namspace'],
  ['changes', { from: 'soon' }, 'Invalid from'],
  ['workloads', { limit: 1000 }, 'limit'],
  ['alerts', { cluster: 'other' }, 'was not found'],
])('rejects %s with %j and gives the cause', async (name, input, cause) => {
  expect(await call(name, input)).toEqual({ failure: expect.stringContaining(cause) })
})

it("sends the token, and passes on the server's denial", async () => {
  const server = await startHttpReceiver()
  const body = JSON.stringify({
    type: 'urn:x',
    title: 'x',
    status: 403,
    code: 'PERMISSION_DENIED',
    detail: 'Not yours.',
  })
  server.responses.push({ status: 403, body })
  const remote = await connect(openServerSource({ url: server.url, token: 'esc_1', signal }))
  expect(await call('alerts', {}, remote)).toEqual({ failure: '{"error":"Not yours."}' })
  expect(server.requests[0]?.headers.authorization).toBe('Bearer esc_1')
})

it('rejects a token without a server URL, because only a server enforces the permissions of a token', async () => {
  const { code, err } = await runCli(['mcp'], { env: { ETCDSCOPE_TOKEN: 'esc_1' } })
  expect([code, err]).toEqual([2, expect.stringContaining('Set ETCDSCOPE_URL')])
})

it.each([
  ['text', '語'.repeat(1e5), 'more characters omitted'],
  ['list', Array(1e4).fill('item'), '9600 more items omitted'],
  ['map', Object.fromEntries(Array.from({ length: 1e4 }, (_, at) => [`key${at}`, at])), '9600 more fields omitted'],
  ['key', { ['k'.repeat(1e5)]: 1 }, 'parts are omitted'],
])('cuts a long %s and says so', (_what, value, marker) => {
  const text = boundedJson({ value })
  expect(Buffer.byteLength(text)).toBeLessThanOrEqual(40_000)
  expect(text).toContain(marker)
  expect(JSON.parse(text).truncated).toContain('40000 bytes')
})
