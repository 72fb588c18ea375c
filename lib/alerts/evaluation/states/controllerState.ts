import { AppError } from '@/lib/core/errors'
import { dayMs } from '@/lib/core/time/lengths'
import { expirySlackMs } from '@/lib/explain/rules/stoppedComponent'
import { kubernetesPrefixesOf } from '@/lib/history/common/kubernetesPrefixes'
import { recordedObject } from '@/lib/history/common/recordedObject'
import { controllerEffects } from '@/lib/history/problems/controllerCandidates'
import { objectIn } from '@/lib/kubernetes/dependencies/paths'
import type { ChangeFilter, ChangeRow, ClusterRef, StoreReader } from '@/lib/store/store'
import { type RecordedState, type StateRange, settledUntil } from './state'

/**
 * A stop is proved by renewals of other Leases, never by the passing of time. Neither an outage of the API server nor a
 * pause of the recording can therefore start the alert or end it.
 */

/** Kubelets and API servers renew every ten seconds, so this many rounds take about a minute. */
const rounds = 7
const minRoundMs = 8_000
/** No stop is proved sooner after a renewal, so a backtest checks only this often. */
const stepMs = expirySlackMs + (rounds - 1) * minRoundMs

interface Stop {
  readonly renewedMs: number
  readonly provedMs: number
  readonly endedMs: number
}

/** For a stopped controller manager or scheduler, the seconds since its Lease was last written. */
export const controllerStoppedSeconds: RecordedState = {
  kind: 'record',
  metrics: () => ({}),
  follows: 'changes',
  async read(reader, cluster, range) {
    const row = await reader.cluster(cluster.name)
    const epoch = row?.epochs.at(-1)?.epoch
    if (row === null || epoch === undefined) return () => []
    const stops: (Stop & { component: string; effect: string })[] = []
    const renewedMs: number[] = []
    for (const prefix of kubernetesPrefixesOf({ reader, nowMs: range.toMs, version: '' }, row)) {
      for (const [component, effect] of controllerEffects) {
        const lease = { key: Buffer.from(`${prefix}/leases/kube-system/${component}`), ...(range.isNow && { epoch }) }
        if (range.isNow) {
          const last = await firstOf(reader, cluster, lease, 'desc')
          if (last === undefined) continue
          renewedMs.push(last.origin === 'watch' ? last.atMs : 0)
          if (last.origin === 'watch' && range.fromMs - last.atMs < stepMs) continue
        }
        for await (const stop of stopsOf(reader, cluster, lease, range)) stops.push({ ...stop, component, effect })
      }
    }
    if (stops.length === 0 && renewedMs.length > 0) return settledUntil(Math.min(...renewedMs) + stepMs, [])
    return ({ nowMs }) =>
      stops
        .filter(({ provedMs, endedMs }) => provedMs <= nowMs && nowMs < endedMs)
        .map(({ component, effect, renewedMs }) => ({
          labels: { component },
          value: (nowMs - renewedMs) / 1000,
          details: { effect },
        }))
  },
}

async function* stopsOf(
  reader: StoreReader,
  cluster: ClusterRef,
  lease: ChangeFilter,
  range: StateRange,
): AsyncGenerator<Stop> {
  for (let atMs = range.fromMs; atMs <= range.toMs; atMs += stepMs) {
    const last = await firstOf(reader, cluster, range.isNow ? lease : { ...lease, toMs: atMs }, 'desc')
    if (last?.origin === 'watch' && atMs - last.atMs < expirySlackMs) continue
    const next = await firstOf(reader, cluster, { ...lease, fromMs: (last?.atMs ?? atMs) + 1 }, 'asc')
    const endedMs = next?.atMs ?? Number.POSITIVE_INFINITY
    const stop =
      last && ((await carriedStop(reader, cluster, last, next)) ?? (await provedStop(reader, cluster, last, next)))
    if (stop) yield { ...stop, endedMs }
    atMs = Math.max(atMs, endedMs)
  }
}

