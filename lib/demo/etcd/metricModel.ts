import type { Clock } from '../../core/clock'
import { hexOfId } from '../../core/int64'
import type { MetricFamily } from '../../etcd'
import type { Member, SimulationOptions } from '../../simulation'

/** Generates plausible metrics for a simulated etcd member from its writes, its role and the state of its peers. */

export interface MemberActivity {
  readonly atMs: number
  readonly id: string
  readonly leaderId: string | null
  readonly revision: number
  readonly sizeBytes: number
  readonly peers: readonly { readonly id: string; readonly isUp: boolean }[]
  readonly isWatched: boolean
}

type Labels = Readonly<Record<string, string>>

interface Series {
  readonly labels: Labels
  value: number
  histogram?: { readonly bounds: readonly number[]; readonly cumulative: number[]; sum: number }
}

const doubling = (first: number, length: number) => [...Array.from({ length }, (_, i) => first * 2 ** i), Infinity]
const diskBounds = doubling(0.001, 14)
const roundTripBounds = doubling(0.0001, 16)
const requestBounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, Infinity]
/** etcd measures the round trip to each peer this often. */
const probeEveryMs = 30_000
export const normalFsyncSeconds = 0.0018
export const simulatedMaxFiles = 65_536
const heartbeatBytesPerSecond = 700

export const unaryCall = (service: string, method: string): Labels => ({
  grpc_type: 'unary',
  grpc_service: `etcdserverpb.${service}`,
  grpc_method: method,
})

/** The metrics of one process. A restarted member needs a new instance. */
export class MetricModel {
  readonly #families = new Map<string, { type: MetricFamily['type']; series: Map<string, Series> }>()
  #last: MemberActivity | null = null

  constructor(private readonly random: () => number) {}

  set(name: string, value: number, labels: Labels = {}): void {
    this.#seriesOf(name, 'gauge', labels).value = value
  }

  add(name: string, increase: number, labels: Labels = {}): void {
    this.#seriesOf(name, 'counter', labels).value += increase
  }

