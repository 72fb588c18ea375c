import type { Clock } from '../../core/clock'
import { IncidentRecorder } from '../../incidents/record/recorder'
import { openIncidentStore, type StoreReader } from '../../store'
import { ProblemRecorder } from '../problems/record/problemRecorder'

/** Records a cluster's incidents once, for commands that do not depend on a running server. */
export async function analyzeStored(
  options: {
    readonly databaseUrl: string
    readonly clock: Clock
    readonly reader: StoreReader
    readonly signal?: AbortSignal
    readonly onlyEtcd?: boolean
    /** After this time, the rest of the Kubernetes history stays queued. */
    readonly untilMs?: number
  },
  name: string,
): Promise<void> {
  const { reader, clock, signal, untilMs = Infinity } = options
  const cluster = await reader.cluster(name)
  if (cluster === null) return
  const store = await openIncidentStore(options)
  try {
    await new IncidentRecorder(reader, store, cluster).catchUp(clock.nowMs(), signal)
    if (!options.onlyEtcd)
      await new ProblemRecorder(reader, store, cluster).catchUp(clock.nowMs(), signal, () => clock.nowMs() < untilMs)
  } finally {
    await store.close()
  }
}
