import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { createDescriber } from '@/lib/applications'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import type { Described } from '@/lib/kubernetes'
import { objectTypeOf } from '@/lib/kubernetes/decode/objectType'
import { resolveTypedResource } from '@/lib/kubernetes/decode/typedResource'
import { embeddedSecretIn } from '@/lib/kubernetes/redact/embeddedSecrets'
import { readRecordedHistory } from '../../support/history/recordedHistory'

const canary = 'hunter2-canary'
type Redact = Parameters<typeof redactOf>[0]['redact']

function describer(redact?: Redact) {
  return createDescriber({
    prefixes: [],
    fingerprintKey: Buffer.alloc(32, 7),
    redact: redactOf({ redact }, (...path) => path.join('.')),
  })
}

function put(redact: Redact, key: string, value: unknown, previous: unknown = null): Described {
  const bytes = (part: unknown) => Buffer.from(typeof part === 'string' ? part : JSON.stringify(part))
  return describer(redact).describe({
    op: 'put',
    key: Buffer.from(key),
    value: bytes(value),
    created: previous === null,
    leaseId: 0n,
    previous: previous === null ? null : bytes(previous),
    previousFingerprint: null,
  })
}

/** Renders the stored description with its value as text. */
const storedText = (described: Described) =>
  inspect({ ...described, value: Buffer.from(described.value ?? []).toString() }, { depth: null })

const object = (kind: string, apiVersion: string, part: object) => ({
  apiVersion,
  kind,
  metadata: { name: 'x' },
  ...part,
})
const token = object('Token', 'example.io/v1', { spec: { value: canary } })
const tokenKey = '/registry/example.io/tokens/default/t1'

describe('a resource rule', () => {
  it.each([
    'Token',
    'tokens',
    'TOKEN',
    'Tokens.example.io',
    'tokens.v1.example.io',
    'Token.example.io',
    'example.io/tokens',
    'example.io/v1/tokens',
    'example.io/v1/Token',
    'example.io/v1, Kind=Token',
    '/apis/example.io/v1/tokens',
    '/registry/example.io/tokens',
    ' "tokens" ',
    '*.example.io',
    '*',
  ])('matches when written as %s', (typed) => {
    for (const key of [tokenKey, '/another-prefix/example.io/tokens/default/t1']) {
      if (key !== tokenKey && typed.startsWith('/registry')) continue
      const described = put({ resources: [typed] }, key, token)
      expect(described.value).toBeNull()
      expect(storedText(described)).not.toContain(canary)
    }
  })

  it.each([
    ['Policy', 'policies'],
    ['Gateway', 'gateways'],
    ['Ingress', 'ingresses'],
    ['Redis', 'redis'],
    ['Person', 'people'],
  ])('matches the kind %s regardless of its plural', (kind, plural) => {
    const value = object(kind, 'example.io/v1', { spec: canary })
    expect(put({ resources: [kind] }, `/registry/example.io/${plural}/x`, value).value).toBeNull()
    expect(put({ resources: [`${kind}.example.io`] }, `/registry/example.io/${plural}/x`, value).value).toBeNull()
  })

  it.each(['cm', 'ConfigMap', 'configmaps', 'v1/configmaps'])('matches a built-in kind written as %s', (typed) => {
    const value = object('ConfigMap', 'v1', { data: { a: canary } })
    expect(put({ resources: [typed] }, '/registry/configmaps/shop/x', value).value).toBeNull()
  })

  it.each(['tokens.other.io', 'tokenreviews', 'configmaps', 'other.io/v1/Token'])(
    'does not match a Token when written as %s',
    (typed) => {
      expect(put({ resources: [typed] }, tokenKey, token).value).not.toBeNull()
    },
  )
})

it.each([
  ['deploy', ['deployments']],
  ['Deployment', ['deployments']],
  ['deployments.apps', ['deployments']],
  ['deployments', ['deployments']],
  ['Database', ['databases.a.io', 'databases.b.io']],
  ['databases.b.io', ['databases.b.io']],
  ['/app', ['/app']],
  ['no such thing', ['no such thing']],
])('resolves the filter %s to %j', (typed, resources) => {
  const known = ['/app', 'databases.a.io', 'databases.b.io', 'deployments', 'pods']
  expect(resolveTypedResource(typed, known)).toEqual(resources)
})

