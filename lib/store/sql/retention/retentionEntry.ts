import { z } from 'zod'
import { parseStored } from '../engine/columns'
import type { Cell } from '../engine/statements'

const hex = z.string().regex(/^[0-9a-f]{64}$/)
const digits = z.string().regex(/^-?\d{1,19}$/)

/**
 * Retention replaces consecutive hash chain links with one `thinned` link (see lib/store/chain/README.md). It also
 * appends a `retention` link with this body. The replaced links can be recomputed if a backup has the pruned rows.
 */
const retentionEntryShape = z.strictObject({
  /** The numbers of the first and last replaced links. The `thinned` link takes the last number. */
  links: z.tuple([z.number().int(), z.number().int()]),
  /** The hash of the link that precedes the replaced links. */
  before: hex,
  /** The hash of the last replaced link. The `thinned` link keeps this hash, so later links stay valid. */
  hash: hex,
  /** The hash that the `thinned` link would have if it were computed from `before` and the remaining changes. */
  left: hex,
  /** `kept` counts the changes that remain under the `thinned` link. `removed` counts those that this batch pruned. */
  kept: z.number().int(),
  removed: z.number().int(),
  /** The number of keys whose last remaining change in the epoch was pruned by this batch. */
  keys: z.number().int(),
  /** The revision of the first change in the replaced links, even if it was pruned. Null if they had no changes. */
  firstRevision: digits.nullable(),
  /** The time of the last change in the replaced links, even if it was pruned. Null if they had no changes. */
  lastMs: z.number().nullable(),
  /** The checksum of the epoch's rows in the `removed` table after this batch (see prunedRanges.ts). */
  stretches: z.string(),
  /** The hash of this link's row in `replaced_heads`. Version 1.4 and earlier kept no such row. */
  heads: hex.optional(),
})
export type RetentionEntry = z.infer<typeof retentionEntryShape>

export const readRetentionEntry = (body: Cell | undefined) => parseStored(retentionEntryShape, body)

/**
 * The body of a `thinned` link. Its fields are link numbers. `from` is the first link that was replaced. `by` is the
 * `retention` link that describes the replacement. `purgedBy` is the `purge` link that later redacted changes, if any.
 */
const thinnedLinkShape = z.strictObject({
  from: z.number().int(),
  by: z.number().int(),
  purgedBy: z.number().int().optional(),
})

export const readThinnedLink = (body: Cell | undefined) => parseStored(thinnedLinkShape, body)
