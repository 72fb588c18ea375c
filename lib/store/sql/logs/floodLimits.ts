import { logLevels } from '../../../contract/clusters/logKinds'
import { type LogEntry, minFloodLimit } from '../../interfaces/logs'

/**
 * Limits the lines stored per time window. Each combination of member, message kind and tier (see `tierOf`) has its own
 * limit, so a flood of one message never displaces another message.
 */

export const windowMs = 10_000
export const windowOf = (atMs: number): number => Math.floor(atMs / windowMs) * windowMs

/** Kind `other` gets a higher limit, because etcd logs about 80 such lines at startup. */
export const limitOf = ({ kind }: LogEntry): number => (kind === 'other' ? 100 : minFloodLimit)

const sizeTiers = [100_000, 1_000_000, 10_000_000]
const durationTiersMs = [1_000, 5_000, 15_000, 60_000]

/**
 * Kind `other` is tiered by log level. The rest are tiered by size, and small ones by duration, so that ordinary
 * requests can hide neither a large one nor a stall.
 */
export function tierOf({ kind, level, fields }: LogEntry): number {
  if (kind === 'other') return logLevels.indexOf(level)
  const bytes = Math.max(fields.responseBytes ?? 0, fields.requestBytes ?? 0)
  const slowness = durationTiersMs.filter((ms) => (fields.tookMs ?? 0) >= ms).length
  return sizeTiers.filter((size) => bytes >= size).length || (slowness > 0 ? sizeTiers.length + slowness : 0)
}
