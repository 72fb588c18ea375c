import { createDescriber } from '../../lib/applications'
import { describeEvents } from '../../lib/collector/recording/describeEvents'
import { systemClock } from '../../lib/core/clock'
import { openWriter } from '../../lib/store'
import { readRecordedHistory } from '../support/history/recordedHistory'
import { replicate } from './replicatedHistory'

/** The number of changes per transaction. */
const batch = 1_000

interface HistoryOptions {
  readonly databaseUrl: string
  readonly cluster: string
  readonly changes: number
  /** Called for each change, before it is queued. `flush` stores the queued changes. */
  readonly each?: (count: number, flush: () => Promise<void>) => Promise<void> | void
}

/** Writes replicated Kubernetes history of the requested length, with the collector's describer and writer. */
export async function writeHistory(options: HistoryOptions): Promise<{ rawBytes: number; appendMs: number }> {
  const { databaseUrl, cluster: name, changes, each } = options
  const writer = await openWriter({ databaseUrl, clock: systemClock })
  const cluster = await writer.ensureCluster(name, 'etcd', false)
  const ownership = await writer.acquire(cluster, 'bench', 3_600_000, systemClock.nowMs())
  if (ownership === null) throw new Error('the fresh lease was refused')
  const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32, 7) })
  const context = { describer, writer, cluster, epoch: 1 }
  let waiting: Parameters<typeof describeEvents>[0][number][] = []
  let [rawBytes, count, appendMs, lastAtMs] = [0, 0, 0, null as number | null]

  const flush = async () => {
    const timing = { receivedAtMs: systemClock.nowMs(), lastAtMs, catchingUp: true }
    const described = await describeEvents(waiting, timing, context)
    const last = described.at(-1)
    if (last === undefined) return
    const beforeMs = performance.now()
    await writer.append({ cluster, epoch: 1, ownership, changes: described, through: last.revision })
    appendMs += performance.now() - beforeMs
    lastAtMs = last.atMs
    waiting = []
  }

  for (const event of replicate(readRecordedHistory(), changes)) {
    const { op, ...rest } = event
    if (waiting.length >= batch && waiting.at(-1)?.modRevision !== event.modRevision) await flush()
    await each?.(count, flush)
    waiting.push({ type: op, ...rest })
    rawBytes += event.value.byteLength
    count++
  }
  await flush()
  await writer.close()
  return { rawBytes, appendMs }
}
