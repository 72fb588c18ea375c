import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { systemClock } from '@/lib/core/clock'
import { type Signal, signals } from '@/lib/incidents/timeline/signals'
import { openReader, openWriter, type SampleInput, type StoreReader } from '@/lib/store'
import { analyzedQueries } from '../../support/history/analyzedQueries'
import { emptyDatabase } from '../../support/history/emptyDatabase'

/** Builds the metrics of a three-member cluster for faults that have no recording. m0 leads. Times are in seconds. */

export const startMs = Date.UTC(2027, 0, 5, 12)
export const at = (seconds: number) => startMs + seconds * 1000
const threeMembers = ['m0', 'm1', 'm2']

/** Returns a signal's value at a time, or undefined for the healthy value. Null omits the sample. */
export type Model = (signal: Signal, member: string, seconds: number, peer?: string) => number | null | undefined

/** The times at which the states of a member begin. The others lead or follow throughout. */
export type Lanes = Record<string, [seconds: number, state: string, term?: number][]>

type Healthy = readonly [kind: SampleInput['kind'], value: number, labels?: Record<string, string>]
const healthy: Partial<Record<Signal, Healthy>> = {
  readLatency: ['gauge', 0.003],
  readProbes: ['counter', 0.5],
  statusLatency: ['gauge', 0.001],
  fsync: ['histogram', 0.002],
  roundTrip: ['histogram', 0.001],
  peerBytes: ['counter', 900],
  peerBytesOut: ['counter', 900],
  sentSnapshots: ['counter', 0],
  proposals: ['counter', 10],
  applied: ['counter', 10],
  cpu: ['counter', 0.05],
  memory: ['gauge', 100e6],
  clockOffset: ['gauge', 0],
  hostDiskBusy: ['gauge', 0.2],
  hostCpuPressure: ['gauge', 0.02],
  hostCpuSteal: ['gauge', 0],
  hostClockOffset: ['gauge', 0],
  watchers: ['gauge', 600],
  slowWatchers: ['gauge', 0],
  compactedKeys: ['counter', 0],
  bytesIn: ['counter', 3_000],
  puts: ['counter', 1.5],
  failedCalls: ['counter', 0, { grpc_type: 'unary', grpc_code: 'ResourceExhausted' }],
  voting: ['gauge', 1],
  openFiles: ['gauge', 50],
  maxFiles: ['gauge', 1_024],
  processStart: ['gauge', startMs / 1000 - 86_400],
  logins: ['counter', 0, { grpc_method: 'Authenticate' }],
}

function sampleOf(
  signal: Signal,
  [kind]: Healthy,
  labels: Record<string, string>,
  value: number,
  spanMs: number,
  rate: number,
) {
  const base = { metric: signals[signal].metric, labels, kind }
  if (kind === 'gauge') return { ...base, value, spanMs: 0 }
  if (kind === 'counter') return { ...base, value: (value * spanMs) / 1000, spanMs }
  const count = (rate * spanMs) / 1000
  const counts = value > 0.016 ? [0, count] : [count, 0]
  return { ...base, value: count, spanMs, histogram: { bounds: [0.016, Infinity], counts, sum: count * value } }
}

function scrapeOf(model: Model, seconds: number, spanMs: number, members: readonly string[]): SampleInput[] {
  return members.flatMap((member) =>
    (Object.entries(healthy) as [Signal, Healthy][]).flatMap(([signal, usual]) => {
      const peerLabel = signals[signal].peer
      const peers = peerLabel === undefined ? [undefined] : members.filter((other) => other !== member)
      return peers.flatMap((peer) => {
        const value = model(signal, member, seconds, peer)
        // etcd reports round trips only every 30 s.
        if (value === null || (signal === 'roundTrip' && seconds % 30 !== 0)) return []
        const labels = { ...usual[2], member, member_id: `id-${member}`, ...(peerLabel && { [peerLabel]: peer }) }
        return sampleOf(signal, usual, labels, value ?? usual[1], spanMs, model('fsyncRate', member, seconds) ?? 10)
      })
    }),
  )
}

export async function openIncidentDatabase() {
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-incidents-'))
  const options = { databaseUrl: await emptyDatabase(folder), clock: systemClock }
  const writer = await openWriter(options)
  const reader: StoreReader = await openReader(options)
  let count = 0
  return {
    writer,
    reader,
    options,
    ...analyzedQueries(options),
    async addModel(
      model: Model,
      { from = 0, to = 150, interval = 5, lanes = {} as Lanes, members = threeMembers, isPolled = true } = {},
    ) {
      const cluster = await writer.ensureCluster(`model-${count++}`, 'etcd', false)
      const times = Array.from({ length: (to - from) / interval }, (_, index) => from + (index + 1) * interval)
      await writer.importSamples(
        cluster,
        times.map((seconds) => ({ atMs: at(seconds), samples: scrapeOf(model, seconds, interval * 1000, members) })),
      )
      const range = { fromMs: at(from), toMs: at(to) }
      const states = members.flatMap((name) =>
        (lanes[name] ?? [[from, name === 'm0' ? 'leader' : 'follower']]).map(
          ([seconds, state, term = 2], index, all) => ({
            memberId: `id-${name}`,
            name,
            state,
            term: state === 'down' || !isPolled ? null : BigInt(term),
            fromMs: at(seconds),
            toMs: at(all[index + 1]?.[0] ?? to),
          }),
        ),
      )
      const listed = states.filter(({ state }) => state !== 'removed')
      await writer.importMemberStates(cluster, range, listed)
      return cluster
    },
    async close() {
      await reader.close()
      await writer.close()
      await rm(folder, { recursive: true, force: true })
    },
  }
}
