import { z } from 'zod'
import { linkCodes } from '../../codes'
import { int, parseStored, unchecked } from '../engine/columns'
import type { Cell, Statements } from '../engine/statements'
import { readRepairEntry } from '../repair/repairEntry'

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

/** Returns a function that finds the digest that a purge or a repair stored for a link, or null if neither did. */
export function createPurgedDigests(statements: Statements, clusterId: number) {
  const select = statements.select({ kind: int, body: unchecked }).from('chain_link WHERE cluster_id = ? AND seq = ?')
  let last: { seq: number; entry: Pick<PurgeEntry, 'digests'> | null } | null = null
  return ({ seq, body }: { readonly seq: number; readonly body: string | null }): string | null => {
    const by = parseStored(pointerShape, body)?.purgedBy
    if (by === undefined || by <= seq) return null
    if (last?.seq !== by) {
      const link = select.get(clusterId, by)
      const kind = link && linkCodes[link.kind]
      const entry =
        kind === 'purge' ? readPurgeEntry(link?.body) : kind === 'repair' ? readRepairEntry(link?.body) : null
      last = { seq: by, entry }
    }
    return last.entry?.digests[seq] ?? null
  }
}
