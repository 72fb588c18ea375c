import type { Clock } from '../../core/clock'
import { errorMessage } from '../../core/errors'
import { FailureLog } from '../../core/failureLog'
import type { Log } from '../../core/log'
import { nextTick } from '../../core/time/scheduler'
import { IncidentRecorder } from '../../incidents/record/recorder'
import type { BlockStore, ClusterRef, IncidentStore, StoreReader } from '../../store'
import { ProblemRecorder } from '../problems/record/problemRecorder'
import { BlockIndexer } from './blockIndexer'

interface Options {
  readonly reader: StoreReader
  readonly store: IncidentStore
  /** The reader without the current redaction rules, and the store of the index. */
  readonly index: { readonly reader: StoreReader; readonly blocks: BlockStore }
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: Log
  /** The clusters that this process is responsible for. */
  readonly leased: () => readonly ClusterRef[]
  /** The IDs of the clusters that any process is configured for. */
  readonly configured: () => readonly number[]
  /** Receives the first error of each interval. Without a report, a failing recorder would look like a healthy cluster. */
  readonly onCycle: (error: string | null) => void
}

interface Recorder {
  hasQueue: boolean
  recordPresent(nowMs: number): Promise<unknown>
  recordQueued(nowMs: number, restMs: number): Promise<void>
}

const intervalMs = 10_000
/** Queued work may take this much of each interval, because it shares its thread with the alert rules. */
const queueBudgetMs = 3_000
/** Archived clusters receive no live data. They are checked for the data of an earlier version or an interrupted import. */
const archivedEveryMs = 600_000

/**
 * Records incidents and indexes the history until the signal aborts. etcd has its own loop, so that a slow search of
 * objects cannot delay a page.
 */
export async function runRecorders(options: Options): Promise<void> {
  const { reader, store, index } = options
  let ofProblems: string | null = null
  await Promise.all([
    runLoop('incidents', (cluster) => new IncidentRecorder(reader, store, cluster), {
      ...options,
      onCycle: (error) => options.onCycle(error ?? ofProblems),
    }),
    runLoop('Kubernetes problems', (cluster) => new ProblemRecorder(reader, store, cluster), {
      ...options,
      onCycle(error) {
        ofProblems = error
      },
    }),
    // A missing block only slows reads, so a failure is logged and nothing else.
    runLoop('the index of changes', (cluster) => new BlockIndexer(index.reader, index.blocks, cluster, options), {
      ...options,
      onCycle() {},
    }),
  ])
}

async function runLoop(what: string, create: (cluster: ClusterRef) => Recorder, options: Options): Promise<void> {
  const { reader, clock, signal, log, leased, configured } = options
  const errors: string[] = []
  const failures = new FailureLog(log)
  const recorders = new Map<ClusterRef, Recorder>()
  async function attempt({ name }: ClusterRef, work: (nowMs: number) => Promise<unknown>) {
    const failure = `${name}: cannot record ${what}`
    try {
      if (!signal.aborted) await work(clock.nowMs())
      failures.succeeded(failure)
    } catch (error) {
      failures.failed(failure, error)
      errors.push(`Incidents cannot be recorded: ${errorMessage(error)}`)
    }
    await new Promise(setImmediate)
  }
  for (let listedMs = 0; !signal.aborted; await nextTick(clock, intervalMs, signal)) {
    const due = new Set(leased())
    for (const [cluster, { hasQueue }] of recorders) if (!due.has(cluster) && !hasQueue) recorders.delete(cluster)
    if (Math.abs(clock.nowMs() - listedMs) >= archivedEveryMs) {
      await failures.run('cannot list archived clusters', async () => {
        for (const { id, name } of await reader.clusters()) if (!configured().includes(id)) due.add({ id, name })
        listedMs = clock.nowMs()
      })
    }
    for (const cluster of due) {
      const recorder = recorders.get(cluster) ?? create(cluster)
      recorders.set(cluster, recorder)
      await attempt(cluster, (nowMs) => recorder.recordPresent(nowMs))
    }
    const untilMs = performance.now() + queueBudgetMs
    // The clusters take turns, so that each gets its newest time first.
    const waiting = [...recorders].filter(([, { hasQueue }]) => hasQueue)
    for (let turn = waiting.shift(); turn !== undefined && performance.now() < untilMs; turn = waiting.shift()) {
      const [cluster, recorder] = turn
      // After a failure, the cluster waits for the next interval.
      recorder.hasQueue = false
      await attempt(cluster, (nowMs) => recorder.recordQueued(nowMs, intervalMs))
      if (recorder.hasQueue) waiting.push(turn)
    }
    options.onCycle(errors.splice(0)[0] ?? null)
  }
}
