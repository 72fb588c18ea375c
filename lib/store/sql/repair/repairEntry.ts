import { z } from 'zod'
import { repairOutcomes } from '@/lib/contract/history/kindIds'
import { parseStored } from '../engine/columns'
import type { Cell } from '../engine/statements'

const revision = z.string().regex(/^\d+$/)

/** The body of a `repair` link. Like a purge, a repair keeps the hashes of the links that it amends (ADR 0250). */
const entryShape = z.strictObject({
  atMs: z.number(),
  ranges: z.array(z.strictObject({ from: revision, to: revision, outcome: z.enum(repairOutcomes) })),
  /** The new digests of the amended links in hex, keyed by link number. */
  digests: z.record(z.string(), z.string()),
  /** The epoch's first revision and last time, which can be those of a lost change. */
  ends: z.strictObject({ firstRevision: revision.nullable(), lastMs: z.number().nullable() }).optional(),
  /** The identity of the gap that was filled. */
  filled: z.string().optional(),
})
export type RepairEntry = z.infer<typeof entryShape>

export const readRepairEntry = (body: Cell | undefined): RepairEntry | null => parseStored(entryShape, body)
