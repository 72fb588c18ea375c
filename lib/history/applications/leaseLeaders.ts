import type { Takeover, TakeoverExplanation } from '../../applications/profile'
import type { HolderChange } from '../../contract'
import { AppError } from '../../core/errors'
import { textOfBytes } from '../../core/text/keyBytes'
import type { TimeSpan } from '../../core/time/timeSpan'
import { objectAt } from '../../kubernetes/decode/fields'
import { isElectionLease, leaseNameOf, shortHolder } from '../../kubernetes/describe/leaseHolders'
import { missedRenewals } from '../../kubernetes/describe/updateMarks'
import type { ChangeRow, ClusterRef, StoreReader } from '../../store/store'
import { recordedObject } from '../common/recordedObject'
import { describeTakeover } from './leadership'

export interface LeaseHistory {
  readonly name: string
  /** Oldest first. */
  readonly steps: { readonly atMs: number; readonly from: string | null; readonly to: string | null }[]
  /** Newest first. */
  readonly changes: HolderChange[]
}

const rowsLimit = 2_000

const handover: TakeoverExplanation = {
  classification: 'switchover',
  detail: 'The previous holder released the Lease.',
  unavailableAtMostMs: null,
}

/** A program that releases its Lease when it exits does so after failed renewals too. */
const lostLease = ({ from, to }: Takeover): TakeoverExplanation => ({
  classification: from === to ? 'reacquired' : 'unknown',
  detail: 'The previous holder missed its renewals, and then released the Lease.',
  unavailableAtMostMs: null,
})

const unexplainedRelease: TakeoverExplanation = {
  classification: 'unknown',
  detail: 'The previous holder released the Lease. Whether it had missed its renewals is unknown.',
  unavailableAtMostMs: null,
}

/** Versions before 2.0 did not mark a late release, so the values decide. Null if they are no longer stored. */
async function wasOverdue(reader: StoreReader, cluster: ClusterRef, release: ChangeRow): Promise<boolean | null> {
  const { epoch, key, revision, holders } = release
  if (holders?.isOverdue) return true
  const objectOf = (at: bigint) =>
    reader.valueAt(cluster, epoch, key, at, { withoutSummary: true }).then(
      (row) => row && recordedObject(row),
      (error: unknown) => {
        if (error instanceof AppError && error.code === 'NOT_COVERED') return null
        throw error
      },
    )
  const [renewed, released] = await Promise.all([objectOf(revision - 1n), objectOf(revision)])
  return renewed && released && missedRenewals(objectAt(renewed, 'spec'), objectAt(released, 'spec'))
}

/** Reads the holder changes of Kubernetes Leases by key. It loads no renewal but the last before a release. */
export async function readLeaseChanges(
  reader: StoreReader,
  cluster: ClusterRef,
  { fromMs, toMs }: TimeSpan,
): Promise<{ readonly leases: ReadonlyMap<string, LeaseHistory>; readonly truncated: boolean }> {
  const filter = { significances: ['metadata'], ops: ['update'], mark: 'holder-changed', fromMs, toMs } as const
  const rows = await reader.changes(cluster, filter, { order: 'desc', limit: rowsLimit, after: null })
  const released = rows.filter((row) => row.holders?.to === null && isElectionLease(row))
  const overdue = new Map(
    await Promise.all(released.map(async (row) => [row, await wasOverdue(reader, cluster, row)] as const)),
  )
  const leases = new Map<string, LeaseHistory>()
  const releases = new Map<string, { readonly holder: string; readonly row: ChangeRow }>()
  // Only a change found by a resync has an estimated time. A backfilled change uses the Lease's own timestamp.
  const timingOf = ({ revision, atMs, origin }: ChangeRow) => ({ revision, atMs, isEstimated: origin === 'resync' })
  for (const row of rows.toReversed()) {
    const change = row.resource === 'leases' ? row.holders : undefined
    if (change === undefined || !isElectionLease(row)) continue
    const key = textOfBytes(row.key) ?? ''
    const lease = leases.get(key) ?? {
      name: leaseNameOf(row),
      steps: [],
      changes: [],
    }
    leases.set(key, lease)
    const [from, to] = [shortHolder(change.from), shortHolder(change.to)]
    lease.steps.push({ atMs: row.atMs, from, to })
    if (to === null) {
      if (from !== null) releases.set(key, { holder: from, row })
      continue
    }
    const release = from === null ? releases.get(key) : undefined
    const takeover: Takeover = {
      ...timingOf(row),
      from: from ?? release?.holder ?? null,
      to,
      released: release ? timingOf(release.row) : null,
    }
    const isOverdue = release && overdue.get(release.row)
    const explained = isOverdue ? lostLease(takeover) : isOverdue === null ? unexplainedRelease : handover
    lease.changes.unshift(describeTakeover(row.epoch, takeover, from === null ? explained : undefined))
  }
  return { leases, truncated: rows.length === rowsLimit }
}
