import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { createDescriber } from '@/lib/applications'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import type { Described } from '@/lib/kubernetes'
import { decodeObject } from '@/lib/kubernetes/decode/decodeObject'
import { readFingerprint } from '@/lib/kubernetes/redact/fingerprint'
import { bytesOf, seededRandom } from '../../support/generators/seededRandom'
import { readRecordedHistory } from '../../support/history/recordedHistory'

const fingerprintKey = Buffer.from('a key of this installation')
const canary = 'hunter2-canary'
const rulesOf = (redact: Parameters<typeof redactOf>[0]['redact']) => redactOf({ redact }, (...path) => path.join('.'))
const base64 = Buffer.from(canary).toString('base64')

function put(
  key: string,
  value: Buffer | string,
  previous: Described | null = null,
  secretKey = fingerprintKey,
): Described {
  return createDescriber({ prefixes: ['/tenant'], fingerprintKey: secretKey }).describe({
    op: 'put',
    key: Buffer.from(key),
    value: Buffer.from(value),
    created: previous === null,
    leaseId: 0n,
    previous: previous?.value ?? null,
    previousFingerprint: previous?.fingerprint ?? null,
  })
}

function secret(labels: Record<string, string>, data: Record<string, string>): string {
  const lastApplied = {
    'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ stringData: { p: canary } }),
  }
  return JSON.stringify({
    kind: 'Secret',
    apiVersion: 'v1',
    metadata: { name: 'db', labels, annotations: lastApplied },
    data,
  })
}

/** Renders all of a description, with its bytes in several encodings, so that tests can search it for leaks. */
function renderAll(described: Described): string {
  const bytes = [described.value, described.fingerprint].map((b) =>
    b === null ? '' : ['latin1', 'utf8', 'hex', 'base64'].map((form) => Buffer.from(b).toString(form as 'hex')).join(),
  )
  return inspect(described, { depth: null, maxArrayLength: null }) + bytes.join()
}

describe('redaction of Secrets', () => {
  it.each([
    ['/registry/secrets/shop/db', secret({}, { password: base64 })],
    ['/tenant/secrets/shop/db', secret({}, { password: base64 })],
    ['/kubernetes.io/secrets/shop/db', secret({}, { password: base64 })],
    ['/registry/secrets/shop/db', canary],
    ['/registry/secrets/shop/db', Buffer.concat([Buffer.from([0, 255]), Buffer.from(canary)])],
    ['/registry/secrets/shop/db\n', canary],
    ['/unknown-prefix/secrets/shop/db', secret({}, { password: base64 })],
  ])('removes the value under %s', (key, value) => {
    const described = put(key, value)
    expect(described).toMatchObject({ value: null, op: 'create', significance: 'spec' })
    expect(described.fingerprint?.length).toBeGreaterThanOrEqual(16)
    expect(renderAll(described)).not.toContain(canary)
    expect(renderAll(described)).not.toContain(base64)
    expect(renderAll(described)).not.toContain(Buffer.from(canary).toString('hex'))
    expect(described.summary).toMatch(/^value redacted, \d.* B, created$/)
  })

  it('leaks no entry of any recorded Secret', () => {
    const describer = createDescriber({ prefixes: [], fingerprintKey })
    let entries = 0
    for (const { op, key, value, version } of readRecordedHistory()) {
      if (op !== 'put' || !key.toString().startsWith('/registry/secrets/')) continue
      const shown = renderAll(
        describer.describe({
          op,
          key,
          value,
          created: version === 1n,
          leaseId: 0n,
          previous: null,
          previousFingerprint: null,
        }),
      )
      const data = (decodeObject(value).object?.data ?? {}) as Record<string, string>
      // Short values are skipped, because they can also occur in object names, such as a user named after the shop.
      for (const text of Object.values(data).filter((t) => t.length >= 16)) {
        entries++
        expect(shown).not.toContain(text)
        expect(shown).not.toContain(Buffer.from(text, 'base64').toString('latin1'))
      }
    }
    expect(entries).toBeGreaterThan(30)
  })

  it('leaks nothing of a deleted Secret', () => {
    const described = createDescriber({ prefixes: [], fingerprintKey }).describe({
      op: 'delete',
      key: Buffer.from('/registry/secrets/shop/db'),
      value: Buffer.alloc(0),
      created: false,
      leaseId: 0n,
      previous: Buffer.from(secret({}, { password: base64 })),
      previousFingerprint: null,
    })
    expect(described).toMatchObject({ op: 'delete', value: null, fingerprint: null, significance: 'spec' })
    expect(renderAll(described)).not.toContain(canary)
  })
})