type Proof = Omit<Stop, 'endedMs'>

/** Reading the Lease again, as a new epoch does, is no renewal. A stop that was proved before therefore goes on. */
async function carriedStop(
  reader: StoreReader,
  cluster: ClusterRef,
  last: ChangeRow,
  next: ChangeRow | undefined,
): Promise<Proof | null> {
  if (last.origin !== 'resync') return null
  const [earlier] = await reader.changes(cluster, { key: last.key }, { order: 'desc', limit: 1, after: last })
  if (earlier === undefined) return null
  const [before, after] = [await leaseAt(reader, cluster, earlier, last), await leaseAt(reader, cluster, last, next)]
  if (before === null || after === null || after.renewMs > before.renewMs) return null
  const end = earlier.epoch === last.epoch ? last : undefined
  const stop = (await carriedStop(reader, cluster, earlier, end)) ?? (await provedStop(reader, cluster, earlier, end))
  return stop && { ...stop, provedMs: Math.max(stop.provedMs, last.atMs) }
}

/** Finds when enough other Leases had been renewed after this version expired. Null if that did not happen. */
async function provedStop(
  reader: StoreReader,
  cluster: ClusterRef,
  last: ChangeRow,
  next: ChangeRow | undefined,
): Promise<Proof | null> {
  const { epoch, atMs } = last
  const renewalFrom = (fromMs: number) =>
    firstOf(reader, cluster, { epoch, resources: ['leases'], ops: ['update'], fromMs }, 'asc')
  if ((await renewalFrom(atMs + stepMs)) === undefined) return null
  const lease = await leaseAt(reader, cluster, last, next)
  if (lease === null) return null
  // A Lease that was already abandoned when it was first read can be left from before leader election was turned off.
  if ((await firstReadMs(reader, cluster, last)) - lease.renewMs > dayMs) return null
  let fromMs = atMs + lease.durationMs + expirySlackMs
  for (let round = 0; round < rounds; round++) {
    const renewal = await renewalFrom(fromMs)
    if (renewal === undefined || (next !== undefined && renewal.atMs >= next.atMs)) return null
    fromMs = renewal.atMs + minRoundMs
  }
  // The component's own clock is used only for a write that was not seen as it happened.
  const wasSeen = last.origin === 'watch' && last.atSource === 'observed'
  return { renewedMs: wasSeen ? atMs : Math.min(atMs, lease.renewMs), provedMs: fromMs - minRoundMs }
}

async function firstReadMs(reader: StoreReader, cluster: ClusterRef, last: ChangeRow): Promise<number> {
  const { atMs, atSource, epoch } = (await firstOf(reader, cluster, { key: last.key }, 'asc')) ?? last
  if (atSource === 'observed') return atMs
  // A listed Lease is dated by its own `renewTime`, however late it was read.
  const epochs = (await reader.cluster(cluster.name))?.epochs
  return Math.max(atMs, epochs?.find((one) => one.epoch === epoch)?.startedMs ?? atMs)
}

async function leaseAt(reader: StoreReader, cluster: ClusterRef, last: ChangeRow, next: ChangeRow | undefined) {
  const { epoch, key, revision, atMs } = last
  // The value before the next write is unknown if retention has removed renewals in between.
  const row = await reader
    .valueAt(cluster, epoch, key, next?.epoch === epoch ? next.revision - 1n : revision)
    .catch((error: unknown) => {
      if (error instanceof AppError && error.code === 'NOT_COVERED') return null
      throw error
    })
  const { leaseDurationSeconds, renewTime } = objectIn(row && recordedObject(row), 'spec')
  if (typeof leaseDurationSeconds !== 'number') return null
  return { durationMs: leaseDurationSeconds * 1000, renewMs: Date.parse(String(renewTime)) || atMs }
}

const firstOf = async (reader: StoreReader, cluster: ClusterRef, filter: ChangeFilter, order: 'asc' | 'desc') =>
  (await reader.changes(cluster, filter, { order, limit: 1, after: null }))[0]
