import type { LaneState } from '@/app/_charts/prepareLanes'
import { formatDuration, plural } from '@/app/_client/format'
import type { Application, HolderChange } from '@/lib/contract'
import type { StatusTone } from '@/lib/format/statusTone'

export const classifications: Readonly<Record<HolderChange['classification'], { title: string; tone: StatusTone }>> = {
  switchover: { title: 'Switchover', tone: 'info' },
  failover: { title: 'Failover', tone: 'warn' },
  reacquired: { title: 'Reacquired', tone: 'warn' },
  first: { title: 'First leader', tone: 'info' },
  unknown: { title: 'Leader change', tone: 'info' },
}

export const hasLeaderElection = ({ leadership }: Application) => leadership !== null && leadership.kind !== 'lock'
export const isLock = ({ leadership }: Application) => leadership?.kind === 'lock'

/** Sorts by number of holder changes, most first. Kubernetes Leases come last in a tie. */
export function sortByChurn(items: readonly Application[]): Application[] {
  const isLease = ({ leadership }: Application) => Number(leadership?.kind === 'lease')
  return items.toSorted(
    (a, b) => churnOf(b) - churnOf(a) || isLease(a) - isLease(b) || a.name.localeCompare(b.name, 'en'),
  )
}

/** Builds a timeline lane for each application. A free lock is normal, so it is not drawn as a missing leader. */
export function holderLanes(items: readonly Application[]): LaneState[] {
  return items.flatMap(({ prefix, name, leadership }) =>
    (leadership?.terms ?? []).map(({ from, to, holder, waiters, joined }): LaneState => {
      const vacant = leadership?.kind === 'lock' ? 'free' : 'no-leader'
      const lane = { memberId: prefix, name, from, to, term: null }
      if (joined !== undefined) return { ...lane, state: 'leader', holder: 'changing holders' }
      return holder === null
        ? { ...lane, state: vacant }
        : { ...lane, state: 'leader', holder: waiters === 0 ? holder : `${holder}, ${waiters} waiting` }
    }),
  )
}

export interface ApplicationTakeover {
  readonly application: Application
  readonly change: HolderChange
}

/** Lists the leader changes of all applications, newest first. */
export function takeoversOf(items: readonly Application[]): ApplicationTakeover[] {
  return items
    .filter(hasLeaderElection)
    .flatMap((application) => (application.leadership?.changes ?? []).map((change) => ({ application, change })))
    .filter(({ change }) => change.classification !== 'first')
    .sort(
      (a, b) =>
        Date.parse(b.change.at) - Date.parse(a.change.at) || Number(b.change.revision) - Number(a.change.revision),
    )
}

/**
 * Formats the time without a working leader. `leaderlessMs` is how long nobody held the leader key. That is only a
 * lower bound, because the key remains for a while after the leader has failed.
 */
export function formatLeaderlessTime({ leaderlessMs, unavailableAtMostMs }: HolderChange): string {
  if (unavailableAtMostMs !== null)
    return `${formatDuration(leaderlessMs ?? 0)} to ${formatDuration(unavailableAtMostMs)}`
  return leaderlessMs === null ? 'unknown' : `at least ${formatDuration(leaderlessMs)}`
}

export function leadersHeadline(items: readonly Application[]): string {
  if (!items.some(hasLeaderElection)) return 'No application leaders were found'
  const count = takeoversOf(items).length
  return count === 0
    ? 'No application changed its leader in this range'
    : `Applications changed their leader ${plural(count, 'time')} in this range`
}

export const hasState = ({ checks, instances }: Application) => checks.length > 0 || instances !== null

interface Convergence {
  readonly tone: StatusTone
  readonly value: string
  readonly detail: string
}

export function convergence(items: readonly Application[], term = 'converged'): Convergence {
  const checked = items.filter(({ checks }) => checks.length > 0)
  const having = (state: string) => checked.filter(({ checks }) => checks.some((check) => check.state === state))
  const [unmet, unknown, paused] = [having('unmet'), having('unknown'), having('paused')]
  const names = (some: readonly Application[]) => some.map(({ name }) => name).join(', ')
  if (checked.length === 0)
    return { tone: 'unknown', value: plural(items.length, 'application'), detail: 'None declares a desired state' }
  if (unmet.length > 0)
    return { tone: 'warn', value: `${unmet.length} of ${checked.length} not ${term}`, detail: names(unmet) }
  if (unknown.length > 0)
    return { tone: 'unknown', value: `${unknown.length} of ${checked.length} unknown`, detail: names(unknown) }
  const value = checked.length === 1 ? term.charAt(0).toUpperCase() + term.slice(1) : `All ${checked.length} ${term}`
  return paused.length > 0
    ? { tone: 'info', value, detail: `Paused: ${names(paused)}` }
    : { tone: 'ok', value, detail: names(checked) }
}

/** Counts the changes from one holder to another. */
export const churnOf = ({ leadership }: Application): number =>
  leadership?.changes.filter(({ from }) => from !== null).length ?? 0