describe('fingerprint comparison', () => {
  const key = '/registry/secrets/shop/db'
  const first = put(key, secret({}, { password: base64 }))

  it.each<[string, string, string, string]>([
    ['the same value', secret({}, { password: base64 }), 'none', 'rewritten without a change'],
    ['another label', secret({ tier: 'a' }, { password: base64 }), 'metadata', 'same content, only labels'],
    ['another entry', secret({}, { password: base64, more: 'eA==' }), 'spec', 'Secret key "more" added'],
    ['another value', secret({}, { password: 'eA==' }), 'spec', 'Secret key "password" changed'],
  ])('classifies a write with %s', (_name, value, significance, phrase) => {
    expect(put(key, value, first)).toMatchObject({
      op: 'update',
      significance,
      summary: expect.stringContaining(phrase),
    })
  })

  it('gives equal content the same first fingerprint half in any Secret, unless the fingerprint key differs', () => {
    const half = (d: Described) =>
      Buffer.from(d.fingerprint ?? [])
        .toString('hex')
        .slice(0, 16)
    const elsewhere = put('/registry/secrets/staging/copy', secret({ a: 'b' }, { password: base64 }))
    expect(half(elsewhere)).toBe(half(first))
    expect(half(put(key, secret({}, { password: base64 }), null, Buffer.from('another key')))).not.toBe(half(first))
  })
})

describe('the fingerprint of Secret entries', () => {
  const key = '/registry/secrets/shop/db'
  const entriesOf = (d: Described) => readFingerprint(d.fingerprint ?? new Uint8Array()).entries
  const hex = (d: Described, name: string) =>
    Buffer.from(entriesOf(d)?.find((entry) => entry.name === name)?.fingerprint ?? []).toString('hex')
  const encoded = (text: string) => Buffer.from(text).toString('base64')
  const first = put(key, secret({}, { user: encoded('shop'), password: base64, empty: '' }))

  it('keeps the name and length of each entry', () => {
    expect(entriesOf(first)).toMatchObject([
      { name: 'empty', valueBytes: 0 },
      { name: 'password', valueBytes: canary.length },
      { name: 'user', valueBytes: 4 },
    ])
  })
  it('is equal for equal values in any Secret, in data or stringData', () => {
    const other = put('/registry/secrets/shop/copy', secret({}, { pass: base64, user: encoded('shop2') }))
    expect(hex(other, 'pass')).toBe(hex(first, 'password'))
    expect(hex(other, 'user')).not.toBe(hex(first, 'user'))
    const text = put(key, JSON.stringify({ kind: 'Secret', apiVersion: 'v1', metadata: {}, stringData: { p: canary } }))
    expect(hex(text, 'p')).toBe(hex(first, 'password'))
    expect(renderAll(text)).not.toContain(canary)
    const elsewhere = put(key, secret({}, { pass: base64 }), null, Buffer.from('another key'))
    expect(hex(elsewhere, 'pass')).not.toBe(hex(first, 'password'))
  })
  it.each<[Record<string, string>, string]>([
    [{ user: encoded('other'), password: base64, empty: '' }, 'Secret key "user" changed'],
    [{ user: encoded('shop'), password: base64 }, 'Secret key "empty" removed'],
    [
      { 'tls.crt': 'eA==', user: encoded('x'), empty: '' },
      'Secret key "tls.crt" added, key "user" changed, key "password" removed',
    ],
  ])('names the entries that differ in %j', (data, summary) => {
    const described = put(key, secret({}, data), first)
    expect(described).toMatchObject({ summary, significance: 'spec' })
    expect(renderAll(described)).not.toContain(base64)
  })
  it('reports a deletion request', () => {
    const original = JSON.parse(secret({}, { user: encoded('shop') }))
    const metadata = { ...original.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' }
    expect(put(key, JSON.stringify({ ...original, metadata }), first).summary).toMatch(/, deletion requested$/)
  })
  it('is not compared if the previous version has only an overall fingerprint', () => {
    const old = { ...first, fingerprint: first.fingerprint?.subarray(0, 16) ?? null }
    const same = secret({}, { user: encoded('shop'), password: base64, empty: '' })
    expect(put(key, same, old)).toMatchObject({ significance: 'none' })
    expect(put(key, secret({}, {}), old).summary).toMatch(/^value redacted, .*, changed$/)
    expect(readFingerprint(old.fingerprint ?? new Uint8Array())).toMatchObject({ entries: null })
  })
  it.each<[string, Record<string, string | number>]>([
    ['too many', Object.fromEntries(Array.from({ length: 257 }, (_, i) => [`k${i}`, 'eA==']))],
    ['too large in total', Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`${i}`.padEnd(200, 'k'), 'eA==']))],
    ['invalidly named', { [`${canary} x`]: 'eA==' }],
    ['not strings', { a: 1 }],
  ])('omits entries that are %s', (_why, data) => {
    const described = put(key, JSON.stringify({ kind: 'Secret', apiVersion: 'v1', metadata: {}, data }))
    expect(entriesOf(described)).toBeNull()
    expect(renderAll(described)).not.toContain(canary)
  })
  it('reads only complete entries from truncated or random bytes', () => {
    const stored = first.fingerprint ?? new Uint8Array()
    const written = entriesOf(first)
    for (let length = 0; length <= stored.length; length++) {
      const entries = readFingerprint(stored.subarray(0, length)).entries
      if (entries !== null) expect(entries).toEqual(written?.slice(0, entries.length))
    }
    const random = seededRandom(11)
    for (let round = 0; round < 500; round++) {
      readFingerprint(Buffer.concat([stored.subarray(0, 17), bytesOf(random, Math.floor(random() * 60))]))
    }
  })
})

