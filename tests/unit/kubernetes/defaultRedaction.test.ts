// @module-tag slow

import { describe, expect, it } from 'vitest'
import { createDescriber, createRedactor } from '@/lib/applications'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import type { Described } from '@/lib/kubernetes'
import { parseKey } from '@/lib/kubernetes/decode/parseKey'
import { recordedResource } from '@/lib/kubernetes/decode/storagePrefix'
import { restorePart } from '@/lib/query/restore/exportLines'
import { canary, hasCanary, pemOf, planted, protobufOf } from '../../support/generators/plantedCredentials'
import { bytesOf, seededRandom } from '../../support/generators/seededRandom'
import { readRecordedHistory } from '../../support/history/recordedHistory'
import { change } from '../store/testDatabase'

const fingerprintKey = Buffer.alloc(32, 7)
type Rules = Parameters<typeof redactOf>[0]['redact']
type Value = Uint8Array | string | object
const bytes = (value: Value) =>
  Buffer.from(typeof value === 'string' || value instanceof Uint8Array ? value : JSON.stringify(value))

/** Describes the versions of one key in order, and returns the last. */
function record(key: string, versions: readonly Value[], redact?: Rules): Described {
  const describer = createDescriber({ prefixes: [], fingerprintKey, redact: redactOf({ redact }, String) })
  return versions.reduce<Described | null>(
    (previous, value) =>
      describer.describe({
        op: 'put',
        key: Buffer.from(key),
        value: bytes(value),
        created: previous === null,
        leaseId: 0n,
        previous: previous?.value ?? null,
        previousFingerprint: previous?.fingerprint ?? null,
      }),
    null,
  )
}
const stored = ({ value }: Described) => (value === null ? null : Buffer.from(value).toString('latin1'))
const metadata = { name: 'x', namespace: 'shop' }

describe('default rules', () => {
  it.each(planted.map((one) => [one.key, one]))(
    'redact the credential in %s and keep the rest',
    (key, { value, kept }) => {
      expect(hasCanary(value.toString('latin1'))).toBe(true)
      const described = record(key, [value])
      expect(hasCanary(`${stored(described)} ${described.summary}`)).toBe(false)
      expect(stored(described)).toEqual(kept === null ? null : expect.stringContaining(kept))
      // Masking and purging apply the rules to stored values again.
      if (described.value !== null) expect(record(key, [described.value]).fingerprint).toBeNull()
    },
  )

  it.each([
    ['/app/a', 'https://registry.example:5000/a@b'],
    ['/app/b', 'docker-pullable://nginx:1.27@sha256:0123'],
    ['/app/c', 'postgres://app:$(DB_PASSWORD)@db/shop http://user:password@host https://a.example?to=b@c.example'],
    ['/app/port', 'https://example.com:8443?email=bob@corp.com'],
    ['/app/d', 'The key starts with -----BEGIN PRIVATE KEY----- and ends with -----END PRIVATE KEY-----.'],
    ['/app/e', pemOf('', 'CERTIFICATE')],
    ['/app/f', Buffer.from(pemOf('', 'CERTIFICATE')).toString('base64')],
    ['/app/routes/1', { key: 'remote_addr', iv: 'b' }],
    ['/apisix/routes/', 'init_dir'],
    [
      '/apisix/routes/1',
      { plugins: { 'limit-count': { key: 'remote_addr' }, 'key-auth': { key: '$secret://vault/1/a' } } },
    ],
    ['/apisix/routes/2', { plugins: { 'request-validation': { properties: { password: { type: 'string' } } } } }],
    ['/vault/core/lock/694d', 'holder'],
  ])('leave %s unchanged', (key, value) => {
    expect(record(key, [value])).toMatchObject({ value: bytes(value), fingerprint: null })
  })

  it('redact nothing in the recorded cluster except Secrets and private keys', () => {
    const redactor = createRedactor({ prefixes: [], fingerprintKey })
    const redacted = new Set<string>()
    for (const { op, key, value } of readRecordedHistory()) {
      const subject = redactor.subjectOf(key, value)
      if (op === 'put' && !subject.isSecret && redactor.redact(subject, value) !== null) redacted.add(String(key))
    }
    expect([...redacted]).toEqual([])
  })

  it('still show that a redacted key was rotated, and show changes to other fields', () => {
    const version = (seed: string, port: number) => ({ key: pemOf(seed), port })
    expect(record('/app/tls', [version('a', 1), version('b', 1)])).toMatchObject({
      summary: 'key changed',
      significance: 'spec',
    })
    expect(record('/app/tls', [version('a', 1), version('a', 2)]).summary).toBe('port 1 → 2')
  })

  it('can be disabled individually', () => {
    const value = `${pemOf('a').replace(canary, 'A'.repeat(18))} https://u:${canary}@host`
    const kept = stored(record('/app/x', [value], { defaults: { urlPasswords: false } }))
    expect(kept).toMatch(/^\[redacted, .*https:\/\/u:C4nary/s)
  })

  it.each([
    ['-----BEGIN PRIVATE KEY-----', ''],
    ['://a:', '@'],
    ['://a:b/', '='],
    [`${'A'.repeat(15)}\\/`, 'Ab'.repeat(40)],
    ['Ab', ''],
    ['\\', '\\/'],
    ['://?password=', ''],
    ['a:', '@tcp('],
    ['https://a1', '@'],
  ])('take linear time on a megabyte of %j', (unit, end) => {
    const cpu = process.cpuUsage()
    record('/app/x', [unit.repeat(1_000_000 / unit.length) + end])
    // Quadratic backtracking would take many minutes.
    expect(process.cpuUsage(cpu).user).toBeLessThan(10_000_000)
  })
})

const deployment = (container: object) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata,
  spec: { template: { spec: { containers: [{ name: 'till', ...container }] } } },
})
const applied = (object: object) => ({
  ...object,
  metadata: {
    ...metadata,
    annotations: { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(object) },
  },
})
const env = [
  { name: 'DB_PASSWORD', value: canary },
  { name: 'MODE', value: 'kept' },
]

