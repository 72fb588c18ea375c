import { createHash } from 'node:crypto'

/** Returns base64 text of about this length, which gzip shortens by only a quarter. The seed determines it. */
export const incompressible = (seed: string, length: number): string =>
  createHash('shake256', { outputLength: Math.floor((length * 3) / 4) })
    .update(seed)
    .digest('base64')