describe('configured redaction of entire values', () => {
  const redact = rulesOf({
    keyPrefixes: ['/app/tokens/'],
    resources: ['tokens.example.io'],
    credentialConfigMaps: true,
  })
  const describer = createDescriber({ prefixes: [], fingerprintKey, redact })
  const write = (key: string, value: string | Buffer, previous: Described | null = null) =>
    describer.describe({
      op: 'put',
      key: Buffer.from(key),
      value: Buffer.from(value),
      created: previous === null,
      leaseId: 0n,
      previous: previous?.value ?? null,
      previousFingerprint: previous?.fingerprint ?? null,
    })
  const object = (kind: string, part: object, labels = {}) =>
    JSON.stringify({ apiVersion: 'v1', kind, metadata: { name: 'x', labels }, ...part })
  const configMap = '/registry/configmaps/shop/x'

  it.each([
    ['a key under a prefix', '/app/tokens/a', canary],
    ['a resource', '/registry/example.io/tokens/shop/x', object('Token', { spec: { value: canary } })],
    ['a ConfigMap entry named like a credential', configMap, object('ConfigMap', { data: { password: canary } })],
    [
      'a ConfigMap entry that looks like one',
      configMap,
      object('ConfigMap', { data: { url: `postgres://u:${canary}@db/x` } }),
    ],
    ['a Helm release in a ConfigMap', '/registry/configmaps/shop/sh.helm.release.v1.web.v3', canary],
  ])('removes the value of %s', (_, key, value) => {
    const first = write(key, value)
    expect(first.value).toBeNull()
    expect(first.fingerprint?.length).toBeGreaterThanOrEqual(16)
    expect(renderAll(first)).not.toContain(canary)
    const same = write(key, value, first)
    expect([same.significance, same.fingerprint]).toEqual(['none', first.fingerprint])
    const changed = write(key, value.replace(canary, `${canary}2`), first)
    expect(changed.significance).toBe('spec')
    expect(renderAll(changed)).not.toContain(canary)
  })

  it('keeps the resource and name, so that the change can still be found', () => {
    expect(write('/app/tokens/a', canary)).toMatchObject({ resource: '/app', name: null })
    expect(write('/registry/example.io/tokens/shop/x', '{}')).toMatchObject({
      resource: 'tokens.example.io',
      namespace: 'shop',
      name: 'x',
    })
  })

  it('classifies a label change as metadata', () => {
    const first = write(configMap, object('ConfigMap', { data: { password: canary } }))
    const relabelled = write(configMap, object('ConfigMap', { data: { password: canary } }, { a: 'b' }), first)
    expect(relabelled.significance).toBe('metadata')
  })

  it('stores other values unchanged', () => {
    expect(write('/app/other', canary).value?.toString()).toBe(canary)
    expect(write(configMap, object('ConfigMap', { data: { mode: 'fast' } })).value).not.toBeNull()
    expect(put(configMap, object('ConfigMap', { data: { password: canary } })).value).not.toBeNull()
  })
})

