import { chained, hullOf, lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import type { StoredSeries } from '../../store/interfaces/samples'
import type { ClusterRef, StoreReader } from '../../store/store'
import type { Pause } from '../symptoms'
import { signals } from '../timeline/signals'
import { minPauseMs } from '../witnesses/readWitnesses'

/** Counts the leases that etcd let expire in an incident. Without a complete count, it does not say that none did. */

/** A scrape can count an expiry this long after it happened. */
const lagMs = 15_000
/** A sample's time and its span come from two readings of the clock. */
const jitterMs = 1_000

interface Question {
  readonly pauses: readonly Pause[]
  /** The end of the incident so far. */
  readonly toMs: number
  /** The end of the analyzed data. */
  readonly observedMs: number
  /** The members that were elected. Only a leader counts expiries. */
  readonly leaderIds: readonly string[]
}

/** Returns the expiries from the first pause on, or undefined if they are unknown. */
export async function expiredLeasesIn(
  reader: StoreReader,
  cluster: ClusterRef,
  { pauses, toMs, observedMs, leaderIds }: Question,
): Promise<number | undefined> {
  if (pauses.length === 0 || pauses.some(({ isUnended }) => isUnended)) return undefined
  const paused = hullOf(pauses)
  // A new leader renews every lease. That of a client which gave up during the pause expires up to one pause later.
  const expiredMs = paused.toMs + Math.max(...pauses.map(lengthOf))
  const untilMs = Math.max(toMs, expiredMs)
  const query = { metrics: [signals.expiredLeases.metric], afterMs: paused.fromMs, toMs: untilMs + 4 * lagMs }
  const series = (await reader.samples(cluster, query)).map((one) => ({
    ...one,
    // A rollup, or a sample that begins after the incident, has the expiries of another time.
    samples: one.samples.filter(({ atMs, spanMs, bucket }) => !bucket && atMs - spanMs < untilMs + lagMs),
  }))
  const count = Math.round(series.flatMap(({ samples }) => samples).reduce((sum, { value }) => sum + value, 0))
  if (count > 0) return count
  // The last seconds of an open incident are not scraped yet.
  const needed = { ...paused, toMs: Math.max(expiredMs + jitterMs, Math.min(toMs, observedMs - lagMs)) }
  const leaders = leaderIds.map((id) => series.find(({ labels }) => labels.member_id === id))
  if (leaders.length === 0 || !leaders.every((one) => one !== undefined && covers(one, needed))) return undefined
  return (await mayCostKubernetesLease(reader, cluster, pauses)) ? undefined : 0
}

const covers = ({ samples }: StoredSeries, needed: TimeSpan) =>
  chained(
    samples.map(({ atMs, spanMs }) => ({ fromMs: atMs - spanMs, toMs: atMs })),
    jitterMs,
  )
    .map(hullOf)
    .some(({ fromMs, toMs }) => fromMs <= needed.fromMs + jitterMs && toMs >= needed.toMs)

/** A reader would take "no lease" to include Kubernetes' Leases, whose loss can show only after the incident. */
async function mayCostKubernetesLease(reader: StoreReader, cluster: ClusterRef, pauses: readonly Pause[]) {
  if (pauses.every((one) => lengthOf(one) < minPauseMs)) return false
  return (await reader.changes(cluster, { resources: ['leases'] }, { order: 'desc', limit: 1, after: null })).length > 0
}
