import { minBigInt } from '@/lib/core/int64'
import { int, int64, optional } from '../engine/columns'
import { turnAfter } from '../engine/readTurns'
import type { Statements } from '../engine/statements'
import { sweepState } from '../retention/sweepLease'
import type { ExistingWorkloads } from './existingWorkloads'

/** Keeps the rows of a list in the reader, so that the next request reads only the changed objects (ADR 0044). */

const cacheBytes = 96 * 1024 * 1024
/** The estimated memory of a row with its names. */
const rowBytes = 300
/** If more objects have changed, one scan is faster than looking them up. */
const maxChanged = 10_000

interface Kept {
  /** A rewind or a purge changes rows without marking their objects. */
  readonly generation: string
  /** Every object whose rows were written after the read has a higher `changed_revision`. */
  readonly revision: bigint
  /** The requested revision and the marks that were found. While both stay the same, so do the rows. */
  readonly request: string
  readonly rows: readonly { readonly keyId: number }[]
}

interface List {
  readonly epochId: number
  readonly role: number
  readonly revision: bigint
  readonly name: string
}

const keyOf = ({ epochId, role, name }: List) => `${epochId} ${role} ${name}`

export function createKeptRows(statements: Statements, existing: ExistingWorkloads) {
  const cache = statements.createCache<string, Kept>(cacheBytes)
  const progress = { through: int64, rewinds: int, purges: sweepState.purges }
  /** Reads the progress of the derivation and the objects that changed after a revision, in one round trip. */
  function changesAfter({ epochId, role }: List, revision: bigint | null) {
    if (revision === null)
      return { state: statements.select(progress).from('derivation WHERE epoch_id = ?').get(epochId), changed: [] }
    const ids = existing(epochId, role, revision)
    const rows = statements
      .select({ state: progress, changed: optional({ keyId: int, changedRevision: int64 }) })
      .from(`derivation LEFT JOIN (SELECT key_id, changed_revision FROM workload
          WHERE epoch_id = ? AND role = ? AND changed_revision > ?
          ${ids ? `AND key_id ${statements.dialect.inIntegers}` : ''} LIMIT ${maxChanged}) AS changed ON true
        WHERE epoch_id = ?`)
      .all(epochId, role, revision, ...(ids ? [JSON.stringify(ids)] : []), epochId)
    return { state: rows[0]?.state, changed: rows.flatMap(({ changed }) => changed ?? []) }
  }

  /**
   * Returns what `scan` would yield for all objects, in any order. The rows are shared and must not be modified.
   * `name` identifies the columns and the filter of the scan.
   */
  const read = async <Row extends { readonly keyId: number }>(
    list: List,
    scan: (keyIds?: readonly number[]) => AsyncIterable<Row[]>,
  ): Promise<readonly Row[]> => {
    const { revision } = list
    const key = keyOf(list)
    const known = cache.get(key)
    // The progress is read first, so that a commit during the scan is read again by the next request.
    const { state, changed } = changesAfter(list, known === undefined ? null : minBigInt(known.revision, revision))
    const generation = `${state?.rewinds} ${state?.purges}`
    const isUsable = known?.generation === generation && changed.length < maxChanged
    // Every write raises the marks of its objects, and so their sum.
    const request = `${revision} ${changed.length} ${changed.reduce((sum, row) => sum + row.changedRevision, 0n)}`
    const outdated = new Set(isUsable && request === known.request ? [] : changed.map(({ keyId }) => keyId))
    // The cast is safe, because the key includes the columns.
    const rows = (isUsable ? known.rows.filter(({ keyId }) => !outdated.has(keyId)) : []) as Row[]
    if (!isUsable || outdated.size > 0)
      for await (const some of scan(isUsable ? [...outdated] : undefined)) for (const row of some) rows.push(row)
    const kept = { generation, revision: minBigInt(revision, state?.through ?? 0n), request, rows }
    cache.set(key, kept, key.length + rowBytes * rows.length)
    return rows
  }

  const running = new Map<string, Promise<unknown>>()
  /** Concurrent reads of a list run one after the other, so that only the first one scans. */
  const readInOrder: typeof read = async (list, scan) => {
    const key = keyOf(list)
    for (let other = running.get(key); other !== undefined; other = running.get(key)) await turnAfter(other)
    const rows = read(list, scan).finally(() => running.delete(key))
    running.set(key, rows)
    return rows
  }
  return readInOrder
}

/** The readers of workloads share these, and thereby one limit on their memory. */
export interface WorkloadCaches {
  readonly existing: ExistingWorkloads
  readonly keptRows: ReturnType<typeof createKeptRows>
}
