import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { environmentScope } from '@/lib/config/clusters/scopeSettings'
import { loadSettings } from '@/lib/config/loadSettings'
import { scopeFilter } from '@/lib/kubernetes'

it('treats order, repetition, spaces and a trailing star as the same scope', () => {
  expect(environmentScope({ ETCDSCOPE_INCLUDE: ' /b/*, /a/ ,/a/x/,/b/,' })?.include).toEqual(['/a/', '/b/'])
  expect(environmentScope({ ETCDSCOPE_INCLUDE: ' ' })).toBeUndefined()
})

it.each([
  [{ ETCDSCOPE_INCLUDE: '/a/*/b' }, 'Use a key prefix without wildcards'],
  [{ ETCDSCOPE_NAMESPACES: 'team-*' }, 'Use the exact name of a namespace'],
  [{ ETCDSCOPE_INCLUDE: '/a/b', ETCDSCOPE_EXCLUDE: '/a' }, 'contains /a/b, which is also excluded'],
])('rejects %o', (env, message) => {
  expect(() => environmentScope(env)).toThrow(message)
})

it.each([
  [{ ETCDSCOPE_NAMESPACES: 'shop' }, ['/registry/pods/shop/a']],
  [{ ETCDSCOPE_EXCLUDE_NAMESPACES: 'shop' }, ['/registry/pods/shop-b/a', '/registry/minions/shop', '/app/shop/a']],
  [{ ETCDSCOPE_EXCLUDE: '/registry/pods/' }, ['/registry/minions/shop', '/app/shop/a']],
])('%o records %o', (env, recorded) => {
  const keys = ['/registry/pods/shop/a', '/registry/pods/shop-b/a', '/registry/minions/shop', '/app/shop/a']
  const isRecorded = scopeFilter(environmentScope(env), ['/registry'])
  expect(keys.filter((key) => isRecorded(Buffer.from(key)))).toEqual(recorded)
})

it('applies the scope variables to the cluster from the environment, and rejects them if a file has clusters', () => {
  const cwd = mkdtempSync(path.join(tmpdir(), 'etcdscope-scope-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const load = (yaml: string, env = {}) => {
    writeFileSync(path.join(cwd, 'a.yaml'), yaml)
    return loadSettings({ ETCDSCOPE_CONFIG: 'a.yaml', ETCDSCOPE_EXCLUDE: '/a', ...env }, { cwd })
  }
  expect(load('profiles: [{ name: p, keys: [{ key: k }] }]', { ETCDCTL_ENDPOINTS: 'a:1' }).clusters).toMatchObject([
    { scope: { exclude: ['/a'] }, profiles: [{ name: 'p' }] },
  ])
  expect(() => load('clusters: [{ name: a, endpoints: "a:1" }]')).toThrow('Set scope in the file instead')
})
