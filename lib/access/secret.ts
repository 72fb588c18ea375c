import { createHash, randomBytes } from 'node:crypto'

/** Lets secret scanners recognize API tokens, and distinguishes them from other bearer tokens that proxies forward. */
export const tokenPrefix = 'etcdscope_'

/** 256 random bits cannot be guessed, so an unsalted hash is enough to store them. */
export function newSecret(): string {
  return randomBytes(32).toString('base64url')
}

export function hashOfSecret(secret: string): string {
  return createHash('sha256').update(secret).digest('hex')
}
