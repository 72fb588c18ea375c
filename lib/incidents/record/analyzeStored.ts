import type { Clock } from '../../core/clock'
import { openIncidentStore, type StoreReader } from '../../store'
import { IncidentRecorder } from './recorder'

/** Records a cluster's incidents once, for commands that do not depend on a running server. */
export async function analyzeStored(
  options: {
    readonly databaseUrl: string
    readonly clock: Clock
    readonly reader: StoreReader
    readonly signal?: AbortSignal
  },
  name: string,
): Promise<void> {
  const { reader, clock, signal } = options
  const cluster = await reader.cluster(name)
  if (cluster === null) return
  const store = await openIncidentStore(options)
  await new IncidentRecorder(reader, store, cluster).catchUp(clock.nowMs(), signal).finally(store.close)
}
