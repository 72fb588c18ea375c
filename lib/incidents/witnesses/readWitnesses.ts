import { contains, lengthOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { componentOf } from '../../format/lostLeases'
import { isApiServerLease } from '../../kubernetes/describe/leaseHolders'
import { lostContacts } from '../../members/lostContact'
import type { MemberStateInterval } from '../../store/interfaces/metricImport'
import type { ChangeFilter, ClusterRef, StoreReader } from '../../store/store'
import { type LostLease, lostLeasesIn, takeoverMs } from './lostLeases'
import { intervalsOf, servedThroughout } from './servedThroughout'
import { type Testimony, testimonyOf } from './testimony'

/** Reads what the writes of other clients show about the periods in which etcdscope heard nothing from a cluster. */

export interface WitnessedSilence extends TimeSpan, Testimony {
  /** True if the witnesses are the Leases of the control plane. */
  readonly isControlPlane: boolean
  /** False if no member is polled. The silence can then also be the API server's own. */
  readonly isPolled: boolean
  /** True if the times of the writes leave no room for a stall. */
  readonly isServedThroughout: boolean
}

export interface Witnesses {
  readonly silences: readonly WitnessedSilence[]
  readonly lostLeases: readonly LostLease[]
}

const maxSilences = 20
const maxHolderChanges = 500
const [maxWritesBefore, maxWritesAfter] = [1_500, 4_000]
const aroundMs = 60_000
/** No component gives up its Lease after a shorter pause. */
export const minPauseMs = 8_000
/** The API server reports a longer failure of etcd by itself. */
const maxPauseMs = 120_000
/** These are few and renewed every two seconds, however many Nodes and writes the cluster has. */
const controlPlaneLeases: ChangeFilter = { resources: ['leases'], namespaces: ['kube-system'] }

export async function readWitnesses(
  reader: StoreReader,
  cluster: ClusterRef,
  span: TimeSpan,
  states: readonly MemberStateInterval[],
): Promise<Witnesses> {
  const read = async (filter: ChangeFilter, order: 'asc' | 'desc', limit: number) => {
    const rows = await reader.changes(cluster, filter, { order, limit, after: null, withoutSummaries: true })
    return order === 'asc' ? rows : rows.toReversed()
  }

  async function testify(silence: TimeSpan, isPolled: boolean): Promise<WitnessedSilence[]> {
    const [fromMs, toMs] = [Math.floor(silence.fromMs), Math.ceil(silence.toMs)]
    for (const filter of isPolled ? [controlPlaneLeases, {}] : [controlPlaneLeases]) {
      const [before, after] = await Promise.all([
        read({ ...filter, fromMs: fromMs - aroundMs, toMs: fromMs }, 'desc', maxWritesBefore),
        read({ ...filter, fromMs: fromMs + 1, toMs: Math.min(span.toMs, toMs + aroundMs) }, 'asc', maxWritesAfter),
      ])
      const writes = [...before, ...after]
      const testimony = testimonyOf(writes, silence)
      if (testimony === null) continue
      const isServedThroughout =
        testimony.verdict === 'accepted' && (await servedThroughout(reader, cluster, writes, silence))
      const isControlPlane = filter === controlPlaneLeases
      return [{ ...testimony, fromMs, toMs, isPolled, isControlPlane, isServedThroughout }]
    }
    return []
  }

  /** Returns the last pause of all renewals before a time, unless etcdscope slept through it together with the cluster. */
  async function pauseBefore(atMs: number): Promise<TimeSpan[]> {
    const filter = { ...controlPlaneLeases, fromMs: atMs - takeoverMs - maxPauseMs, toMs: atMs, orUnobserved: true }
    // The first writes after a stall have an interval, which ends with it. A backfilled renewal has none.
    const renewals = (await read(filter, 'desc', maxWritesBefore)).filter(
      (row) => row.atMs <= atMs && (row.atSource === 'observed' || (row.origin === 'watch' && row.writtenBetween)),
    )
    const pause = intervalsOf(renewals).findLast((one) => lengthOf(one) >= minPauseMs && one.toMs >= atMs - takeoverMs)
    if (pause === undefined) return []
    const near = {
      metrics: ['etcdscope_source_reachable'],
      afterMs: pause.fromMs - aroundMs,
      toMs: pause.toMs + aroundMs,
    }
    const own = (await reader.samples(cluster, near)).flatMap(({ samples }) => samples)
    const checks = intervalsOf(own).filter((one) => overlaps(one, pause))
    return checks.length > 1 && checks.every((one) => lengthOf(one) < 0.75 * lengthOf(pause)) ? [pause] : []
  }

  const holderChanges = await read({ mark: 'holder-changed', ...span }, 'desc', maxHolderChanges)
  const lostLeases = lostLeasesIn(holderChanges)
  // Without polls, a short stall leaves the watches open and silent. It is looked for once it has cost a Lease.
  const unpolled = lostLeases.filter(
    ({ name, atMs }) =>
      componentOf(name) !== undefined &&
      !states.some((one) => one.term !== null && contains(widened(one, aroundMs), atMs)),
  )
  const found = await Promise.all(unpolled.slice(-maxSilences).map(({ atMs }) => pauseBefore(atMs)))
  const pauses = [...new Map(found.flat().map((one) => [one.fromMs, one])).values()].filter(
    // An API server takes its own Lease again when it starts, and its restart explains the pause.
    (pause) => !holderChanges.some((row) => isApiServerLease(row) && contains(widened(pause, takeoverMs), row.atMs)),
  )
  const silences = await Promise.all([
    ...lostContacts(states)
      .slice(-maxSilences)
      .map((one) => testify(one, true)),
    ...pauses.map((one) => testify(one, false)),
  ])
  // A short stall hides in the count of a long silence, but not its cost to the control plane.
  const hasCostLease = (silence: TimeSpan) =>
    lostLeases.some(
      ({ name, atMs }) => componentOf(name) && atMs >= silence.fromMs && atMs <= silence.toMs + takeoverMs,
    )
  return { silences: silences.flat().filter((one) => one.verdict === 'stopped' || !hasCostLease(one)), lostLeases }
}
