// @module-tag slow

import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { adaptManifest } from '../../../scripts/packedManifest.mjs'

const projectDir = path.resolve(import.meta.dirname, '../../..')
const bundle = ['bundle/dist/etcdscope.js', 'bundle/.next/BUILD_ID', 'bundle/THIRD_PARTY_NOTICES.txt']

/** Runs the real `npm pack` and the project's `postpack` script on a small package. */
function pack(purpose: 'tarball' | 'checkout', files: readonly string[], ...flags: string[]) {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-pack-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const name of ['bundle/dist', 'bundle/.next', 'out']) mkdirSync(path.join(folder, name), { recursive: true })
  for (const name of files) writeFileSync(path.join(folder, name), name)
  const project = JSON.parse(readFileSync(path.join(projectDir, 'package.json'), 'utf8'))
  const postpack = project.scripts.postpack.replace(/scripts\/\S+/, (file) => `"${path.join(projectDir, file)}"`)
  const original = JSON.stringify({ ...project, version: '1.0.0', scripts: { prepare: 'exit 0', postpack } })
  const manifest = path.join(folder, 'package.json')
  writeFileSync(manifest, original)
  adaptManifest(manifest, purpose)
  const env = { PATH: process.env.PATH, HOME: folder }
  const args = ['pack', '--offline', '--no-update-notifier', ...flags]
  const { status, stderr } = spawnSync('npm', args, { cwd: folder, env, encoding: 'utf8' })
  expect(readFileSync(manifest, 'utf8')).toBe(original)
  const tarballs = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.tgz'))
  return { status, stderr, tarballs }
}

it('keeps a correct tarball, and restores package.json', () => {
  const packed = pack('tarball', bundle, '--pack-destination', 'out')
  expect(packed).toMatchObject({ status: 0, tarballs: ['out/etcdscope-1.0.0.tgz'] })
})

it('fails and deletes the tarball if another command restored package.json too early', () => {
  const stderr = expect.stringContaining('was deleted, because its package.json still has "dependencies"')
  expect(pack('checkout', bundle)).toEqual({ status: 1, stderr, tarballs: [] })
})

it('fails and deletes the tarball if the bundle was still being written', () => {
  const stderr = expect.stringContaining('it lacks bundle/THIRD_PARTY_NOTICES.txt')
  expect(pack('tarball', bundle.slice(0, -1))).toEqual({ status: 1, stderr, tarballs: [] })
})
