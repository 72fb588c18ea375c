// @module-tag slow

import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { pack } from 'tar-stream'
import { expect, it, onTestFinished } from 'vitest'
import { packagesOf } from '@/scripts/lockedPackages.mjs'

/** The real npm installs a small project from a registry on loopback. */

const version = '1.0.0'
const manifest = {
  dependencies: { '@shop/library': version, alias: `npm:original@${version}` },
  devDependencies: { esbuild: version, vitest: version },
}

async function published(name: string, address: string, installedAs = name) {
  const archive = pack()
  archive.entry({ name: 'package/package.json' }, JSON.stringify({ name, version }))
  archive.finalize()
  const tarball = gzipSync(await buffer(archive))
  const integrity = `sha512-${createHash('sha512').update(tarball).digest('base64')}`
  return { name, address, installedAs, tarball, integrity }
}

const packages = await Promise.all([
  published('@shop/library', '/scoped/@shop/library/-/library-1.0.0.tgz'),
  published('esbuild', '/npm/esbuild/-/esbuild-1.0.0.tgz'),
  published('original', '/npm/original/-/original-1.0.0.tgz', 'alias'),
  published('vitest', '/npm/vitest/-/vitest-1.0.0.tgz'),
])
const addresses = packages.map(({ address }) => address)

async function startRegistry({ tarballFolder = '', isTampered = false } = {}) {
  const requests: string[] = []
  const responses = new Map<string, string | Buffer>()
  const server = createServer((request, response) => {
    const address = decodeURIComponent(request.url)
    requests.push(address)
    response.writeHead(responses.has(address) ? 200 : 404).end(responses.get(address))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  for (const { name, address, tarball } of packages) {
    const moved = address.replace('/-/', `/-/${tarballFolder}`)
    const versions = { [version]: { name, version, dist: { tarball: `${url}${moved}` } } }
    responses.set(address.split('/-/')[0], JSON.stringify({ name, versions }))
    responses.set(moved, isTampered ? packages[0].tarball : tarball)
  }
  return { url, requests }
}

function createClone(registry: string) {
  const cwd = mkdtempSync(path.join(tmpdir(), 'etcdscope-install-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const at = (name: string) => path.join(cwd, name)
  const locked = packages.map(({ name, installedAs, integrity }) => [
    `node_modules/${installedAs}`,
    { ...(name !== installedAs && { name }), version, integrity, dev: name in manifest.devDependencies },
  ])
  const lock = JSON.stringify({ lockfileVersion: 3, packages: { '': manifest, ...Object.fromEntries(locked) } })
  cpSync(path.resolve(import.meta.dirname, '../../../scripts'), at('scripts'), { recursive: true })
  writeFileSync(at('package.json'), JSON.stringify(manifest))
  writeFileSync(at('package-lock.json'), lock)
  writeFileSync(at('.npmrc'), `@shop:registry=${registry}/scoped\nnoproxy=127.0.0.1\nfetch-retries=0\n`)
  const env = {
    PATH: process.env.PATH,
    HOME: at('home'),
    npm_config_cache: at('cache'),
    npm_config_registry: `${registry}/npm/`,
  }
  return {
    async install(testTools: boolean) {
      const script = `import('./scripts/install.mjs').then((one) => one.ensureInstalled({ testTools: ${testTools} }))`
      const { stderr } = await promisify(execFile)(process.execPath, ['-e', script], { cwd, env })
      expect(readFileSync(at('package-lock.json'), 'utf8')).toBe(lock)
      return stderr
    },
    missing: () => packages.map((one) => one.installedAs).filter((name) => !existsSync(at(`node_modules/${name}`))),
  }
}

it('downloads no description, and keeps a complete installation for a start', async () => {
  const { url, requests } = await startRegistry()
  const { install, missing } = createClone(url)
  await install(true)
  expect(new Set(requests)).toEqual(new Set(addresses))
  expect(await install(false)).not.toContain('Installing')
  expect(missing()).toEqual([])
})

it('leaves the test tools out of a start, and adds only them for the tests', async () => {
  const { url, requests } = await startRegistry()
  const { install, missing } = createClone(url)
  await install(false)
  expect(new Set(requests.splice(0))).toEqual(new Set(addresses.slice(0, -1)))
  expect(await install(false)).not.toContain('Installing')
  expect(missing()).toEqual(['vitest'])
  await install(true)
  expect(missing()).toEqual([])
  expect(requests.filter((address) => !address.includes('vitest'))).toEqual([])
})

it('uses registries whose addresses npm does not print', async () => {
  const { url, requests } = await startRegistry()
  const { install, missing } = createClone(url.replace('//', '//user:sesame@'))
  expect(await install(false)).not.toContain('failed')
  expect(new Set(requests)).toEqual(new Set(['/scoped/@shop/library', ...addresses.slice(0, -1)]))
  expect(missing()).toEqual(['vitest'])
})

it('has no address in the lock file of the project', () => {
  const locked = Object.entries(packagesOf('package-lock.json'))
  expect(locked.length).toBeGreaterThan(100)
  expect(locked.filter(([, { resolved, integrity, inBundle }]) => resolved || !(integrity || inBundle))).toEqual([])
})

it('installs from a registry with unusual addresses', async () => {
  const { install, missing } = createClone((await startRegistry({ tarballFolder: 'files/' })).url)
  expect(await install(true)).toContain('The direct download failed.')
  expect(missing()).toEqual([])
})

it('rejects a package that differs from its locked hash', async () => {
  const { install, missing } = createClone((await startRegistry({ isTampered: true })).url)
  await expect(install(true)).rejects.toThrow('EINTEGRITY')
  expect(missing()).toContain('esbuild')
})