describe('a key prefix rule', () => {
  it.each(['/app/tokens/', 'app/tokens/', '/app/tokens/*', 'app/tokens/**', "'/app/tokens/'", '/app/tokens'])(
    'matches with or without a leading slash or Kubernetes prefix when written as %s',
    (typed) => {
      for (const key of ['/app/tokens/x', 'app/tokens/x', '/registry/app/tokens/x']) {
        expect(put({ keyPrefixes: [typed] }, key, canary).value).toBeNull()
      }
      expect(put({ keyPrefixes: [typed] }, '/my/app/tokens/x', canary).value).not.toBeNull()
    },
  )
})

const database = (spec: object, annotations = {}) => ({
  ...object('Database', 'db.acme.example/v1', { spec }),
  metadata: { name: 'main', annotations },
})
const databaseKey = '/registry/db.acme.example/databases/default/main'

describe('a path rule', () => {
  const spec = { size: 'small', password: canary, users: [{ name: 'app', password: canary }] }
  it.each([
    [['{.spec.password}', '/spec/users/*/password']],
    [['$.spec.password', 'spec.users[].password']],
    [['spec/password', 'spec/users/password']],
    [['.spec.Password', 'spec.users.password']],
    [['/spec/password', 'spec.users[0].password']],
    [['spec.*.password', 'spec.password']],
  ])('matches when written as %j', (paths) => {
    const redact = { paths: paths.map((path) => ({ resource: 'Database', path })) }
    const described = put(redact, databaseKey, database(spec))
    expect(storedText(described)).not.toContain(canary)
    expect(storedText(described)).toContain('"size":"small"')
    expect(storedText(described)).toContain('"name":"app"')
  })

  it.each([
    ['dots in a name', 'data.db.url', { 'db.url': canary }],
    ['a slash in a name', 'data.example.io/token', { 'example.io/token': canary }],
    ['a leading dot', 'data..dockerconfigjson'.replace('..', '.\\.'), { '.dockerconfigjson': canary }],
    ['a field of YAML in a file', 'data.app.yaml.db.password', { 'app.yaml': `db:\n  password: ${canary}\n` }],
    ['a field of JSON in any file', 'data.*.password', { 'app.json': `{"password":"${canary}"}` }],
  ])('matches despite %s', (_, path, data) => {
    const value = object('ConfigMap', 'v1', { data: { ...data, mode: 'fast' } })
    const described = put({ paths: [{ resource: 'cm', path }] }, '/registry/configmaps/shop/x', value)
    expect(storedText(described)).not.toContain(canary)
    expect(storedText(described)).toContain('"mode":"fast"')
  })

  it('redacts copies in annotations, and entire annotations that cannot be parsed', () => {
    const copies = {
      'kapp.k14s.io/original': JSON.stringify({ spec: { password: canary } }),
      'objectset.rio.cattle.io/applied': `H4sI${canary}`,
      note: 'kept',
    }
    const redact = { paths: [{ resource: 'databases', path: 'spec.password' }] }
    const described = put(redact, databaseKey, database({ password: canary }, copies))
    expect(storedText(described)).not.toContain(canary)
    expect(storedText(described)).toContain('"note":"kept"')
  })

  // The operators of Banzai Cloud write such a file. This one contains {"spec":{"password":"pear"}}.
  const zippedCopy =
    'UEsDBBQAAAAIAG0kJF6OFgP8HgAAABwAAAAIAAAAb3JpZ2luYWyrViouSE1WsqpWKkgsLi7PL0pRslIqSE0sUqqtBQBQSwECFAMUAAAACABtJCRejhYD/B4AAAAcAAAACAAAAAAAAAAAAAAAgAEAAAAAb3JpZ2luYWxQSwUGAAAAAAEAAQA2AAAARAAAAAAA'

  it.each([
    ['a ZIP file', zippedCopy, false],
    ['base64', btoa(JSON.stringify({ spec: { password: canary } })), false],
    ['base64 without the field', btoa(JSON.stringify({ spec: { size: 1 } })), true],
    ['base64 that is not JSON', btoa('{"spec" is a word'), true],
  ])('redacts a copy in an annotation only if it can have the field: %s', (_, copy, isKept) => {
    const redact = { paths: [{ resource: 'databases', path: 'spec.password' }] }
    const value = database({ password: canary }, { 'banzaicloud.com/last-applied': copy })
    expect(storedText(put(redact, databaseKey, value)).includes(copy)).toBe(isKept)
  })

  it('finds an element at another index in an annotation, and keeps the other elements of the object', () => {
    const applied = { spec: { args: ['--pin', canary], codes: { 2: 'two', 3: 'three' } } }
    const copies = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(applied) }
    const paths = ['spec.args[2]', 'spec.codes.2'].map((path) => ({ resource: 'databases', path }))
    const stored = storedText(put({ paths }, databaseKey, database({ args: ['-v', '--pin', canary] }, copies)))
    expect(stored).not.toContain(canary)
    expect(stored).toContain('"args":["-v","--pin","redacted')
    expect([stored.includes('two'), stored.includes('three')]).toEqual([false, true])
  })

  it('redacts the copies in the status if the path contains a pod template', () => {
    const source = { values: { template: { spec: { containers: [{ name: 'runner', args: [canary] }] } } } }
    const status = { history: [{ source }] }
    const value = object('Application', 'argoproj.io/v1alpha1', { spec: { source }, status, operation: { source } })
    const paths = [{ resource: 'applications', path: 'spec.source.values.template.spec.containers[*].args' }]
    const stored = storedText(put({ paths }, '/registry/argoproj.io/applications/shop/x', value))
    expect(stored).not.toContain(canary)
    expect(stored.match(/runner/g)).toHaveLength(3)
  })

  it('does not quote a previous version that was stored before the rule existed', () => {
    const redact = { paths: [{ resource: 'databases', path: 'spec.login' }] }
    const change = [database({ login: `${canary}2`, size: 2 }), database({ login: canary, size: 1 })] as const
    expect(put(undefined, databaseKey, ...change).summary).toContain(canary)
    const described = put(redact, databaseKey, ...change)
    expect(described.summary).toContain('size 1 → 2')
    expect(storedText(described)).not.toContain(canary)
  })
})

