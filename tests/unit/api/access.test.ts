// @module-tag slow

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { z } from 'zod'
import { createAccess } from '@/lib/access/access'
import { type ApiEndpoint, type EndpointName, endpoints, type Grant, keepAll } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openAccessStore, openAuditStore, openOperatorWriter } from '@/lib/store'
import { accessSettings, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { openTemporaryStore, scenario } from './recordedStore'
import { callRoute } from './routes'

/** Calls every endpoint as every kind of caller. The endpoints come from the contract, so none can be missed. */

const all = { clusters: null, namespaces: null }
const grants = {
  viewer: { role: 'viewer', ...all },
  editor: { role: 'editor', ...all },
  admin: { role: 'admin', ...all },
  sender: { role: 'sender', ...all },
  'admin of another cluster': { role: 'admin', clusters: ['other'], namespaces: null },
  'admin of one namespace': { role: 'admin', clusters: null, namespaces: ['shop'] },
} as const satisfies Record<string, Grant>
type CallerName = keyof typeof grants
const unauthenticated = ['nobody', 'expired', 'forged', 'deleted'] as const

const rule = (clusters: string[]) => ({
  name: clusters.length === 1 ? `Of${clusters}` : 'OfBoth',
  measure: { kind: 'changes', where: {}, by: ['key'], windowMs: 600_000 },
  comparison: '>',
  thresholds: [{ severity: 'critical', value: 0 }],
  clusters,
})

const headersOf = new Map<string, Record<string, string>>([['nobody', {}]])
const cleanups: (() => Promise<void> | void)[] = []

async function tokenFor(name: string, grant: Grant, expiresAt: string | null = null): Promise<string> {
  const created = await callRoute('createToken', {}, { body: { ...grant, name, expiresAt } })
  expect(created.status, name).toBe(200)
  const { token } = await created.json()
  headersOf.set(name, { authorization: `Bearer ${token}` })
  return token
}

beforeAll(async () => {
  const { writer, reader, databaseUrl, close } = await openTemporaryStore()
  for (const name of ['prod', 'other']) {
    const cluster = await writer.ensureCluster(name, 'etcd', false)
    const ownership = await writer.acquire(cluster, 'test', 600_000, Date.now())
    if (!ownership) throw new Error('the lease of a new cluster was refused')
    await writer.setEpochClusterId(cluster, ownership, 'cafe')
    await writer.append({ cluster, epoch: 1, ownership, changes: scenario, through: 12n })
  }
  const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  const store = await openAccessStore({ databaseUrl })
  const silence = { author: 'ada', reason: 'night in prod', startsMs: 0, endsMs: Date.now() + 1e7, createdMs: 0 }
  const ofProd = [{ name: 'cluster', op: '=', value: 'prod' }] as const
  await operator.saveSilence({ ...silence, id: 'silence-prod', matchers: ofProd, updatedMs: 0 })
  await operator.saveAlertRule({ id: 'rule-prod', name: 'OfProd', source: 'database', document: rule(['prod']) })
  let lateMs = 0
  const clock = { nowMs: () => Date.now() + lateMs }
  const nothing = { at: '2026-03-01T12:00:00.000Z', problem: null }
  const audit = await openAuditStore({ databaseUrl, clock: systemClock })
  cleanups.push(audit.close)
  const context = {
    notify: noChannels,
    audit,
    etcd: {
      leases: async () => ({ ...nothing, total: 0, items: [] }),
      users: async () => ({ ...nothing, enabled: false, users: [], roles: [] }),
      check: async () => ({ endpoints: [] }),
      survey: async () => null,
    },
    operator,
    reader,
    version: '1',
    startedAtMs: 0,
    settings: {
      databaseUrl,
      clusters: ['prod', 'other'].map((name) => ({ name, endpoints: [`http://${name}.example:2379`] })),
    },
  }
  const disposeOpen = provideServerContext({ ...context, access: { ...openToAll, store } })
  for (const [name, grant] of Object.entries(grants)) await tokenFor(name, grant)
  await tokenFor('expired', grants.admin, '1h')
  const forged = (await tokenFor('forged', grants.admin)).replace(/.$/, (last) => (last === 'A' ? 'B' : 'A'))
  headersOf.set('forged', { authorization: `Bearer ${forged}` })
  await tokenFor('deleted', grants.admin)
  const { items } = await (await callRoute('tokens')).json()
  const { id } = items.find(({ name }: { name: string }) => name === 'deleted')
  expect((await callRoute('deleteToken', {}, { params: { id } })).status).toBe(200)
  disposeOpen()

  lateMs = 2 * 3_600_000
  const dispose = provideServerContext({
    ...context,
    access: createAccess({ store, operator, clock, settings: accessSettings({ signIn: true }), log: () => {} }),
  })
  cleanups.push(dispose, store.close, operator.close, close)
})
afterAll(async () => {
  for (const step of cleanups) await step()
})

const names = Object.keys(endpoints) as EndpointName[]
const pathOf = (name: EndpointName) => endpoints[name].path
const hasClusterParam = (name: EndpointName) => pathOf(name).includes('{cluster}')

const event = {
  auditID: '85dbdfc0-8bc9-42ca-9a1f-ac823fd965dd',
  stage: 'ResponseComplete',
  verb: 'delete',
  user: { username: 'eve' },
  objectRef: { resource: 'secrets', namespace: 'shop', name: 'web' },
  responseStatus: { code: 403 },
  requestReceivedTimestamp: '2026-12-17T19:27:14.674921Z',
  stageTimestamp: '2026-12-17T19:27:14.679303Z',
}

/** The input that each endpoint needs to pass validation and reach its cluster lookup. */
const inputs: Partial<Record<EndpointName, { query?: Record<string, string>; body?: unknown }>> = {
  series: { query: { metric: 'up' } },
  search: { query: { q: 'web' } },
  value: { query: { key: 'app/flags' } },
  history: { query: { key: 'app/flags' } },
  diff: { query: { key: 'app/flags', from: '5' } },
  blame: { query: { key: 'app/flags' } },
  compare: { query: { from: '5' } },
  objects: { query: { prefix: '/registry/pods/' } },
  podConfig: { query: { namespace: 'shop' } },
  author: { query: { revision: '5' } },
  effects: { query: { revision: '5' } },
  changeOperation: { query: { id: '5' } },
  explain: { query: { key: 'app/flags' } },
  gitops: { query: { revision: '5' } },
  release: { query: { namespace: 'shop', name: 'till' } },
  requests: { query: { kind: 'refused' } },
  exportRequests: { query: { kind: 'secret' } },
  sendLogs: { body: [{ member: 'a', log: '2026-01-01 00:00:00.000000 I | embed: ready to serve client requests' }] },
  sendAuditEvents: { body: { kind: 'EventList', items: [event] } },
  changeFeed: { body: {} },
  addIncidentNote: { body: { text: 'The disk was replaced.' } },
  restorePreview: { query: { revision: '5' } },
  reportBackup: {
    body: { verdict: 'bad', file: 'a.db', revision: null, epoch: null, keys: null, problems: [], notes: [] },
  },
  previewCorrection: { query: { kind: 'automation', value: 'ci' } },
  addCorrection: { body: { kind: 'automation', value: 'ci' } },
  removeCorrection: { query: { kind: 'automation', value: 'ci' } },
  setRetention: { body: keepAll },
  previewRetention: { body: keepAll },
}

async function requestAs(name: EndpointName, caller: string, cluster = 'prod') {
  const headers = headersOf.get(caller)
  if (headers === undefined) throw new Error(`unknown caller: ${caller}`)
  const abort = new AbortController()
  const { query, body } = inputs[name] ?? {}
  const response = await callRoute(name, query ?? {}, { cluster, headers, body, signal: abort.signal })
  const isStream = response.headers.get('content-type')?.startsWith('text/event-stream') ?? false
  const text = isStream ? '' : await response.text()
  abort.abort()
  return { status: response.status, text, headers: response.headers }
}

describe('an unauthenticated caller', () => {
  it.each(names)('can call %s only if it is public', async (name) => {
    for (const caller of unauthenticated) {
      const { status, text, headers } = await requestAs(name, caller)
      if (endpoints[name].needs === 'anyone') expect([200, 400, 404, 503], `${caller}: ${text}`).toContain(status)
      else {
        expect(status, caller).toBe(401)
        expect(headers.get('www-authenticate')).toBe('Bearer')
        expect(JSON.parse(text)).toMatchObject({ code: 'UNAUTHENTICATED' })
      }
    }
  })

  it('gets the reason why a token is invalid', async () => {
    expect((await requestAs('health', 'expired')).text).toContain('expired on')
    expect((await requestAs('health', 'forged')).text).toContain('not valid')
  })
})

const order = ['anyone', 'viewer', 'editor', 'sender', 'admin']

describe('a role', () => {
  it.each(names)('determines access to %s', async (name) => {
    for (const caller of ['viewer', 'editor', 'admin'] as const) {
      const { status, text } = await requestAs(name, caller)
      const isEnough = order.indexOf(caller) >= order.indexOf(endpoints[name].needs)
      // An authorized request can still fail because its body or target is missing.
      if (isEnough) expect([200, 400, 404, 503], `${caller}: ${text}`).toContain(status)
      else expect({ who: caller, status }).toEqual({ who: caller, status: 403 })
    }
  })
})

describe('a sender token', () => {
  it.each(names)('can call %s only if it is public or for senders', async (name) => {
    const { status } = await requestAs(name, 'sender')
    if (['anyone', 'sender'].includes(endpoints[name].needs)) expect([200, 400, 404, 503]).toContain(status)
    else expect(status).toBe(403)
  })

  it('stores audit events that other users can read', async () => {
    expect((await requestAs('sendAuditEvents', 'sender')).status).toBe(200)
    const headers = headersOf.get('viewer') ?? {}
    const response = await callRoute('requests', { kind: 'refused', from: '2026-12-17', to: '2026-12-18' }, { headers })
    expect((await response.json()).items).toMatchObject([
      { user: 'eve', verb: 'delete', resource: 'secrets', code: 403 },
    ])
    const nothing = await callRoute(
      'sendAuditEvents',
      {},
      { headers: headersOf.get('sender') ?? {}, body: { kind: 'Pod' } },
    )
    expect(nothing.status).toBe(400)
  })

  it('has a role that cannot be assigned to a user', async () => {
    const body = { name: 'ann', role: 'sender' }
    expect((await callRoute('createUser', {}, { headers: headersOf.get('admin') ?? {}, body })).status).toBe(400)
  })
})

describe('a caller limited to another cluster', () => {
  const caller: CallerName = 'admin of another cluster'
  it.each(names.filter(hasClusterParam))(
    'gets the same response from %s as for a cluster that does not exist',
    async (name) => {
      const [existing, nonexistent] = [await requestAs(name, caller, 'prod'), await requestAs(name, caller, 'ghost')]
      const isNeverAllowed = endpoints[name].limited === 'never'
      expect(existing.status).toBe(isNeverAllowed ? 403 : 404)
      expect(existing.text.replaceAll('prod', 'ghost')).toBe(nonexistent.text)
      expect(isNeverAllowed ? [403] : [200, 404]).toContain((await requestAs(name, caller, 'other')).status)
    },
  )

  it.each(names.filter((name) => !hasClusterParam(name)))('sees no data of other clusters in %s', async (name) => {
    const { status, text } = await requestAs(name, caller)
    if (endpoints[name].limited === 'refused') expect(status).toBe(403)
    else expect(text).not.toMatch(/prod(?!uc)/)
  })

  it('cannot subscribe to the stream of another cluster', async () => {
    expect((await callRoute('stream', { cluster: 'prod' }, { headers: headersOf.get(caller) ?? {} })).status).toBe(404)
  })
})

describe('an editor of one cluster', () => {
  const caller = { headers: {} as Record<string, string> }
  const send = (name: EndpointName, body: unknown, id = 'none') =>
    callRoute(name, {}, { headers: caller.headers, body, params: { id } }).then(({ status }) => status)
  const silence = (cluster: string) => ({
    matchers: [{ name: 'cluster', value: cluster }],
    author: 'bob',
    reason: 'night',
    endsAt: '2h',
  })

  it('can write rules and silences only for that cluster', async () => {
    caller.headers = headersOf.get('admin of another cluster') ?? {}
    expect(await send('createAlertRule', rule(['other']))).toBe(200)
    for (const clusters of [[], ['other', 'prod'], ['prod']]) {
      expect([400, 403], String(clusters)).toContain(await send('createAlertRule', rule(clusters)))
    }
    expect(await send('deleteAlertRule', undefined, 'rule-prod')).toBe(404)
    expect(await send('changeAlertRule', { ...rule(['other']), name: 'etcdNoLeader' }, 'etcdNoLeader')).toBe(403)
    expect(await send('createSilence', silence('other'))).toBe(200)
    expect(await send('createSilence', silence('prod'))).toBe(403)
    expect(await send('createSilence', { ...silence('x'), matchers: [{ name: 'alertname', value: 'Any' }] })).toBe(403)
    expect(await send('deleteSilence', undefined, 'silence-prod')).toBe(404)
  })
})

describe('a caller limited to a namespace', () => {
  it.each(names)('is denied %s unless it can be filtered by namespace', async (name) => {
    const { status, text } = await requestAs(name, 'admin of one namespace')
    if (endpoints[name].limited === 'filtered') expect([200, 400, 404, 503], text).toContain(status)
    else expect(status).toBe(403)
  })
})

it('ends a stream without another frame once its token is revoked', async () => {
  const admin = headersOf.get('admin') ?? {}
  const leaving = await (
    await callRoute('createToken', {}, { headers: admin, body: { ...grants.viewer, name: 'leaving' } })
  ).json()
  const headers = { authorization: `Bearer ${leaving.token}` }
  const reader = (await callRoute('stream', {}, { headers })).body?.getReader()
  expect(new TextDecoder().decode((await reader?.read())?.value)).toContain('retry')
  await callRoute('deleteToken', {}, { headers: admin, params: { id: leaving.id } })
  const matchers = [{ name: 'alertname', value: 'Any' }]
  await callRoute(
    'createSilence',
    {},
    { headers: admin, body: { matchers, author: 'x', reason: 'moves', endsAt: '2h' } },
  )
  expect(await reader?.read()).toEqual({ done: true, value: undefined })
})

it('returns 405 for every method that is not an endpoint in the contract', async () => {
  const known = new Set(names.map((name) => `${methodOf(name)} ${pathOf(name)}`))
  for (const name of names) {
    for (const method of ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'] as const) {
      if (known.has(`${method} ${pathOf(name)}`)) continue
      expect((await callRoute(name, {}, { method })).status, `${method} ${pathOf(name)}`).toBe(405)
    }
  }
})

function methodOf(name: EndpointName): string {
  const endpoint: ApiEndpoint<z.ZodObject, z.ZodObject, unknown> = endpoints[name]
  return endpoint.method ?? 'GET'
}
