import { createChangeWriter, createCollectorStatus, superviseRecording } from '@/lib/collector'
import { createRecordingDescriber } from '@/lib/collector/ingest/recordingDescriber'
import { FailureLog } from '@/lib/core/failureLog'
import type { KeyEvent } from '@/lib/etcd'
import { openReader, openWriter } from '@/lib/store'
import { FakeClock } from '../fakes/fakeClock'
import { type Served, scriptedSource, writtenMs } from './scriptedCluster'

export const [fingerprintKey, secretKey] = [Buffer.alloc(32, 7), Buffer.alloc(32, 8)]
/** After this many waits in a row, work counts as stopped for good. */
const maxWaits = 12

export type ScriptedRecorder = Awaited<ReturnType<typeof openScriptedRecorder>>

/** The product's recording loop on a database, with a clock that never waits. */
export async function openScriptedRecorder(databaseUrl: string, events: readonly KeyEvent[], name = 'prod') {
  const clock = new FakeClock()
  clock.skipTime(writtenMs(events.at(-1).modRevision) - clock.nowMs())
  const writer = await openWriter({ databaseUrl, clock })
  const reader = await openReader({ databaseUrl })
  const cluster = await writer.ensureCluster(name, 'etcd', false)
  const ownership = await writer.acquire(cluster, 'test', 3_600_000, clock.nowMs(), () => true)
  const describer = await createRecordingDescriber(writer, cluster, {
    prefixes: ['/registry'],
    fingerprintKey,
    secretKey,
  })
  const log: string[] = []
  const recorder = {
    ...{ databaseUrl, events, clock, writer, reader, cluster, ownership, log },
    /** Called whenever work has failed and waits for its next attempt. */
    onWait: () => {},
    async record(served: Served) {
      const stop = new AbortController()
      let waits = 0
      const sleep = async () => (++waits > maxWaits ? stop.abort() : recorder.onWait())
      const note = (line: string) => void log.push(line)
      await superviseRecording(scriptedSource(events, served), {
        ...{ cluster, writer, log: note, signal: stop.signal, lastRevision: served.head },
        ownership: () => ownership,
        changeWriter: createChangeWriter(writer, describer),
        status: createCollectorStatus(clock.nowMs, () => {}),
        clock: { nowMs: clock.nowMs, sleep },
        failureLog: new FailureLog(note),
      })
      if (stop.signal.aborted) throw new Error(`The recording has stopped: ${log.at(-1)}`)
    },
    /** Repeats work that fails, as the collector's jobs and the users of a command do. */
    async retry<T>(work: () => Promise<T>): Promise<T> {
      for (let waits = 0; ; waits++) {
        const [result] = await Promise.allSettled([work()])
        if (result.status === 'fulfilled') return result.value
        if (waits === maxWaits) throw result.reason
        recorder.onWait()
      }
    },
    // The writer is last, because only it can move the write-ahead log into the file.
    close: () => reader.close().then(writer.close),
  }
  return recorder
}