describe('a rule for a pod template', () => {
  const template = { spec: { containers: [{ name: 'till', env }] } }
  const rule = {
    paths: [
      { resource: 'cronjobs', path: 'spec.jobTemplate.spec.template.spec.containers[*].env[name=DB_PASSWORD].value' },
    ],
  }

  it.each([
    ['Pod', template],
    ['ReplicaSet', { spec: { template } }],
    ['Job', { spec: { template } }],
    ['ControllerRevision', { data: { spec: { template } } }],
  ])('covers the copy in a %s', (kind, content) => {
    const kept = stored(
      record(`/registry/${kind.toLowerCase()}s/shop/x`, [{ apiVersion: 'v1', kind, metadata, ...content }], rule),
    )
    expect([hasCanary(kept), kept.includes('"kept"')]).toEqual([false, true])
  })

  it("covers the owner's applied configuration, which a ControllerRevision inherits", () => {
    const owner = { ...deployment({ env }), kind: 'StatefulSet' }
    const revision = { apiVersion: 'apps/v1', kind: 'ControllerRevision', metadata: applied(owner).metadata }
    const kept = stored(record('/registry/controllerrevisions/shop/x', [revision], rule))
    expect([hasCanary(kept), kept.includes('kept')]).toEqual([false, true])
  })

  it.each(['env[name=DB_PASSWORD]', 'env[0]'])(
    'covers containers[0].%s after a webhook has prepended to it',
    (step) => {
      const containers = [{ name: 'proxy' }, { name: 'till', image: 'kept', env: [{ name: 'AGENT' }, ...env] }]
      const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers } }
      const paths = [{ resource: 'deployments', path: `spec.template.spec.containers[0].${step}.value` }]
      const kept = stored(record('/registry/pods/shop/x', [pod], { paths }))
      expect([hasCanary(kept), kept.includes('"image":"kept"')]).toEqual([false, true])
      expect(stored(record('/registry/deployments/shop/x', [deployment({ env })], { paths }))).toContain('"kept"')
    },
  )
})

