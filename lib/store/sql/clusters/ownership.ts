import { AppError } from '@/lib/core/errors'
import type { Ownership } from '../../store'
import { int, int64, type RowOf, text } from '../engine/columns'
import type { BoundSelect, Statements } from '../engine/statements'
import { type SweepState, sweepState } from '../retention/sweepLease'

export type OwnershipTable = ReturnType<typeof createOwnershipTable>

/** The owner of a released lease. The row is kept so that its token keeps increasing. */
const NO_OWNER = ''

const leaseId = `(CAST(cluster_id AS TEXT) || ' ' || CAST(token AS TEXT) || ' ' || owner)`
const leaseColumns = { owner: text, token: int64, expiresMs: int, sweep: sweepState }
type Lease = RowOf<typeof leaseColumns>
const noLease: Lease = { owner: NO_OWNER, token: 0n, expiresMs: 0, sweep: { sweepId: 0, through: 0, purges: 0 } }

/**
 * The lease on writing a cluster. Each new owner gets a higher token, and writes with an older token are rejected.
 * `check` also calls `onSweep`, so that the writer learns which values another process may delete (see sweepLease.ts).
 */
export function createOwnershipTable(statements: Statements, onSweep: (sweep: SweepState) => void) {
  const select = statements.select(leaseColumns).from('lease WHERE cluster_id = ?')
  const upsert = statements.upsert('lease', 'cluster_id', 'owner, token, expires_ms')
  const free = statements.run(
    `UPDATE lease SET owner = '', expires_ms = 0 WHERE cluster_id = ? AND owner = ? AND token = ?`,
  )

  const read = (clusterId: number, [lease]: readonly Lease[] = select.all(clusterId)) => lease ?? noLease
  function isAvailable(clusterId: number, owner: string, nowMs: number, isGone: (owner: string) => boolean): boolean {
    const current = read(clusterId)
    return current.owner === owner || current.owner === NO_OWNER || current.expiresMs <= nowMs || isGone(current.owner)
  }
  const extend = statements.returning(
    text(leaseId),
    `UPDATE lease SET expires_ms = ? WHERE ${leaseId} ${statements.dialect.inTexts}`,
  )

  return {
    isAvailable,
    /** Extends leases with one statement, and returns whether each is still held. */
    renew(leases: readonly (readonly [clusterId: number, held: Ownership])[], expiresMs: number): boolean[] {
      const ids = leases.map(([clusterId, { token, owner }]) => `${clusterId} ${token} ${owner}`)
      const renewed = new Set(extend.all(expiresMs, JSON.stringify(ids)))
      return ids.map((id) => renewed.has(id))
    },
    acquire(
      clusterId: number,
      owner: string,
      ttlMs: number,
      nowMs: number,
      isGone: (owner: string) => boolean,
    ): Ownership | null {
      if (!isAvailable(clusterId, owner, nowMs, isGone)) return null
      const current = read(clusterId)
      const token = current.owner === owner ? current.token : current.token + 1n
      upsert.run(clusterId, owner, token, nowMs + ttlMs)
      return { owner, token }
    },
    release: (clusterId: number, ownership: Ownership) => void free.run(clusterId, ownership.owner, ownership.token),
    /** The query that `check` runs, for callers that batch it with other queries. */
    query: (clusterId: number): BoundSelect<Lease> => [select, clusterId],
    /** Throws NOT_OWNER unless `ownership` still holds the lease. Call it inside the transaction that it guards. */
    check(clusterId: number, ownership: Ownership, lease?: readonly Lease[]) {
      const current = read(clusterId, lease)
      if (current.owner === ownership.owner && current.token === ownership.token) return onSweep(current.sweep)
      throw new AppError(
        'NOT_OWNER',
        current.owner === NO_OWNER
          ? 'This collector released the cluster and must acquire it again before writing.'
          : `Another collector (${current.owner}) has taken over this cluster.`,
      )
    },
  }
}