describe('configured redaction by path', () => {
  const paths = [
    { resource: 'databases.db.acme.example', path: 'spec.users[*].password' },
    { resource: 'configmaps', path: "$.data['db.url']" },
    { keyPrefix: '/app/', path: 'login' },
  ]
  const redact = rulesOf({ paths })
  const describer = createDescriber({ prefixes: [], fingerprintKey, redact })
  const database = '/registry/db.acme.example/databases/shop/orders'
  const write = (key: string, value: unknown, previous: Described | null = null) =>
    describer.describe({
      op: 'put',
      key: Buffer.from(key),
      value: Buffer.isBuffer(value) ? value : Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)),
      created: previous === null,
      leaseId: 0n,
      previous: previous?.value ?? null,
      previousFingerprint: previous?.fingerprint ?? null,
    })
  const object = (password: unknown, size = 1) => ({
    apiVersion: 'db.acme.example/v1',
    kind: 'Database',
    metadata: {
      name: 'orders',
      annotations: {
        'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ spec: { users: [{ password }] } }),
      },
    },
    spec: { size, users: [{ name: 'app', password }, { name: 'none' }] },
  })
  const stored = (described: Described) => JSON.parse(Buffer.from(described.value ?? []).toString())

  it('replaces matching parts with placeholders, including the last-applied copy, and keeps the rest', () => {
    const described = write(database, object(canary))
    expect(renderAll(described)).not.toContain(canary)
    const { spec } = stored(described)
    expect(spec.size).toBe(1)
    expect(spec.users[0].name).toBe('app')
    expect(spec.users[0].password).toMatch(/^redacted, 14 B, fingerprint [0-9a-f]{16}$/)
    expect(spec.users[1]).toEqual({ name: 'none' })
    expect(described.fingerprint).not.toBeNull()
  })

  it('shows whether a redacted part changed', () => {
    const first = write(database, object(canary))
    const resized = write(database, object(canary, 2), first)
    expect(resized.summary).toContain('size')
    expect(stored(resized).spec.users).toEqual(stored(first).spec.users)
    const rotated = write(database, object(`${canary}2`, 2), resized)
    expect(rotated.significance).toBe('spec')
    expect(renderAll(rotated)).not.toContain(canary)
    expect(stored(rotated).spec.users).not.toEqual(stored(first).spec.users)
    expect(write(database, object(canary), first).significance).toBe('none')
  })

  it('redacts objects, numbers and lists', () => {
    for (const part of [{ deep: canary }, [canary], 4711_0815]) {
      const described = write(database, object(part))
      expect(renderAll(described)).not.toContain(canary)
      expect(renderAll(described)).not.toContain('47110815')
    }
  })

  it('redacts parts of protobuf values', () => {
    const history = readRecordedHistory()
    const key = '/registry/configmaps/'
    const event = history.find((e) => Buffer.from(e.key).toString().startsWith(key) && e.value.length > 0)
    if (event === undefined) throw new Error('no ConfigMap in the recorded history')
    const data = decodeObject(event.value).object?.data as Record<string, string>
    const [name = ''] = Object.keys(data)
    const named = rulesOf({ paths: [{ resource: 'configmaps', path: `data['${name}']` }] })
    const described = createDescriber({ prefixes: [], fingerprintKey, redact: named }).describe({
      op: 'put',
      key: event.key,
      value: event.value,
      created: true,
      leaseId: 0n,
      previous: null,
      previousFingerprint: null,
    })
    expect(stored(described).data[name]).toMatch(/^redacted, /)
    expect(stored(described)).toMatchObject({ metadata: { name: described.name } })
  })

  it('redacts parts of plain JSON under a prefix', () => {
    const described = write('/app/one', { login: canary, mode: 'fast' })
    expect(renderAll(described)).not.toContain(canary)
    expect(stored(described).mode).toBe('fast')
  })

  it.each([
    ['text', '/app/one', `login: ${canary}`],
    ['broken JSON', '/app/one', `{"login": "${canary}"`],
    ['CBOR', database, Buffer.concat([Buffer.from([0xd9, 0xd9, 0xf7, 0x61]), Buffer.from(canary)])],
  ])('redacts the entire value if it cannot be parsed: %s', (_, key, value) => {
    const described = write(key, value)
    expect(described.value).toBeNull()
    expect(renderAll(described)).not.toContain(canary)
  })

  it('leaves a value without matching parts unchanged', () => {
    const value = JSON.stringify({ ...object(null), spec: { size: 3 }, metadata: { name: 'x' } })
    const described = write(database, value)
    expect(described.value).toEqual(Buffer.from(value))
    expect(described.fingerprint).toBeNull()
  })

  it('keeps the resource of a deleted key', () => {
    const first = write(database, object(canary))
    const deleted = describer.describe({
      op: 'delete',
      key: Buffer.from(database),
      value: Buffer.alloc(0),
      created: false,
      leaseId: 0n,
      previous: first.value,
      previousFingerprint: first.fingerprint,
    })
    expect(deleted).toMatchObject({ op: 'delete', resource: 'databases.db.acme.example', value: null })
    expect(deleted.summary).not.toBe('deleted, value was redacted')
  })
})
