import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import {
  type ChangeRow,
  type ClusterRow,
  type LeaderChangeInput,
  type MemberStateInput,
  openReader,
  type SampleInput,
  type StatusDocumentInput,
} from '../../../lib/store'
import { loadedOnce } from './loadedOnce'

/**
 * The file format of a recorded fault: Brotli-compressed JSON. It holds the arguments of calls to the store's writer,
 * so it does not depend on the database format. Lists are stored by column, which compresses much better.
 */

export const faultFixtures = path.resolve(import.meta.dirname, '../../fixtures/faults')

/** The ground truth: the fault that tests/acceptance/faults/driver.ts injected. */
export interface Truth {
  readonly scenario: string
  readonly seed: number
  readonly version: string
  /** The role of the targeted member before the fault. */
  readonly role: 'leader' | 'follower'
  readonly parameters: Readonly<Record<string, number>>
  /** The kinds of incident cause that count as a correct diagnosis. Empty for a harmless scenario. */
  readonly kinds: readonly string[]
  /** Kinds that are true but less specific. */
  readonly vagueKinds: readonly string[]
  /** The members that the cause must name. If it is empty, any members are accepted. */
  readonly members: readonly string[]
  readonly fromMs: number
  readonly faultFromMs: number
  readonly faultToMs: number
  readonly toMs: number
  /** What the driver's own clients experienced during the fault, by member. */
  readonly clients: Readonly<Record<string, { requests: number; failed: number; medianMs: number }>>
}

export interface FaultRecording {
  readonly truth: Truth
  /** etcd's own log, by member name. */
  readonly logs: Readonly<Record<string, string>>
  readonly samples: readonly { atMs: number; samples: readonly SampleInput[] }[]
  readonly states: readonly { atMs: number; pausedAfterMs: number; members: readonly MemberStateInput[] }[]
  readonly leaderChanges: readonly LeaderChangeInput[]
  /** The last status document. */
  readonly snapshot: StatusDocumentInput
  /** The changes without their values. */
  readonly changes: readonly ChangeRow[]
  /** Absent in older recordings, which have one epoch. */
  readonly epochs?: ClusterRow['epochs'] | undefined
}

export const journaledMethods = ['writeSamples', 'observeMembers', 'recordLeaderChange', 'writeStatusDocument'] as const

export function toJson(value: unknown): string {
  return JSON.stringify(value, function (this: Record<string, unknown>, name, replaced) {
    const original = this[name]
    if (typeof original === 'bigint') return `$n${original}`
    if (original instanceof Uint8Array) return `$b${Buffer.from(original).toString('latin1')}`
    return original === Number.POSITIVE_INFINITY ? '$infinity' : replaced
  })
}

/** Restores bigints, bytes and Infinity in place. A `JSON.parse` reviver would be several times slower. */
function revive(value: unknown): unknown {
  if (typeof value === 'string') {
    if (value.startsWith('$n')) return BigInt(value.slice(2))
    if (value.startsWith('$b')) return Buffer.from(value.slice(2), 'latin1')
    return value === '$infinity' ? Number.POSITIVE_INFINITY : value
  }
  if (typeof value !== 'object' || value === null) return value
  const fields = value as Record<string, unknown>
  if (Array.isArray(value)) return value.map(revive)
  for (const name in fields) fields[name] = revive(fields[name])
  return value
}

/** Reads what a collector has stored: the changes from its database, and the rest from its journal. */
export async function captureStored(databaseUrl: string, journal: string) {
  const lines = readFileSync(journal, 'utf8').split('\n').slice(0, -1)
  const calls = lines.map((line) => revive(JSON.parse(line)) as [string, ...never[]])
  const argumentsOf = (method: (typeof journaledMethods)[number]) =>
    calls.flatMap(([name, ...args]) => (name === method ? [args as [never, never, never]] : []))
  const reader = await openReader({ databaseUrl })
  const [cluster] = await reader.clusters()
  const changes: ChangeRow[] = []
  while (cluster !== undefined) {
    const page = await reader.changes(cluster, {}, { order: 'asc', limit: 500, after: changes.at(-1) ?? null })
    if (page.length === 0) break
    changes.push(...page)
  }
  await reader.close()
  return {
    samples: argumentsOf('writeSamples').map(([atMs, samples]) => ({ atMs, samples })),
    states: argumentsOf('observeMembers').map(([members, atMs, pausedAfterMs]) => ({ atMs, pausedAfterMs, members })),
    leaderChanges: argumentsOf('recordLeaderChange').map(([change]) => change),
    snapshot: argumentsOf('writeStatusDocument').at(-1)?.[0] as never,
    changes,
    epochs: cluster?.epochs,
  } satisfies Omit<FaultRecording, 'truth' | 'logs'>
}

