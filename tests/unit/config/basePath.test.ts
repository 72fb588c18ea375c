import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { checkBasePath, parseBasePath, requestedBasePath } from '@/lib/config/basePathSetting'
import { externalAddress } from '@/lib/config/server/externalAddress'
import { openapiDocument } from '@/lib/contract/api/openapi'
import { allHistoryHref, screenHref } from '@/lib/contract/api/pages'
import { setBasePath, withBasePath } from '@/lib/core/basePath'
import { safeRedirectPath } from '@/lib/core/safeRedirectPath'
import { removePrefix, restorePrefix } from '@/lib/http/requestPrefix'

it.each([
  ['/', ''],
  ['etcdscope', '/etcdscope'],
  ['/tools/etcd-scope/', '/tools/etcd-scope'],
  ['/clusters/prod', '/clusters/prod'],
])('the base path %s is read as "%s"', (text, expected) => expect(parseBasePath(text, 'X')).toBe(expected))

it.each(['/a b', '/../a', '/a?b', 'https://tools.example/a', '/api', '/c/x', '/metrics'])(
  'the base path %s is rejected',
  (text) => expect(() => parseBasePath(text, 'X')).toThrow(/^X (must have a path|cannot have the path)/),
)

it('the environment takes precedence over .env', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'etcdscope-base-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  expect(requestedBasePath({ ETCDSCOPE_BASE_PATH: '' }, cwd)).toBe(null)
  writeFileSync(join(cwd, '.env'), '\uFEFFETCDSCOPE_BASE_PATH="/scope/"\r\n')
  expect(requestedBasePath({}, cwd)).toBe('/scope')
  expect(requestedBasePath({ ETCDSCOPE_BASE_PATH: '/' }, cwd)).toBe('')
})

it('the external URL keeps its path, without the trailing slash', () => {
  const { externalUrls } = externalAddress({ ETCDSCOPE_EXTERNAL_URL: 'tools.example/etcdscope/' }, null)
  expect(externalUrls).toEqual(['https://tools.example/etcdscope'])
  expect(() => checkBasePath('/etcdscope', null, externalUrls)).not.toThrow()
})

it.each([
  ['', null, ['https://a.example/scope'], 'built for the path /. Run "ETCDSCOPE_BASE_PATH=/scope npm start"'],
  ['/scope', null, ['https://a.example'], 'built for the path /scope. Run "ETCDSCOPE_BASE_PATH=/ npm start"'],
  ['', '/scope', [], 'ETCDSCOPE_BASE_PATH is /scope, but the web UI was built for the path /.'],
  ['/a', null, ['https://a.example/a', 'https://b.example'], 'All external URLs must have the same path.'],
])('a build for "%s" does not match %s and %j', (built, requested, urls, message) => {
  expect(() => checkBasePath(built, requested, urls)).toThrow(message)
})

it.each([
  ['/scope', '/', '/scope'],
  ['/scope/', '/', '/scope'],
  ['/scope/?range=1h', '/?range=1h', '/scope?range=1h'],
  ['/scope?range=1h', '/?range=1h', '/scope?range=1h'],
  ['/scope/api/v1/clusters', '/api/v1/clusters', '/scope/api/v1/clusters'],
  ['/readyz', '/readyz', '/scope/readyz'],
  ['/scopes', '/scopes', '/scope/scopes'],
])('a request for %s is checked as %s and reaches Next.js as %s', (url, checked, forNext) => {
  const request = { url, headers: { 'x-forwarded-prefix': '//other.example' } } as unknown as IncomingMessage
  removePrefix(request, '/scope')
  expect(request.url).toBe(checked)
  restorePrefix(request, '/scope')
  expect(request).toEqual({ url: forNext, headers: { 'x-forwarded-prefix': '/scope' } })
})

it('a link gets the base path once', () => {
  expect(withBasePath(withBasePath('/c/scope/keys', '/scope'), '/scope')).toBe('/scope/c/scope/keys')
})

it("the server's links have the base path that is set after their modules have loaded", () => {
  setBasePath('/scope')
  onTestFinished(() => setBasePath(''))
  expect([screenHref('prod', 'members'), allHistoryHref({})]).toEqual(['/scope/c/prod/members', '/scope/history'])
  expect(openapiDocument('1')).toMatchObject({ servers: [{ url: '/scope' }] })
  expect(safeRedirectPath('/scope/c/prod/keys')).toBe('/c/prod/keys')
})

it('the web UI has no absolute path that bypasses the base path', () => {
  const app = join(import.meta.dirname, '../../../app')
  const absolutePath = /(\b(href|src|action)=\{?|(fetch|EventSource|location\.(assign|replace)|window\.open)\()['"`]\//
  const files = readdirSync(app, { recursive: true, encoding: 'utf8' }).filter((file) => /\.tsx?$/.test(file))
  expect(files.filter((file) => absolutePath.test(readFileSync(join(app, file), 'utf8')))).toEqual([])
})
