import { hasMark } from '../../contract/history/kinds'
import { createBoundedCache } from '../../core/boundedCache'
import { AppError } from '../../core/errors'
import type { TimeSpan } from '../../core/time/timeSpan'
import { decodeStored } from '../../kubernetes/decode/decodedObjectCache'
import { managersOf } from '../../kubernetes/describe/managedFields'
import { hasDeletionTimestamp } from '../../kubernetes/describe/phrases'
import type { ChangeRow, ClusterRef, StoreReader } from '../../store'

/** Evidence from a stored value about the write that produced it. */
export interface Evidence {
  /** The write's timestamp in managedFields. It is a one-second interval, because the timestamp has no fraction. */
  readonly stamp?: TimeSpan
  /** For a deletion, whether the object was already terminating. */
  readonly wasTerminating?: boolean
}

const cacheBytes = 8 * 1024 * 1024

/** Decoding a value is expensive and a change is evaluated repeatedly while requests arrive, so results are cached. */
export function createEvidenceReader(reader: Pick<StoreReader, 'valueAt'>, cluster: ClusterRef) {
  const cache = createBoundedCache<string, Evidence>(cacheBytes)

  async function read({ epoch, key, revision, op, manager }: ChangeRow): Promise<Evidence> {
    if (op !== 'delete' && manager === null) return {}
    const row = await reader
      .valueAt(cluster, epoch, key, op === 'delete' ? revision - 1n : revision)
      .catch((error: unknown) => {
        // An imported log can be older than the retention of the deleted version.
        if (error instanceof AppError && error.code === 'NOT_COVERED') return null
        throw error
      })
    const object = row?.value == null ? null : decodeStored(row.value).object
    if (op === 'delete')
      return { wasTerminating: hasDeletionTimestamp(object) || (row !== null && hasMark(row, 'deletion-requested')) }
    if (object === null) return {}
    // A write through the scale subresource records no time in managedFields. `fromMs` is then NaN.
    const fromMs = Math.max(
      ...managersOf(object).flatMap((entry) => (entry.manager === manager ? Date.parse(entry.time) : [])),
    )
    return Number.isFinite(fromMs) ? { stamp: { fromMs, toMs: fromMs + 999 } } : {}
  }

  return async (change: ChangeRow): Promise<Evidence> => {
    const id = `${change.epoch} ${change.revision}`
    const evidence = cache.get(id) ?? (await read(change))
    cache.set(id, evidence, 0)
    return evidence
  }
}
