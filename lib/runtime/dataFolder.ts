import { randomBytes } from 'node:crypto'
import { existsSync, linkSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { SecretKeys } from '../alerts/notify/channels/sealedSecrets'
import type { Settings } from '../config/settings'
import { AppError, systemErrorCode } from '../core/errors'
import type { StoreWriter } from '../store'

/**
 * Creates the data directory if necessary and checks that it is writable. Its contents are as confidential as the
 * clusters, so only the owner gets access.
 */
export function prepareDataFolder(dataDir: string): void {
  const probe = join(dataDir, `.probe-${process.pid}`)
  try {
    mkdirSync(dataDir, { recursive: true, mode: 0o700 })
    writeFileSync(probe, '')
    rmSync(probe)
  } catch (error) {
    // The history on a full disk can still be read.
    if (isFull(error) && existsSync(dataDir)) return
    throw unwritable(dataDir, error)
  }
}

const keyBytes = 32

/**
 * Returns the key for the fingerprints that replace secret values. Unless it is configured, it is generated once and
 * stored in the data directory, outside the database. Fingerprints from different keys cannot be compared.
 */
export function loadFingerprintKey({ dataDir, fingerprintKey }: Pick<Settings, 'dataDir' | 'fingerprintKey'>): Buffer {
  return fingerprintKey === null ? loadKey(dataDir, 'fingerprint.key') : Buffer.from(fingerprintKey)
}

/**
 * Like `loadFingerprintKey`, for the first process that opens the database. A history can predate the note of its first
 * key. If there is no key, that one is lost, and the new one must not be taken for it.
 */
export async function provideFingerprintKey(
  settings: Pick<Settings, 'dataDir' | 'fingerprintKey'>,
  writer: Pick<StoreWriter, 'noteLostFingerprintKey'>,
): Promise<Buffer> {
  if (settings.fingerprintKey === null && !existsSync(join(settings.dataDir, 'fingerprint.key')))
    await writer.noteLostFingerprintKey()
  return loadFingerprintKey(settings)
}

/**
 * Returns the fingerprint key without creating a key file. If the key is unreadable and not required, returns a random
 * key. That key can still mask values, but its fingerprints do not match the stored ones.
 */
export function existingFingerprintKey(
  { dataDir, fingerprintKey }: Pick<Settings, 'dataDir' | 'fingerprintKey'>,
  { isRequired }: { readonly isRequired: boolean },
): Buffer {
  if (fingerprintKey !== null) return Buffer.from(fingerprintKey)
  const path = join(dataDir, 'fingerprint.key')
  try {
    return checkKeyLength(readFileSync(path), path)
  } catch (error) {
    if (!isRequired) return randomBytes(keyBytes)
    const advice = "Use the collector's data directory, or set ETCDSCOPE_FINGERPRINT_KEY to its key."
    throw new AppError('BAD_SETTING', `The fingerprint key ${path} cannot be read. ${advice}`, { cause: error })
  }
}

export function hasFingerprintKey(settings: Pick<Settings, 'dataDir' | 'fingerprintKey'>): boolean {
  try {
    existingFingerprintKey(settings, { isRequired: true })
    return true
  } catch {
    return false
  }
}

/**
 * Returns the keys for channel secrets and seals: the configured keys first, then the key file in the data directory if it
 * exists. The key file is generated only if no key is configured.
 */
export function loadSecretKeys({ dataDir, secretKeys }: Pick<Settings, 'dataDir' | 'secretKeys'>): SecretKeys {
  const [first, ...others] = secretKeys
  if (first === undefined) return [loadKey(dataDir, generatedKeyFile)]
  const own = readIfExists(join(dataDir, generatedKeyFile), dataDir)
  return [first, ...others, ...(own === null ? [] : [checkKeyLength(own, join(dataDir, generatedKeyFile))])]
}

/** Like `loadSecretKeys`, but never creates a key file, and skips one that cannot be read. */
export function existingSecretKeys(settings: Pick<Settings, 'dataDir' | 'secretKeys'>): readonly Uint8Array[] {
  try {
    return existsSync(join(settings.dataDir, generatedKeyFile)) ? loadSecretKeys(settings) : settings.secretKeys
  } catch {
    return settings.secretKeys
  }
}

const generatedKeyFile = 'channels.key'

function loadKey(dataDir: string, name: string): Buffer {
  const path = join(dataDir, name)
  const existing = readIfExists(path, dataDir)
  if (existing !== null) return checkKeyLength(existing, path)
  const temporaryPath = `${path}.${process.pid}`
  try {
    writeFileSync(temporaryPath, randomBytes(keyBytes), { mode: 0o600, flag: 'wx' })
    // Linking is atomic and fails if the file exists, so the first of two concurrent processes wins.
    linkSync(temporaryPath, path)
  } catch (error) {
    if (systemErrorCode(error) !== 'EEXIST') throw unwritable(dataDir, error)
  } finally {
    rmSync(temporaryPath, { force: true })
  }
  return checkKeyLength(readFileSync(path), path)
}

function readIfExists(path: string, dataDir: string): Buffer | null {
  try {
    return readFileSync(path)
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return null
    throw unwritable(dataDir, error)
  }
}

function checkKeyLength(key: Buffer, path: string): Buffer {
  if (key.length === keyBytes) return key
  throw new AppError(
    'STORE_UNWRITABLE',
    `${path} contains ${key.length} bytes, but a key must have ${keyBytes}. Restore the original file, or ` +
      'delete it to generate a new key.',
  )
}

const isFull = (error: unknown) => ['ENOSPC', 'EDQUOT'].includes(systemErrorCode(error))

function unwritable(dataDir: string, error: unknown): AppError {
  if (isFull(error)) {
    const message = `The disk that contains ${dataDir} is full. Free up space or enlarge the volume.`
    return new AppError('STORE_UNWRITABLE', message, { cause: error })
  }
  return new AppError(
    'STORE_UNWRITABLE',
    `The data directory ${dataDir} is not writable (${systemErrorCode(error)}). Make it writable or set DATABASE_URL to another location.`,
    { subject: 'DATABASE_URL', cause: error },
  )
}
