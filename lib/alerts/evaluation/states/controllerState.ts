import { AppError } from '@/lib/core/errors'
import { dayMs } from '@/lib/core/time/lengths'
import { objectIn } from '@/lib/kubernetes/dependencies/paths'
import { expirySlackMs } from '@/lib/query/changes/leaseHolders'
import { kubernetesPrefixesOf } from '@/lib/query/common/kubernetesPrefixes'
import { controllerEffects } from '@/lib/query/problems/stoppedControllers'
import { recordedObject } from '@/lib/query/restore/recordedObject'
import type { ChangeFilter, ChangeRow, ClusterRef, StoreReader } from '@/lib/store/store'
import type { RecordedState, StateRange } from './state'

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
    for (const prefix of kubernetesPrefixesOf({ reader, nowMs: range.toMs, version: '' }, row)) {
      for (const [component, effect] of controllerEffects) {
        const lease = { key: Buffer.from(`${prefix}/leases/kube-system/${component}`), ...(range.isNow && { epoch }) }
        for await (const stop of stopsOf(reader, cluster, lease, range)) stops.push({ ...stop, component, effect })
      }
    }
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
    if (last === undefined && range.isNow) return
    if (last !== undefined && atMs - last.atMs < (range.isNow ? stepMs : expirySlackMs)) continue
    const next = await firstOf(reader, cluster, { ...lease, fromMs: (last?.atMs ?? atMs) + 1 }, 'asc')
    const endedMs = next?.atMs ?? Number.POSITIVE_INFINITY
    const provedMs = last === undefined ? null : await proofOfStop(reader, cluster, last, next)
    if (last !== undefined && provedMs !== null) yield { renewedMs: last.atMs, provedMs, endedMs }
    atMs = Math.max(atMs, endedMs)
  }
}

/** Returns when enough other Leases had been renewed after this version expired, or null if that did not happen. */
async function proofOfStop(reader: StoreReader, cluster: ClusterRef, last: ChangeRow, next: ChangeRow | undefined) {
  const { epoch, key, revision, atMs } = last
  const renewalFrom = (fromMs: number) =>
    firstOf(reader, cluster, { epoch, resources: ['leases'], ops: ['update'], fromMs }, 'asc')
  if ((await renewalFrom(atMs + stepMs)) === undefined) return null
  // The value before the next write is unknown if retention has removed renewals in between.
  const row = await reader
    .valueAt(cluster, epoch, key, next?.epoch === epoch ? next.revision - 1n : revision)
    .catch((error: unknown) => {
      if (error instanceof AppError && error.code === 'NOT_COVERED') return null
      throw error
    })
  const { leaseDurationSeconds, renewTime } = objectIn(row && recordedObject(row), 'spec')
  if (typeof leaseDurationSeconds !== 'number') return null
  // A Lease that was already abandoned when it was first read can be left from before leader election was turned off.
  if (atMs - Date.parse(String(renewTime)) > dayMs) return null
  let fromMs = atMs + leaseDurationSeconds * 1000 + expirySlackMs
  for (let round = 0; round < rounds; round++) {
    const renewal = await renewalFrom(fromMs)
    if (renewal === undefined || (next !== undefined && renewal.atMs >= next.atMs)) return null
    fromMs = renewal.atMs + minRoundMs
  }
  return fromMs - minRoundMs
}

const firstOf = async (reader: StoreReader, cluster: ClusterRef, filter: ChangeFilter, order: 'asc' | 'desc') =>
  (await reader.changes(cluster, filter, { order, limit: 1, after: null }))[0]
