import { z } from 'zod'
import { codeOf, linkCodes } from '../../codes'
import { parseStored, unchecked } from '../engine/columns'
import type { Cell, Statements } from '../engine/statements'

/**
 * A purge redacts stored changes, but keeps the hash of each hash chain link, so the chain and saved hashes stay valid.
 * Each affected link points to a later `purge` link, which stores the digest of the redacted changes.
 */

const entryShape = z.strictObject({
  atMs: z.number(),
  changes: z.number().int(),
  /** The digests in hex, keyed by link number. */
  digests: z.record(z.string(), z.string()),
})
export type PurgeEntry = z.infer<typeof entryShape>

const pointerShape = z.object({ purgedBy: z.number().int() })

export const readPurgeEntry = (body: Cell | undefined): PurgeEntry | null => parseStored(entryShape, body)

/** Returns a function that finds the digest that a purge stored for a link, or null if the link was not purged. */
export function createPurgedDigests(statements: Statements, clusterId: number) {
  const select = statements.select(unchecked('body')).from('chain_link WHERE cluster_id = ? AND seq = ? AND kind = ?')
  let last: { seq: number; entry: PurgeEntry | null } | null = null
  return ({ seq, body }: { readonly seq: number; readonly body: string | null }): string | null => {
    const by = parseStored(pointerShape, body)?.purgedBy
    if (by === undefined || by <= seq) return null
    if (last?.seq !== by) {
      last = { seq: by, entry: readPurgeEntry(select.get(clusterId, by, codeOf(linkCodes, 'purge'))) }
    }
    return last.entry?.digests[seq] ?? null
  }
}
