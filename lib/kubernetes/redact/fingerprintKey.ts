import { createHash } from 'node:crypto'

/**
 * A fingerprint key has up to 32 secret bytes. If it is not the first key of its database, a tag follows. Every
 * fingerprint repeats that tag, so a comparison can tell another key from another value.
 */

const secretBytes = 32
export const tagBytes = 2

export const secretOfKey = (key: Uint8Array): Uint8Array => key.subarray(0, secretBytes)

/** Four hexadecimal digits, or an empty string for the first key. */
export const tagOfKey = (key: Uint8Array): string =>
  key.length > secretBytes ? Buffer.from(key.subarray(secretBytes)).toString('hex') : ''

const digestOf = (key: Uint8Array) => createHash('sha256').update('check').update(secretOfKey(key)).digest()

/** The number by which a database recognizes its first key. */
export const checkOfKey = (key: Uint8Array): number => digestOf(key).readUIntBE(0, 6)

/** The tag that the key with this check has in a database whose first key it is not. */
export const tagOfCheck = (check: number): string =>
  check
    .toString(16)
    .padStart(12, '0')
    .slice(0, 2 * tagBytes)

/** `firstCheck` is null if the database has no key yet. */
export function keyForDatabase(key: Uint8Array, firstCheck: number | null): Buffer {
  const isFirst = firstCheck === null || firstCheck === checkOfKey(key)
  return Buffer.concat([secretOfKey(key), digestOf(key).subarray(0, isFirst ? 0 : tagBytes)])
}
