import { minBigInt } from '@/lib/core/int64'
import { int, int64 } from '../engine/columns'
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
  /** Every object whose rows were written after the read has at least this `changed_revision`. */
  readonly revision: bigint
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
  const progress = statements
    .select({ through: int64, rewinds: int, purges: sweepState.purges })
    .from('derivation WHERE epoch_id = ?')
  function changedSince({ epochId, role }: List, revision: bigint): number[] {
    const ids = existing(epochId, role, revision)
    const select = statements
      .select(int('key_id'))
      .from(`workload WHERE epoch_id = ? AND role = ? AND changed_revision >= ?
      ${ids ? `AND key_id ${statements.dialect.inIntegers}` : ''} LIMIT ${maxChanged}`)
    return select.all(epochId, role, revision, ...(ids ? [JSON.stringify(ids)] : []))
  }

  /**
   * Returns what `scan` would yield for all objects, in any order. The rows are shared and must not be modified.
   * `name` identifies the columns and the filter of the scan.
   */
  const read = async <Row extends { readonly keyId: number }>(
    list: List,
    scan: (keyIds?: readonly number[]) => AsyncIterable<Row[]>,
  ): Promise<readonly Row[]> => {
    const { epochId, revision } = list
    const key = keyOf(list)
    const known = cache.get(key)
    // The progress is read first, so that a commit during the scan is read again by the next request.
    const state = progress.get(epochId)
    const changed = known === undefined ? [] : changedSince(list, minBigInt(known.revision, revision))
    const generation = `${state?.rewinds} ${state?.purges}`
    const isUsable = known?.generation === generation && changed.length < maxChanged
    const outdated = new Set(changed)
    // The cast is safe, because the key includes the columns.
    const rows = (isUsable ? known.rows.filter(({ keyId }) => !outdated.has(keyId)) : []) as Row[]
    if (!isUsable || changed.length > 0)
      for await (const some of scan(isUsable ? changed : undefined)) for (const row of some) rows.push(row)
    const kept = { generation, revision: minBigInt(revision, state?.through ?? 0n), rows }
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
