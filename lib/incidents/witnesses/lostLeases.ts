import type { Incident } from '../../contract'
import { groupBy } from '../../core/groupBy'
import type { TimeSpan } from '../../core/time/timeSpan'
import { isElectionLease, leaseNameOf, shortHolder } from '../../kubernetes/describe/leaseHolders'
import type { ChangeRow } from '../../store/store'

/** A Lease whose holder stopped renewing it. `atMs` is when it was released or taken over. */
export interface LostLease {
  readonly name: string
  readonly atMs: number
  readonly isReleased: boolean
  /** True if the next holder is a new process on the same host. */
  readonly hasRestarted: boolean
}

/** A component restarts, and then waits until its old Lease has expired. That ends this long after an outage. */
export const takeoverMs = 45_000

/** `changes` has the changes of holders, oldest first. */
export function lostLeasesIn(changes: readonly ChangeRow[]): LostLease[] {
  const elected = changes.filter((row) => isElectionLease(row) && row.origin === 'watch')
  return [...groupBy(elected, leaseNameOf)].flatMap(([name, rows]) =>
    rows.flatMap(({ holders, atMs }, at) => {
      if (!holders?.from || (holders.to === null && !holders.isOverdue)) return []
      const next = holders.to ?? rows[at + 1]?.holders?.to ?? null
      const hasRestarted = next !== holders.from && shortHolder(next) === shortHolder(holders.from)
      return { name, atMs, isReleased: holders.to === null, hasRestarted }
    }),
  )
}

/** Returns the Leases among an incident's facts that were lost after it began. */
export function lostLeasesOf(
  { fromMs }: TimeSpan,
  facts: readonly { readonly lostLease?: LostLease }[],
): NonNullable<Incident['impact']['lostLeases']> {
  const losses = facts.flatMap(({ lostLease }) => (lostLease && lostLease.atMs >= fromMs ? lostLease : []))
  // Neighbouring chunks can have the same loss.
  const distinct = [...new Map(losses.map((one) => [`${one.name} ${one.atMs}`, one])).values()]
  return [...groupBy(distinct, ({ name }) => name)]
    .map(([name, own]) => ({ name, count: own.length, restarts: own.filter((one) => one.hasRestarted).length }))
    .sort((a, b) => a.name.localeCompare(b.name, 'en'))
}
