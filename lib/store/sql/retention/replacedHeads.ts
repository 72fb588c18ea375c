import { createHash } from 'node:crypto'
import { blob } from '../engine/columns'
import type { Statements } from '../engine/statements'
import type { RetentionEntry } from './retentionEntry'

/**
 * A read-only command can print the hash of any link as a head, and cannot record that it did. Retention therefore
 * keeps a short digest of every link that it replaces (ADR 0005).
 */

/** After a year of two links per second, a wrong head matches with a probability of 2 in 10 million. */
const digestBytes = 6

const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest()
const digestOf = (head: Uint8Array) => sha256(head).subarray(0, digestBytes)

/** Stores the digests for the `retention` link `seq`. Returns their hash, which that link must state. */
export function storeReplacedHeads(
  statements: Statements,
  clusterId: number,
  seq: number,
  heads: readonly Uint8Array[],
): string {
  const digests = Buffer.concat(heads.map(digestOf))
  if (heads.length > 0) statements.upsert('replaced_heads', 'cluster_id, seq', 'digests').run(clusterId, seq, digests)
  return sha256(digests).toString('hex')
}

/** Returns the digests of the `retention` link `seq`, or null if they differ from the hash that it states. */
export function readReplacedHeads(
  statements: Statements,
  clusterId: number,
  seq: number,
  { heads }: RetentionEntry,
): Buffer | null {
  if (heads === undefined) return Buffer.alloc(0)
  const select = statements.select(blob('digests')).from('replaced_heads WHERE cluster_id = ? AND seq = ?')
  const digests = select.get(clusterId, seq) ?? Buffer.alloc(0)
  return sha256(digests).toString('hex') === heads ? digests : null
}

export function containsHead(digests: Buffer, headHex: string): boolean {
  const wanted = digestOf(Buffer.from(headHex, 'hex'))
  for (let at = digests.indexOf(wanted); at !== -1; at = digests.indexOf(wanted, at + 1)) {
    if (at % digestBytes === 0) return true
  }
  return false
}
