import { z } from 'zod'
import { parseStored } from '../engine/columns'
import type { Cell } from '../engine/statements'

/**
 * The body of a `retention` link. It names the links that a `thinned` link replaced, the hashes before and after them,
 * and the digest of their remaining changes. The old links can be recomputed with the pruned rows from a backup.
 */
const hex = z.string().regex(/^[0-9a-f]{64}$/)
const digits = z.string().regex(/^-?\d{1,19}$/)

const retentionEntryShape = z.strictObject({
  /** The first and last replaced link numbers. The `thinned` link takes the last number. */
  links: z.tuple([z.number().int(), z.number().int()]),
  before: hex,
  hash: hex,
  /** The digest of the remaining changes, computed like a link that follows `before`. */
  left: hex,
  kept: z.number().int(),
  removed: z.number().int(),
  /** The number of keys that this batch left without any change in the epoch. */
  keys: z.number().int(),
  /** The first revision and last time that the links covered. Null if they covered no change. */
  firstRevision: digits.nullable(),
  lastMs: z.number().nullable(),
  /** The checksum of the epoch's pruned ranges after this batch. */
  stretches: z.string(),
})
export type RetentionEntry = z.infer<typeof retentionEntryShape>

/** Returns null if the body is not a valid entry. */
export const readRetentionEntry = (body: Cell | undefined) => parseStored(retentionEntryShape, body)

/** The body of a `thinned` link. `from` is the first link that it replaces, and `by` is its `retention` link. */
const thinnedLinkShape = z.strictObject({
  from: z.number().int(),
  by: z.number().int(),
  purgedBy: z.number().int().optional(),
})

export const readThinnedLink = (body: Cell | undefined) => parseStored(thinnedLinkShape, body)
