import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '@/lib/core/errors'
import { loadFingerprintKey, prepareDataFolder } from '@/lib/runtime/dataFolder'
import { isPosix } from '../../support/isPosix'

let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'etcdscope-data-'))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

function captureMessage(run: () => unknown): string {
  try {
    run()
  } catch (error) {
    if (error instanceof AppError && error.code === 'STORE_UNWRITABLE') return error.message
    throw error
  }
  throw new Error('was accepted')
}

describe('the data directory', () => {
  it('is created with its parents, and is accessible only to the owner', () => {
    const deep = join(folder, 'a/b')
    prepareDataFolder(deep)
    if (isPosix) expect(statSync(deep).mode & 0o777).toBe(0o700)
    prepareDataFolder(deep)
  })

  it.runIf(isPosix)('is named in the error if it cannot be created', () => {
    writeFileSync(join(folder, 'file'), '')
    const path = join(folder, 'file/data')
    expect(captureMessage(() => prepareDataFolder(path))).toBe(
      `The data directory ${path} is not writable (ENOTDIR). Make it writable or set DATABASE_URL to another location.`,
    )
  })
})

describe('the fingerprint key', () => {
  it('generates 32 bytes once, readable only by the owner', () => {
    const first = loadFingerprintKey({ dataDir: folder, fingerprintKey: null })
    expect(first).toHaveLength(32)
    if (isPosix) expect(statSync(join(folder, 'fingerprint.key')).mode & 0o777).toBe(0o600)
    expect(loadFingerprintKey({ dataDir: folder, fingerprintKey: null }).equals(first)).toBe(true)
    expect(readFileSync(join(folder, 'fingerprint.key')).equals(first)).toBe(true)
    expect(existsSync(join(folder, `fingerprint.key.${process.pid}`))).toBe(false)
  })

  it('rejects a key of the wrong length and does not replace it', () => {
    writeFileSync(join(folder, 'fingerprint.key'), 'short')
    expect(captureMessage(() => loadFingerprintKey({ dataDir: folder, fingerprintKey: null }))).toContain(
      'contains 5 bytes, but a key must have 32',
    )
    expect(readFileSync(join(folder, 'fingerprint.key'), 'utf8')).toBe('short')
  })
})
