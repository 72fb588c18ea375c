import { readFileSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import type { Caller } from '@/lib/access'
import { createDescriber } from '@/lib/applications'
import { describeEvents } from '@/lib/collector/recording/describeEvents'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import type { EndpointName } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import type { KeyEvent } from '@/lib/etcd'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openOperatorWriter } from '@/lib/store'
import { noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { testDatabase } from '../store/testDatabase'
import { callRoute } from './routes'

/** Unique strings that are planted in secret fields. None of them may appear anywhere after redaction. */
const canaries = ['data', 'stringdata', 'applied', 'helm', 'configmap', 'path', 'prefix', 'rotated'].map(
  (where) => `canary-${where}-7f3a9c`,
)
const canary = (where: string): string => `canary-${where}-7f3a9c`
const base64 = (text: string): string => Buffer.from(text).toString('base64')

const secret = (data: Record<string, string>) => ({
  kind: 'Secret',
  apiVersion: 'v1',
  metadata: {
    name: 'db',
    annotations: {
      'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ stringData: { p: canary('applied') } }),
    },
  },
  stringData: { p: canary('stringdata') },
  data,
})
const puts: [key: string, value: unknown][] = [
  ['/registry/secrets/shop/db', secret({ password: base64(canary('data')) })],
  ['/registry/secrets/shop/db', secret({ password: base64(canary('rotated')) })],
  ['/registry/secrets/shop/sh.helm.release.v1.web.v1', secret({ release: base64(canary('helm')) })],
  [
    '/registry/configmaps/shop/app',
    { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name: 'app' }, data: { password: canary('configmap') } },
  ],
  ['/registry/databases/shop/orders', { kind: 'Database', spec: { users: [{ password: canary('path') }] } }],
  ['/app/tokens/one', canary('prefix')],
]

/** The encodings in which a leaked string could appear. */
const formsOf = (text: string): string[] => [text, base64(text), Buffer.from(text).toString('hex')]

function expectNone(where: string, content: string): void {
  for (const one of canaries)
    for (const form of formsOf(one)) expect(content.includes(form), `${one} in ${where}`).toBe(false)
}

it('never leaks a secret to stored values, database files, responses or exports, for any caller', async () => {
  const record = await testDatabase()
  const redact = {
    keyPrefixes: ['app/tokens/*'],
    credentialConfigMaps: true,
    paths: [{ resource: 'Database', path: '{.spec.users[*].password}' }],
  }
  const describer = createDescriber({
    prefixes: [],
    fingerprintKey: Buffer.alloc(32, 7),
    redact: redactOf({ redact }, (...path) => path.join('.')),
  })
  const seen = new Map<string, bigint>()
  const events = puts.map(([key, value], at): KeyEvent => {
    const modRevision = BigInt(at) + 2n
    const created = seen.get(key) ?? modRevision
    seen.set(key, created)
    const bytes = Buffer.from(typeof value === 'string' ? value : JSON.stringify(value))
    const version = created === modRevision ? 1n : 2n
    return {
      type: 'put',
      key: Buffer.from(key),
      value: bytes,
      createRevision: created,
      modRevision,
      version,
      leaseId: 0n,
    }
  })
  const { cluster, writer, reader } = record
  for (const event of events) {
    const timing = { receivedAtMs: Date.now(), lastAtMs: null, catchingUp: false }
    await record.append(await describeEvents([event], timing, { describer, writer, cluster, epoch: 1 }))
  }

  for (const event of events) {
    const row = await reader.valueAt(cluster, 1, event.key, event.modRevision)
    expect(row?.revision).toBe(event.modRevision)
    expectNone('a stored value', Buffer.from(row?.value ?? []).toString('latin1'))
    expectNone(
      'a row',
      JSON.stringify(row, (_, cell) => (typeof cell === 'bigint' ? String(cell) : cell)),
    )
  }
  for (const suffix of ['', '-wal']) expectNone(`record.db${suffix}`, readFileSync(`${record.path}${suffix}`, 'latin1'))

  const operator = await openOperatorWriter({ databaseUrl: record.databaseUrl, clock: systemClock })
  const clusters = [{ name: 'prod', endpoints: [] }]
  const settings = { databaseUrl: record.databaseUrl, clusters }
  const all = { name: 'ada', via: 'session', clusters: null, namespaces: null } as const
  const callers: Caller[] = [
    { ...all, role: 'admin' },
    { ...all, role: 'editor' },
    { ...all, role: 'viewer' },
    { ...all, role: 'viewer', namespaces: ['shop'] },
  ]
  let caller: Caller = { ...all, role: 'admin' }
  const dispose = provideServerContext({
    access: { ...openToAll, callerOf: async () => caller },
    notify: noChannels,
    operator,
    reader,
    version: '1',
    startedAtMs: 0,
    settings,
  })
  onTestFinished(async () => {
    dispose()
    await operator.close()
  })
  const requests: [EndpointName, Record<string, string>][] = [
    ['changes', {}],
    ['keys', {}],
    ['compare', { from: '2', to: 'now' }],
    ['export', { format: 'yaml' }],
    ['export', { format: 'ndjson' }],
    ['coverSheet', {}],
    ...[...seen.keys()].flatMap((key): [EndpointName, Record<string, string>][] => [
      ['value', { key, raw: 'true' }],
      ['history', { key }],
      ['blame', { key }],
      ['diff', { key, from: String(seen.get(key)), to: 'now' }],
      ['export', { key, format: 'ndjson' }],
    ]),
  ]
  for (caller of callers) {
    for (const [name, query] of requests) {
      const response = await callRoute(name, query)
      const label = `${name} ${JSON.stringify(query)} to ${caller.role}`
      // A caller who is limited to a namespace gets a 404 for keys that have no namespace.
      const isHidden = caller.namespaces !== null && query.key === '/app/tokens/one'
      expect(response.status, label).toBe(isHidden ? 404 : 200)
      expectNone(label, await response.text())
    }
  }
  for (const one of canaries) {
    const found = await (await callRoute('changes', { q: one })).json()
    expect(found.items).toEqual([])
    expect((await (await callRoute('keys', { q: one })).json()).items).toEqual([])
  }
})
