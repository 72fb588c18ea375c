import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { logLevels } from '../../../lib/contract/clusters/logKinds'
import { systemClock } from '../../../lib/core/clock'
import { createLogParser } from '../../../lib/logs/parse/logParser'
import { type ClusterRef, openAuditStore, openReader, openWriter, type StoreReader } from '../../../lib/store'
import type { LogEntry, StoredLogEntry } from '../../../lib/store/interfaces/logs'
import type { StoredSeries } from '../../../lib/store/interfaces/samples'
import { emptyDatabase } from './emptyDatabase'
import { type FaultRecording, faultFixtures, loadRecording, type Truth } from './faultRecording'
import { replayFault } from './recordedFaults'

/** Stores every recorded fault once, and reads its evidence back into memory, where a test can change it cheaply. */

export interface Evidence {
  /** The path of the recording, such as `etcd-3.6/cut-link-36`. */
  readonly name: string
  readonly truth: Truth
  /** The members' logs as etcd wrote them. */
  readonly rawLogs: Readonly<Record<string, string>>
  readonly epochs: FaultRecording['epochs']
  readonly cluster: ClusterRef
  /** Serves what is not in memory, such as the history. */
  readonly stored: StoreReader
  readonly series: readonly StoredSeries[]
  /** Oldest first. */
  readonly lines: readonly StoredLogEntry[]
  readonly states: Awaited<ReturnType<StoreReader['memberStates']>>
  readonly leaderChanges: Awaited<ReturnType<StoreReader['leaderChanges']>>
}

export async function storeAllFaults() {
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-evidence-'))
  const options = { databaseUrl: await emptyDatabase(folder), clock: systemClock }
  const [writer, logStore] = [await openWriter(options), await openAuditStore(options)]
  const files = (await readdir(faultFixtures, { recursive: true })).filter((file) => file.endsWith('.json.br')).sort()
  const written = []
  for (const [seed, file] of files.entries()) {
    const recording = loadRecording(path.join(faultFixtures, file))
    const { truth, logs, epochs } = recording
    // Recordings in different folders can have the same scenario and seed, which name the cluster.
    const cluster = await replayFault(writer, { ...recording, truth: { ...truth, seed } })
    for (const [member, text] of Object.entries(logs))
      await logStore.appendLog(cluster, parsedLog(member, text.split('\n'), truth))
    written.push({ name: file.replace('.json.br', ''), truth, rawLogs: logs, epochs, cluster })
  }
  await logStore.close()
  await writer.close()
  const stored = await openReader(options)
  const all: Evidence[] = []
  for (const one of written) {
    const [cluster, fromMs, toMs] = [one.cluster, one.truth.fromMs - 600_000, one.truth.toMs + 600_000]
    const metrics = (await stored.metricNames(cluster)).map(({ metric }) => metric)
    all.push({
      ...one,
      stored,
      series: await stored.samples(cluster, { metrics, afterMs: fromMs, toMs }),
      lines: await stored.logEntries(cluster, { fromMs, toMs, limit: 200_000 }),
      states: await stored.memberStates(cluster, fromMs, toMs),
      leaderChanges: await stored.leaderChanges(cluster, fromMs, toMs),
    })
  }
  async function close() {
    await stored.close()
    await rm(folder, { recursive: true, force: true })
  }
  return { all, close }
}

export const parsedLog = (member: string, lines: readonly string[], { toMs }: Truth): readonly LogEntry[] =>
  createLogParser({ member, timeZone: 'UTC' }).parse(lines, toMs).entries

/** Returns a reader of the evidence that existed at the time that `nowMs` returns. */
export function readerOf(evidence: Evidence, nowMs: () => number): StoreReader {
  const known = (ms: number) => Math.min(ms, nowMs())
  const inMemory: Partial<StoreReader> = {
    async samples(_cluster, { metrics, afterMs, toMs, held, rollupMs }) {
      if (rollupMs !== undefined) return []
      const [wanted, lastMs] = [new Set(metrics), known(toMs)]
      return evidence.series.flatMap((series) => {
        if (!wanted.has(series.metric)) return []
        const heldMs = Math.max(afterMs, held?.get(series.id) ?? afterMs)
        const samples = series.samples.filter(({ atMs }) => atMs > heldMs && atMs <= lastMs)
        return samples.length === 0 ? [] : [{ ...series, samples }]
      })
    },
    async logEntries(_cluster, { fromMs, toMs, limit, kinds, member, minLevel = 'debug', order, after }) {
      const [wanted, lastMs] = [kinds && new Set(kinds), known(toMs)]
      const levels = logLevels.slice(logLevels.indexOf(minLevel))
      const direction = order === 'desc' ? -1 : 1
      const found = evidence.lines.filter(
        (line) =>
          line.atMs >= fromMs &&
          line.atMs <= lastMs &&
          wanted?.has(line.kind) !== false &&
          levels.includes(line.level) &&
          (member ?? line.member) === line.member &&
          (!after || direction * (line.atMs - after.atMs || line.id - after.id) > 0),
      )
      return (order === 'desc' ? found.reverse() : found).slice(0, limit)
    },
    memberStates: async (_cluster, fromMs, toMs) =>
      evidence.states
        .filter((one) => one.toMs >= fromMs && one.fromMs <= known(toMs))
        .map((one) => ({ ...one, toMs: known(one.toMs) })),
    leaderChanges: async (_cluster, fromMs, toMs) =>
      evidence.leaderChanges.filter(({ atMs }) => atMs >= fromMs && atMs <= known(toMs)),
    // These two serve only the charts and log lines that are copied into an incident, which no diagnosis reads.
    metricNames: async () => [],
    logCounts: async () => [],
  }
  return { ...evidence.stored, ...inMemory }
}