it.each([
  ['postgresql://shop@/shop', true],
  ['{"alias":"@/components"}', true],
  ['alias:"@/components"', true],
  ['shop:pear@/shop', false],
])('credentialConfigMaps keeps an applied ConfigMap with %s: %s', (url, isKept) => {
  const configMap = applied({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { url } })
  expect(record('/registry/configmaps/shop/x', [configMap], { credentialConfigMaps: true }).value !== null).toBe(isKept)
})

it.each([
  ["['db.pin']", { 'db.pin': canary, mode: 'kept' }],
  ['users[0].pin', { users: [{ pin: canary }, { pin: 'kept' }] }],
  ['users[0].pin', { 'users[0].pin': canary, mode: 'kept' }],
  ['$.users[*].pin', { users: [{ pin: canary, mode: 'kept' }] }],
  ['{.db.pin}', { db: { pin: canary, mode: 'kept' } }],
  ['env[name=DB_PASSWORD].value', { env }],
  ['app.**.env[name=DB_PASSWORD].value', { app: { web: { main: { env } } } }],
  ['**.pin', { app: { pin: canary, mode: 'kept' } }],
])("a profile's secret covers %s", (path, object) => {
  const profiles = [{ name: 'billing', keys: [{ key: 'settings', resource: 'settings', secret: [path] }] }]
  const redactor = createRedactor({ prefixes: [], fingerprintKey, profiles })
  const value = bytes(object)
  const kept = String(redactor.redact(redactor.subjectOf(Buffer.from('/prod/billing/settings'), value), value) ?? value)
  expect([hasCanary(kept), kept.includes('"kept"')]).toEqual([false, true])
})

it('a rule for the spec of an Argo CD Application covers the copies in its status', () => {
  const source = { helm: { values: canary }, path: 'kept' }
  const status = { sync: { comparedTo: { source } }, history: [{ source }] }
  const application = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Application', metadata, spec: { source }, status }
  const kept = stored(
    record('/registry/argoproj.io/applications/shop/x', [application], {
      paths: [{ resource: 'Application', path: 'spec.source.helm' }],
    }),
  )
  expect([hasCanary(kept), kept.match(/kept/g)?.length]).toEqual([false, 3])
})

describe('handling of probable credentials', () => {
  const key = '/registry/deployments/shop/x'
  it.each<[string, Value, Value, string]>([
    [
      key,
      deployment({ args: ['--db-password', 'crumb1'] }),
      deployment({ args: ['--db-password', 'crumb2'] }),
      'till args[1] changed',
    ],
    [key, deployment({ args: ['-v'] }), deployment({ args: ['-v', '--token=crumb'] }), 'till args[…] added'],
    [
      key,
      deployment({ args: ['--level=info'] }),
      deployment({ args: ['--level=debug'] }),
      'till args[0] --level=info → --level=debug',
    ],
    [
      key,
      deployment({ env: [{ name: 'STRIPE_KEY', value: 'a' }] }),
      deployment({ env: [{ name: 'STRIPE_KEY', value: 'b' }] }),
      'env STRIPE_KEY of till changed',
    ],
    ['/app/x', { csrf: { key: 'crumb1' } }, { csrf: { key: 'crumb2' } }, 'csrf.key changed'],
    ['/app/x', { tokens: ['crumb1'] }, { tokens: ['crumb1', 'crumb2'] }, 'tokens[…] added'],
  ])('does not quote them in the summary of %s, case %#', (at, before, after, summary) => {
    expect(record(at, [before, after]).summary).toBe(summary)
  })
})

