import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { z } from 'zod'

/**
 * Channel secrets are encrypted at rest with AES-256-GCM, using a key that is never stored in the database. The channel
 * ID is authenticated data, so secrets that are copied to another row cannot be decrypted.
 */
export type Secrets = Readonly<Record<string, string>>

/** The first key encrypts. All keys are tried for decryption. */
export type SecretKeys = readonly [Uint8Array, ...Uint8Array[]]

const format = 1
const ivBytes = 12
const tagBytes = 16
const secrets = z.record(z.string(), z.string())

export function sealSecrets([key]: SecretKeys, channelId: string, plain: Secrets): Uint8Array {
  const iv = randomBytes(ivBytes)
  const cipher = createCipheriv('aes-256-gcm', key, iv)
  cipher.setAAD(Buffer.from(channelId))
  const sealed = Buffer.concat([cipher.update(JSON.stringify(plain), 'utf8'), cipher.final()])
  return Buffer.concat([Buffer.of(format), iv, cipher.getAuthTag(), sealed])
}

/** Returns null if no key matches, or if the secrets belong to another channel or were altered. */
export function openSecrets(keys: readonly Uint8Array[], channelId: string, sealed: Uint8Array): Secrets | null {
  for (const key of keys) {
    const plain = openWith(key, channelId, sealed)
    if (plain !== null) return plain
  }
  return null
}

function openWith(key: Uint8Array, channelId: string, sealed: Uint8Array): Secrets | null {
  try {
    const bytes = Buffer.from(sealed)
    if (bytes[0] !== format) return null
    const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(1, 1 + ivBytes), { authTagLength: tagBytes })
    decipher.setAAD(Buffer.from(channelId))
    decipher.setAuthTag(bytes.subarray(1 + ivBytes, 1 + ivBytes + tagBytes))
    const plain = Buffer.concat([decipher.update(bytes.subarray(1 + ivBytes + tagBytes)), decipher.final()])
    return secrets.parse(JSON.parse(plain.toString('utf8')))
  } catch {
    return null // All kinds of invalid input are treated alike.
  }
}