  /** Adds `count` random durations of about `typical` to a histogram. */
  #observe(name: string, bounds: readonly number[], count: number, typical: number, labels: Labels = {}): void {
    const series = this.#seriesOf(name, 'histogram', labels)
    series.histogram ??= { bounds, cumulative: bounds.map(() => 0), sum: 0 }
    const { histogram } = series
    for (let left = count; left > 0; left--) {
      const value = typical * (0.6 + 1.6 * this.random() ** 3)
      for (let i = bounds.findIndex((bound) => value <= bound); i < bounds.length; i++)
        histogram.cumulative[i] = (histogram.cumulative[i] ?? 0) + 1
      histogram.sum += value
      series.value++
    }
  }

  /** Advances the metrics to `now`. Returns the seconds and the number of writes since the last call. */
  advance(now: MemberActivity, fsyncSeconds = normalFsyncSeconds): { seconds: number; writes: number } {
    const last = this.#last ?? now
    this.#last = now
    const seconds = (now.atMs - last.atMs) / 1_000
    const writes = Math.max(0, now.revision - last.revision)
    const bytes = Math.max(now.sizeBytes - last.sizeBytes, writes * 500)
    const about = (value: number) => value * (0.9 + 0.2 * this.random())
    const isLeader = now.id === now.leaderId
    const calls = [
      [unaryCall('KV', 'Put'), Math.round(writes / 3), 1.5 * fsyncSeconds],
      [unaryCall('KV', 'Range'), Math.round(about(seconds * (isLeader ? 1.5 : 0.5))), 0.001],
      [unaryCall('Maintenance', 'Status'), Math.round(seconds), 0.0003],
    ] as const
    for (const [labels, count, typical] of calls) {
      this.add('grpc_server_started_total', count, labels)
      this.add('grpc_server_handled_total', count, { ...labels, grpc_code: 'OK' })
      this.#observe('grpc_server_handling_seconds', requestBounds, count, typical, labels)
    }
    const watch = { ...unaryCall('Watch', 'Watch'), grpc_type: 'bidi_stream' }
    this.#seriesOf('grpc_server_started_total', 'counter', watch).value ||= Number(now.isWatched)
    this.add('etcd_server_slow_apply_total', fsyncSeconds > 0.1 ? Math.round(writes / 2) : 0)
    this.#observe('etcd_disk_wal_fsync_duration_seconds', diskBounds, writes, fsyncSeconds)
    this.#observe('etcd_disk_backend_commit_duration_seconds', diskBounds, Math.ceil(writes / 2), 1.6 * fsyncSeconds)
    this.add('etcd_mvcc_put_total', writes)
    this.add('etcd_network_client_grpc_received_bytes_total', Math.round(bytes / 3 + about(seconds * 20)))
    this.add(
      'etcd_network_client_grpc_sent_bytes_total',
      Math.round((now.isWatched ? bytes : 0) + about(seconds * 150)),
    )
    for (const { id, isUp } of now.peers) {
      const traffic = (fromLeader: boolean, toLeader: boolean) =>
        isUp && (fromLeader || toLeader)
          ? Math.round(about(seconds * heartbeatBytesPerSecond) + (fromLeader ? bytes : 0))
          : 0
      this.set('etcd_network_active_peers', Number(isUp), { Local: now.id, Remote: id })
      this.add('etcd_network_peer_sent_bytes_total', traffic(isLeader, id === now.leaderId), { To: id })
      this.add('etcd_network_peer_received_bytes_total', traffic(id === now.leaderId, isLeader), { From: id })
      const probes = Math.floor(now.atMs / probeEveryMs) - Math.floor(last.atMs / probeEveryMs)
      this.#observe('etcd_network_peer_round_trip_time_seconds', roundTripBounds, isUp ? 2 * probes : 0, 0.0009, {
        To: id,
      })
    }
    this.add('process_cpu_seconds_total', about(seconds * (isLeader ? 0.014 : 0.009) + writes * 0.0005))
    this.set('process_resident_memory_bytes', Math.round(48e6 + 3 * now.sizeBytes + about(2e6)))
    this.set('process_open_fds', 26 + 2 * Number(isLeader) + Number(now.isWatched))
    this.set('process_max_fds', simulatedMaxFiles)
    return { seconds, writes }
  }

  /** Returns a copy, which later calls do not change. */
  families(): MetricFamily[] {
    return [...this.#families].map(([name, { type, series }]) => ({
      name,
      type,
      series: [...series.values()].map(({ labels, value, histogram }) => ({
        labels,
        value,
        ...(histogram && { histogram: { ...histogram, cumulative: [...histogram.cumulative] } }),
      })),
    }))
  }

  #seriesOf(name: string, type: MetricFamily['type'], labels: Labels): Series {
    const family = this.#families.get(name) ?? { type, series: new Map<string, Series>() }
    this.#families.set(name, family)
    const key = Object.values(labels).join()
    const series = family.series.get(key) ?? { labels, value: 0 }
    family.series.set(key, series)
    return series
  }
}

/** Returns a function that renders these metrics as text. A simulated member adds them to its own measurements. */
export function modelledMetricsText(clock: Clock): NonNullable<SimulationOptions['moreMetrics']> {
  const processes = new Map<Member, { readonly startedMs: number; readonly model: MetricModel }>()
  return (member, { members, leader }, startedMs) => {
    const known = processes.get(member)
    const model = known?.startedMs === startedMs ? known.model : new MetricModel(Math.random)
    processes.set(member, { startedMs, model })
    const { revision, sizeBytes } = member.state.keyspace
    model.advance({
      atMs: clock.nowMs(),
      id: hexOfId(member.id),
      leaderId: leader && hexOfId(leader.id),
      revision: Number(revision),
      sizeBytes,
      peers: members.flatMap((peer) => (peer === member ? [] : { id: hexOfId(peer.id), isUp: peer.isRunning })),
      isWatched: member === members[0],
    })
    return model.families().flatMap(linesOf)
  }
}

function linesOf({ name, type, series }: MetricFamily): string[] {
  const line = (suffix: string, labels: Labels, value: number | undefined) => {
    const pairs = Object.entries(labels).map(([label, text]) => `${label}="${text}"`)
    return `${name}${suffix}${pairs.length === 0 ? '' : `{${pairs.join()}}`} ${value}`
  }
  const lines = series.flatMap(({ labels, value, histogram }) =>
    histogram === undefined
      ? line('', labels, value)
      : [
          ...histogram.bounds.map((bound, i) =>
            line('_bucket', { ...labels, le: bound === Infinity ? '+Inf' : `${bound}` }, histogram.cumulative[i]),
          ),
          line('_sum', labels, histogram.sum),
          line('_count', labels, value),
        ],
  )
  return [`# TYPE ${name} ${type}`, ...lines]
}