describe('undecoded bytes', () => {
  const field = (number: number, content: Uint8Array | string) =>
    Buffer.concat([Buffer.of(number * 8 + 2, content.length), Buffer.from(content)])
  const unknownKind = (content: string) =>
    protobufOf(
      'new.k8s.io/v1',
      'Thing',
      'k8s.io.api.core.v1.ConfigMap',
      { metadata },
      field(2, field(6, field(3, content))),
    )
  const newerConfigMap = (content: Uint8Array | string) =>
    protobufOf('v1', 'ConfigMap', 'k8s.io.api.core.v1.ConfigMap', { metadata, data: { a: 'b' } }, field(15, content))
  const key = '/registry/things/shop/x'

  it('count as a spec change, named by field number', () => {
    expect(record(key, [unknownKind('one'), unknownKind('two')])).toMatchObject({
      significance: 'spec',
      summary: 'undecoded field #2.#6.#3 changed',
    })
  })

  it('are never classified with the significance "none" when they change (seed 34)', () => {
    const random = seededRandom(34)
    for (let round = 0; round < 60; round++) {
      const content = bytesOf(random, 1 + Math.floor(random() * 12))
      const before = newerConfigMap(round % 2 === 0 ? content : field(1, content))
      for (let at = before.length - content.length - (round % 2 === 0 ? 2 : 4); at < before.length; at++) {
        const after = Buffer.from(before)
        after[at] ^= 1 << Math.floor(random() * 8)
        expect(record(key, [before, after]).significance, after.toString('hex')).not.toBe('none')
      }
    }
  })

  it('cause full redaction only if a rule path can lead into them', () => {
    expect(
      record(key, [unknownKind(canary)], { paths: [{ resource: 'things', path: 'spec.tls.key' }] }).value,
    ).toBeNull()
    expect(
      stored(record(key, [newerConfigMap('kept')], { paths: [{ resource: 'things', path: 'data.a' }] })),
    ).toContain('"#15":"kept"')
  })

  it.each([
    ['an undecoded field', newerConfigMap('x'), 'undecoded field #15'],
    [
      'a redacted field',
      bytes(deployment({ env: [{ name: 'A', value: `http://u:${canary}@h` }] })),
      'redacted field spec.template.spec.containers[0].env[0].value',
    ],
  ])('comments out an object with %s in a rollback file', (_name, value, reason) => {
    const row = { ...change({ revision: 1n, value: record(key, [value]).value }), epoch: 1 }
    const { text, kind } = restorePart(row, { isExisting: true, object: null }, false)
    expect(text).toContain(reason)
    expect([kind, text.split('\n').filter((line) => !/^(#|$)/.test(line))]).toEqual(['withheld', []])
  })
})

it('reports a reordered list of named elements as a change', () => {
  const described = record('/registry/deployments/shop/x', [deployment({ env }), deployment({ env: env.toReversed() })])
  expect(described).toMatchObject({
    significance: 'spec',
    summary: 'spec.template.spec.containers[till].env reordered',
  })
})

it.each([
  ['/openshift.io/routes/shop/web', 'route.openshift.io', 'routes', 'shop'],
  ['/openshift.io/oauth/clients/web', 'oauth.openshift.io', 'oauthclients', null],
  ['/openshift.io/useridentities/web', 'user.openshift.io', 'identities', null],
])('parses %s to the resource name in the audit log', (key, group, plural, namespace) => {
  expect(parseKey(Buffer.from(key), [])).toEqual({
    resource: recordedResource({ group, plural }),
    group,
    namespace,
    name: 'web',
  })
})

it('redacts the whole value if a duplicate key hides the field of a rule', () => {
  const paths = [{ keyPrefix: '/app/', path: 'db.password' }]
  expect(stored(record('/app/a', [`{"db":{"password":"${canary}"},"db":{}}`], { paths }))).toBeNull()
  expect(stored(record('/app/a', ['{ "db": {"user": "a\\"b"} }'], { paths }))).toContain('user')
})

it('does not apply an object that has a placeholder in a map key', () => {
  const object = { apiVersion: 'a.example/v1', kind: 'A', metadata, spec: { [`https://u:${canary}@h/`]: 'main' } }
  const key = '/registry/a.example/as/shop/x'
  const row = change({ key: Buffer.from(key), ...record(key, [object]) })
  expect(restorePart(row, { isExisting: false, object: null }, true).kind).toBe('withheld')
})
