import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import type { Log } from '../../core/log'
import type { ClusterRef, StoreWriter } from '../../store'
import { createDeriver, type DeriverContext } from '../../workloads/deriver'
import { type ChangeWriter, createChangeWriter, type WriteTarget } from './changeWriter'
import { createRecordingDescriber, type RecordingOptions } from './recordingDescriber'

type OwnedCluster = Omit<WriteTarget, 'epoch'> & Pick<DeriverContext, 'healthRules' | 'healthScripts'>

/** The CPU-bound part of recording, for all clusters of one writer. In the product, it runs in the writer's thread. */
export interface Ingest extends ChangeWriter {
  /** Accepts the cluster's changes and derives its workloads, from this call until the signal aborts. */
  follow(
    owned: OwnedCluster,
    options: RecordingOptions,
    log: (entry: Parameters<Log>) => Promise<void>,
    signal: AbortSignal,
  ): Promise<void>
  /** Derives the workloads of the changes that are already stored. */
  deriveStored(owned: OwnedCluster, fingerprintKey: Uint8Array, signal: AbortSignal): Promise<void>
}

export function createIngest(writer: StoreWriter, clock: Clock): Ingest {
  const followed = new Map<number, () => Promise<ChangeWriter>>()

  function writerOf({ id, name }: ClusterRef): Promise<ChangeWriter> {
    const found = followed.get(id)
    if (found === undefined) throw new AppError('NOT_OWNER', `The writer of cluster "${name}" has stopped.`)
    return found()
  }

  const deriverOf = (owned: OwnedCluster, fingerprintKey: Uint8Array, log: Log, signal: AbortSignal) =>
    createDeriver({ ...owned, ownership: () => owned.ownership, fingerprintKey, writer, clock, signal, log })

  return {
    async follow(owned, options, log, signal) {
      const logLine: Log = (...entry) => void log(entry)
      const deriver = deriverOf(owned, options.fingerprintKey, logLine, signal)
      const prepare = async () => {
        const describer = await createRecordingDescriber(writer, owned.cluster, options, logLine)
        return createChangeWriter(writer, describer, deriver.wake, deriver.listProvisionally)
      }
      let prepared: Promise<ChangeWriter> | undefined
      // The first write prepares it, because that is repeated while the database is not writable.
      followed.set(owned.cluster.id, () => {
        prepared ??= prepare()
        prepared.catch(() => {
          prepared = undefined
        })
        return prepared
      })
      await deriver.run().finally(() => followed.delete(owned.cluster.id))
    },
    // The logger is a no-op, because `catchUp` reports errors by rejecting.
    deriveStored: (owned, fingerprintKey, signal) => deriverOf(owned, fingerprintKey, () => {}, signal).catchUp(),
    append: async (target, batch) => (await writerOf(target.cluster)).append(target, batch),
    appendLate: async (target, late) => (await writerOf(target.cluster)).appendLate(target, late),
    fillGap: async (target, gap, events) => (await writerOf(target.cluster)).fillGap(target, gap, events),
    appendPage: async (target, page) => (await writerOf(target.cluster)).appendPage(target, page),
    finishResync: async (target, end) => (await writerOf(target.cluster)).finishResync(target, end),
  }
}
