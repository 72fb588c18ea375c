import { randomBytes } from 'node:crypto'
import { lstatSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { systemErrorCode } from '../core/errors'
import type { Log } from '../core/log'

/** The key that signs the owner's links and sessions. It protects no stored data, so a lost one is simply replaced. */

const keyBytes = 32
export const ownerKeyPath = (dataDir: string) => join(dataDir, 'owner.key')

/** Returns null if the key is missing, incomplete or unreadable. */
export function readOwnerKey(dataDir: string): Buffer | null {
  try {
    const key = readFileSync(ownerKeyPath(dataDir))
    return key.length === keyBytes ? key : null
  } catch {
    return null
  }
}

/** Returns the server's key, and creates it if necessary. On a full disk, the key lasts only until the next start. */
export function loadOwnerKey(dataDir: string, log: Log): Buffer {
  const path = ownerKeyPath(dataDir)
  const existing = readOwnerKey(dataDir)
  if (existing !== null && isOnlyOurs(path)) return existing
  const key = randomBytes(keyBytes)
  try {
    rmSync(path, { force: true })
    writeFileSync(path, key, { mode: 0o600, flag: 'wx' })
  } catch (error) {
    log(`${path} cannot be written (${systemErrorCode(error)}), so etcdscope admin-link will not work.`, 'warn')
  }
  return key
}

/** In a shared directory, another account can have created or read the file. Windows has neither UIDs nor modes. */
function isOnlyOurs(path: string): boolean {
  const { uid, mode } = lstatSync(path)
  return process.getuid === undefined || (uid === process.getuid() && (mode & 0o077) === 0)
}
