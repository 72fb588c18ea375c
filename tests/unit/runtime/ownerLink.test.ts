import { chmodSync, chownSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { loadOwnerKey, ownerKeyPath } from '@/lib/runtime/ownerKey'
import { mayLogLink, recognizesBrowser, writeRedirectFile } from '@/lib/runtime/ownerLink'
import { isPosix } from '../../support/isPosix'
import { temporaryFolder } from '../store/testDatabase'

it.each([
  ['a terminal or the journal', 'other', 0o620n, [true, true]],
  ['a pipe', 'pipe', 0o600n, [false, true]],
  ['a private file', 'file', 0o600n, [true, true]],
  ['a file of the group', 'file', 0o640n, [false, false]],
  ['a public file', 'file', 0o604n, [false, false]],
])('decides whether %s gets the link, if it is optional and if it is needed', (_, kind, mode, expected) => {
  const output = { isFile: () => kind === 'file', isFIFO: () => kind === 'pipe', mode }
  expect([mayLogLink(false, output), mayLogLink(true, output)]).toEqual(expected)
})

it('does not expect the socket to identify a browser of Windows', () => {
  expect(recognizesBrowser({ WSL_DISTRO_NAME: 'Debian' })).toBe(false)
})

it('replaces a public redirect file with a private one', () => {
  const dataDir = temporaryFolder()
  writeFileSync(path.join(dataDir, 'open.html'), '', { mode: 0o644 })
  const file = writeRedirectFile(dataDir, 'http://localhost/"<#owner=1')
  expect(readFileSync(file, 'utf8')).toContain('url=http://localhost/&#34;&#60;#owner=1"')
  if (isPosix) expect(statSync(file).mode & 0o777).toBe(0o600)
})

it('keeps the key, unless another account can know it', { tags: ['accounts'] }, () => {
  const dataDir = temporaryFolder()
  const load = () => loadOwnerKey(dataDir, () => {}).toString('hex')
  const keys = [load()]
  expect(load()).toBe(keys[0])
  chmodSync(ownerKeyPath(dataDir), 0o644)
  keys.push(load())
  chownSync(ownerKeyPath(dataDir), 4_242, 4_242)
  keys.push(load(), load())
  expect(new Set(keys).size).toBe(3)
})

it('has a key even if it cannot be saved, and warns', () => {
  const lines: string[] = []
  expect(loadOwnerKey(path.join(temporaryFolder(), 'missing'), (line) => lines.push(line))).toHaveLength(32)
  expect(lines).toEqual([expect.stringContaining('admin-link will not work')])
})
