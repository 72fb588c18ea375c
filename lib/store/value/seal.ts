import { createCipheriv, createDecipheriv, createHash, createSecretKey, hkdfSync, randomBytes } from 'node:crypto'
import { decodeValue, encodeValue } from './encoding'

/**
 * A seal restores the credentials that were guessed in a stored value (ADR 0101). It has the original value as a delta
 * against the stored one, encrypted with AES-256-GCM under a key that is derived for one cluster:
 *
 *     key ID (4 bytes) ‖ nonce (12) ‖ tag (16) ‖ encrypted: digest of the stored value (16) ‖ encoding (1) ‖ length (4) ‖ delta
 */

const [idEnd, nonceEnd, tagEnd] = [4, 16, 32]
const [digestEnd, headerEnd] = [16, 21]

const derive = (secretKey: Uint8Array, purpose: string, bytes: number) =>
  Buffer.from(hkdfSync('sha256', secretKey, '', `etcdscope ${purpose}`, bytes))

/** Says which secret key a seal needs, without revealing anything about that key. */
export const sealKeyId = (secretKey: Uint8Array): number => derive(secretKey, 'seal key ID', idEnd).readUInt32BE()
export const keyIdOfSeal = (seal: Uint8Array): number => Buffer.from(seal.subarray(0, idEnd)).readUInt32BE()

const digestOf = (stored: Uint8Array) => createHash('sha256').update(stored).digest().subarray(0, digestEnd)

export interface Seals {
  seal(stored: Uint8Array, original: Uint8Array): Uint8Array
  /** Null if no key fits, or if the seal belongs to another cluster or value. */
  open(stored: Uint8Array, seal: Uint8Array): Uint8Array | null
  /** Encrypts a seal again with the first key. Null if no key fits. */
  renew(seal: Uint8Array): Uint8Array | null
}

/** The first key seals, and all keys open. Without any, `seal` throws. */
export function createSeals(secretKeys: readonly Uint8Array[], clusterId: number): Seals {
  const keys = secretKeys.map((secret) => ({
    id: sealKeyId(secret),
    key: createSecretKey(derive(secret, `seals of cluster ${clusterId}`, 32)),
  }))

  function encrypt(plain: Uint8Array): Uint8Array {
    if (keys[0] === undefined) throw new TypeError('a seal needs a secret key')
    const header = randomBytes(nonceEnd)
    header.writeUInt32BE(keys[0].id)
    const cipher = createCipheriv('aes-256-gcm', keys[0].key, header.subarray(idEnd))
    const encrypted = [cipher.update(plain), cipher.final()]
    return Buffer.concat([header, cipher.getAuthTag(), ...encrypted])
  }

  function decrypt(seal: Uint8Array): Buffer | null {
    const found = seal.length < tagEnd + headerEnd ? undefined : keys.find(({ id }) => id === keyIdOfSeal(seal))
    if (found === undefined) return null
    const decipher = createDecipheriv('aes-256-gcm', found.key, seal.subarray(idEnd, nonceEnd))
    decipher.setAuthTag(seal.subarray(nonceEnd, tagEnd))
    const plain = decipher.update(seal.subarray(tagEnd))
    try {
      return Buffer.concat([plain, decipher.final()])
    } catch {
      return null // The seal was altered, or made for another cluster.
    }
  }

  return {
    seal(stored, original) {
      const { encoding, bytes } = encodeValue(original, { base: stored, aid: null })
      const header = Buffer.alloc(headerEnd)
      header.set(digestOf(stored))
      header.writeUInt32BE(original.length, header.writeUInt8(encoding, digestEnd))
      return encrypt(Buffer.concat([header, bytes]))
    },
    open(stored, seal) {
      const plain = decrypt(seal)
      if (plain === null || !plain.subarray(0, digestEnd).equals(digestOf(stored))) return null
      const [encoding, length] = [plain.readUInt8(digestEnd), plain.readUInt32BE(digestEnd + 1)]
      return decodeValue(encoding, plain.subarray(headerEnd), length, { base: stored, aid: null })
    },
    renew(seal) {
      const plain = decrypt(seal)
      return plain && encrypt(plain)
    },
  }
}