describe('detection of embedded Secrets', () => {
  const secret = { kind: 'Secret', apiVersion: 'v1', metadata: { name: 'x' }, data: { p: canary } }
  const yaml = `apiVersion: v1\nkind: Secret\nmetadata:\n  name: x\nstringData:\n  p: ${canary}\n`
  it.each([
    ['a list', '/backup/all', { apiVersion: 'v1', kind: 'List', items: [{ kind: 'Pod' }, secret] }],
    ['a list of Secrets', '/backup/all', { kind: 'SecretList', items: [{ metadata: {}, data: { p: canary } }] }],
    ['kubectl output', '/backup/x', JSON.stringify({ apiVersion: 'v1', data: { p: canary }, kind: 'Secret' }, null, 2)],
    ['long data before the kind', '/b/x', { data: { a: 'a'.repeat(999), p: canary }, kind: 'Secret', metadata: {} }],
    ['YAML', '/backup/x.yaml', yaml],
    [
      'a manifest that a controller distributes',
      '/registry/work.open-cluster-management.io/manifestworks/edge/x',
      object('ManifestWork', 'work.open-cluster-management.io/v1', { spec: { workload: { manifests: [secret] } } }),
    ],
    ['a file of a ConfigMap', '/registry/configmaps/shop/x', object('ConfigMap', 'v1', { data: { 'x.yaml': yaml } })],
    [
      'a copy in an annotation',
      '/registry/example.io/bundles/x',
      { ...object('Bundle', 'example.io/v1', {}), metadata: { annotations: { copy: JSON.stringify(secret) } } },
    ],
  ])('redacts %s without any rule', (_, key, value) => {
    const described = put(undefined, key, value)
    expect(described.value).toBeNull()
    expect(storedText(described)).not.toContain(canary)
  })

  it('ignores a reference to a Secret', () => {
    const spec = { secretRef: { kind: 'Secret', name: 'x' }, data: { mode: 'fast' } }
    expect(put(undefined, tokenKey, object('Token', 'example.io/v1', { spec })).value).not.toBeNull()
    expect(put(undefined, '/notes', 'The kind: Secret is redacted.').value).not.toBeNull()
  })

  it('has no false positives in the recorded cluster', () => {
    const matching = readRecordedHistory().filter(
      ({ key, value }) => !key.includes('/secrets/') && embeddedSecretIn(value, objectTypeOf(value)) !== null,
    )
    expect(matching.map(({ key }) => key.toString())).toEqual([])
  })
})
