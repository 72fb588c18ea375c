import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'

/**
 * Hashes are stored as `$scrypt$ln=…,r=…,p=…$salt$hash`, so the costs can be raised without invalidating old hashes.
 * These costs are the 32 MiB variant of OWASP's equivalent recommendations:
 * https://cheatsheetseries.owasp.org/cheatsheets/Password_Storage_Cheat_Sheet.html#scrypt
 */
const costs = { ln: 15, r: 8, p: 3 } as const
const saltBytes = 16
const hashBytes = 32
const derive = promisify(scrypt) as (
  password: string,
  salt: Buffer,
  bytes: number,
  options: { N: number; r: number; p: number; maxmem: number },
) => Promise<Buffer>

export async function hashPassword(password: string): Promise<string> {
  const salt = randomBytes(saltBytes)
  const hash = await deriveWith(password, salt, costs)
  return `$scrypt$ln=${costs.ln},r=${costs.r},p=${costs.p}$${salt.toString('base64url')}$${hash.toString('base64url')}`
}

/** Takes equally long without a stored hash, so that timing does not reveal which users exist. */
export async function verifyPassword(password: string, stored: string | null): Promise<boolean> {
  const [, ln, r, p, salt, hash] = /^\$scrypt\$ln=(\d+),r=(\d+),p=(\d+)\$([\w-]+)\$([\w-]+)$/.exec(stored ?? '') ?? []
  if (salt === undefined || hash === undefined) {
    await deriveWith(password, randomBytes(saltBytes), costs)
    return false
  }
  const derived = await deriveWith(password, Buffer.from(salt, 'base64url'), {
    ln: Number(ln),
    r: Number(r),
    p: Number(p),
  })
  const expected = Buffer.from(hash, 'base64url')
  return expected.length === hashBytes && timingSafeEqual(derived, expected)
}

/** Normalizes the password, because another system may encode the same characters differently. */
function deriveWith(password: string, salt: Buffer, { ln, r, p }: { ln: number; r: number; p: number }) {
  const N = 2 ** ln
  return derive(password.normalize('NFKC'), salt, hashBytes, { N, r, p, maxmem: 256 * N * r })
}
