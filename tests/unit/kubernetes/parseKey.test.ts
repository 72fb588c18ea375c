import { describe, expect, it } from 'vitest'
import { isSecretKeyText, keyPrefixes, parseKey, plainResourceOfText } from '@/lib/kubernetes/decode/parseKey'
import { readRecordedHistory } from '../../support/history/recordedHistory'

const bytes = (text: string) => Buffer.from(text)

describe('parseKey', () => {
  it.each([
    ['/registry/deployments/shop/web', 'deployments', 'apps', 'shop', 'web'],
    ['/registry/pods/shop/web-1', 'pods', '', 'shop', 'web-1'],
    ['/registry/minions/node-1', 'nodes', '', null, 'node-1'],
    ['/registry/services/specs/shop/web', 'services', '', 'shop', 'web'],
    ['/registry/services/endpoints/shop/web', 'endpoints', '', 'shop', 'web'],
    ['/registry/controllers/shop/old', 'replicationcontrollers', '', 'shop', 'old'],
    ['/registry/ingress/shop/web', 'ingresses', 'networking.k8s.io', 'shop', 'web'],
    ['/registry/clusterroles/system:node', 'clusterroles', 'rbac.authorization.k8s.io', null, 'system:node'],
    [
      '/registry/apiextensions.k8s.io/customresourcedefinitions/a.b.c',
      'customresourcedefinitions',
      'apiextensions.k8s.io',
      null,
      'a.b.c',
    ],
    ['/registry/apiregistration.k8s.io/apiservices/v1.apps', 'apiservices', 'apiregistration.k8s.io', null, 'v1.apps'],
    [
      '/registry/db.acme.example/databases/data/orders',
      'databases.db.acme.example',
      'db.acme.example',
      'data',
      'orders',
    ],
    ['/registry/acme.example/sites/eu', 'sites.acme.example', 'acme.example', null, 'eu'],
    ['/registry/masterleases/10.0.0.1', 'masterleases', '', null, '10.0.0.1'],
    ['/registry/peerserverleases/apiserver-x', 'peerserverleases', '', null, 'apiserver-x'],
    ['/registry/ranges/serviceips', 'ranges', '', null, 'serviceips'],
    ['/registry/brandnewthings/shop/x', 'brandnewthings', '', 'shop', 'x'],
    ['/registry/brandnewthings/x', 'brandnewthings', '', null, 'x'],
    ['/kubernetes.io/pods/shop/web-1', 'pods', '', 'shop', 'web-1'],
    ['/other/pods/shop/web-1', 'pods', '', 'shop', 'web-1'],
  ])('parses %s', (key, resource, group, namespace, name) => {
    expect(parseKey(bytes(key), ['/other/'])).toEqual({ resource, group, namespace, name })
  })

  it.each([
    ['compact_rev_key'],
    ['/registry/health'],
    ['/registry'],
    ['/registry/'],
    ['/registrypods/a/b'],
    ['/registry/pods//web'],
    ['/registry/pods/web'],
    ['/registry/a/b/c/d'],
    ['/app/config'],
    [''],
  ])('returns null for %s', (key) => {
    expect(parseKey(bytes(key), [])).toBeNull()
  })

  it('returns null for a binary key', () => {
    expect(parseKey(Buffer.concat([bytes('/registry/pods/a/'), Buffer.from([0xff, 0])]), [])).toBeNull()
  })

  it('parses every key of the recording', () => {
    const without = readRecordedHistory().filter((event) => parseKey(event.key, ['/registry']) === null)
    expect([...new Set(without.map((event) => event.key.toString()))]).toEqual([])
  })
})

describe('isSecretKeyText', () => {
  it.each([
    ['/registry/secrets/shop/db', true],
    ['/kubernetes.io/secrets/shop/db', true],
    ['kubernetes.io/secrets/shop/db', true],
    ['/tenant-7/secrets/shop/db', true],
    ['/tenant-8/secrets/shop/db', true],
    ['tenant-8/secrets/shop/db', true],
    ['/registry/secrets/', true],
    ['/registry/secretstores/shop/db', false],
    ['/registry/configmaps/secrets/db', false],
    ['/unknown/secrets/shop/db', false],
  ])('classifies %s as %s', (key, secret) => {
    expect(isSecretKeyText(key, keyPrefixes(['/tenant-7', 'tenant-8/']))).toBe(secret)
  })

  it('recognises a Secret key that contains binary bytes', () => {
    expect(isSecretKeyText('/registry/secrets/a/\xff', keyPrefixes([]))).toBe(true)
  })
})

describe('plainResourceOfText', () => {
  it.each([
    ['/app/config/a', '/app'],
    ['app/config', 'app'],
    ['/app', null],
    ['user-1', null],
    [`/${'x'.repeat(200)}/a`, null],
  ])('labels %s by its first path segment, if it has a usable one', (key, label) => {
    expect(plainResourceOfText(key)).toBe(label)
  })
})