/**
 * One series, stored by column. The columns are the index of the write, the value and `spanMs`. A histogram also has a
 * column for its sum and one for each bucket count.
 */
interface PackedSeries extends Pick<SampleInput, 'metric' | 'labels' | 'kind'> {
  readonly bounds: readonly number[] | undefined
  readonly columns: number[][]
}

const rounded = (value: number) => (Number.isInteger(value) || value > 1e6 ? value : Number(value.toPrecision(4)))

function packSamples(writes: FaultRecording['samples']) {
  const series = new Map<string, PackedSeries>()
  for (const [at, { samples }] of writes.entries()) {
    for (const { metric, labels, kind, value, spanMs, histogram } of samples) {
      const key = JSON.stringify([metric, labels])
      const point = [at, value, spanMs, ...(histogram ? [histogram.sum, ...histogram.counts] : [])]
      const packed: PackedSeries = series.get(key) ?? {
        metric,
        labels,
        kind,
        bounds: histogram?.bounds,
        columns: point.map(() => []),
      }
      series.set(key, packed)
      for (const [i, number] of point.entries()) packed.columns[i]?.push(rounded(number))
    }
  }
  return { timesMs: writes.map(({ atMs }) => atMs), series: [...series.values()] }
}

function unpackSamples({ timesMs, series }: ReturnType<typeof packSamples>): FaultRecording['samples'] {
  const writes = timesMs.map((atMs) => ({ atMs, samples: [] as SampleInput[] }))
  for (const { metric, labels, kind, bounds, columns } of series) {
    for (const row of columns[0]?.keys() ?? []) {
      const [at = 0, value = 0, spanMs = 0, sum = 0, ...counts] = columns.map((column) => column[row] ?? 0)
      writes[at]?.samples.push({
        metric,
        labels,
        kind,
        value,
        spanMs,
        ...(bounds && { histogram: { bounds, counts, sum } }),
      })
    }
  }
  return writes
}

/** These fields mostly increase, so they are stored as differences. */
const increasing = ['revision', 'createRevision', 'version', 'atMs', 'leaseId']
type Columns = Record<string, unknown[]>

function packRows(rows: readonly object[]): Columns {
  const columns: Columns = {}
  for (const name of Object.keys(rows[0] ?? {})) {
    const values = rows.map((row) => Reflect.get(row, name))
    columns[name] = increasing.includes(name)
      ? values.map((value, i) => (i === 0 ? value : value - values[i - 1]))
      : values
  }
  return columns
}

function unpackRows<T>(columns: Columns): T[] {
  const rows = (Object.values(columns)[0] ?? []).map((): Record<string, unknown> => ({}))
  for (const [name, values] of Object.entries(columns)) {
    const isDifference = increasing.includes(name)
    for (const [i, row] of rows.entries()) {
      row[name] = isDifference && i > 0 ? (rows[i - 1]?.[name] as number) + (values[i] as number) : values[i]
    }
  }
  return rows as T[]
}

export function saveRecording(folder: string, recording: FaultRecording): void {
  const { truth, samples, states, changes } = recording
  const packed = { ...recording, samples: packSamples(samples), states: packRows(states), changes: packRows(changes) }
  const bytes = brotliCompressSync(toJson(packed), { params: { [constants.BROTLI_PARAM_LGWIN]: 24 } })
  mkdirSync(folder, { recursive: true })
  writeFileSync(path.join(folder, `${truth.scenario}-${truth.seed}.json.br`), bytes)
}

function decodeRecording(file: string): FaultRecording {
  const packed = revive(JSON.parse(brotliDecompressSync(readFileSync(file)).toString())) as FaultRecording &
    Record<'states' | 'changes', Columns> & { samples: ReturnType<typeof packSamples> }
  const { samples, states, changes } = packed
  return { ...packed, samples: unpackSamples(samples), states: unpackRows(states), changes: unpackRows(changes) }
}

export const loadRecording = loadedOnce(decodeRecording)
