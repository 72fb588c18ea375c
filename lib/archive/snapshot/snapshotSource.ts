import type { ResyncPage } from '../../collector/ingest/storePage'
import { batchLimits } from '../../collector/recording/eventBatch'
import type { RecordSource } from '../../collector/recording/recordSource'
import type { Clock } from '../../core/clock'
import type { KeyEvent } from '../../etcd'
import type { Snapshot } from './readSnapshot'

/** Delivers a snapshot as a live etcd would: the keys at the compacted revision, and then every later change. */
export function snapshotSource(snapshot: Snapshot, clock: Clock): RecordSource {
  const { revision: head, compactRevision } = snapshot
  return {
    contact: async () => ({
      // A snapshot does not contain the cluster ID.
      clusterId: null,
      headRevision: head,
      async missed({ revision }) {
        if (compactRevision <= revision) return null
        const gapReason = `compacted before ${revision === 0n ? 'this record began' : 'the collector reconnected'}`
        return { revision: compactRevision, gapKind: 'lost', gapReason, pages: pagesAt(snapshot, compactRevision) }
      },
      async *watch(cursor, signal) {
        const batch = newBatch()
        const deliver = (through: bigint) =>
          ({ kind: 'events', events: batch.take(), through, receivedAtMs: clock.nowMs(), catchingUp: true }) as const
        let last = cursor.revision
        for (const event of snapshot.events()) {
          if (signal.aborted) return
          if (event.modRevision <= cursor.revision) continue
          if (event.modRevision > last && batch.isFull()) yield deliver(last)
          batch.add(event)
          last = event.modRevision
        }
        if (last > cursor.revision) yield deliver(last)
        if (last < head) yield { kind: 'progress', through: head }
      },
    }),
  }
}

async function* pagesAt(snapshot: Snapshot, revision: bigint): AsyncGenerator<ResyncPage> {
  const keyspace = await snapshot.keyspaceAt(revision)
  const batch = newBatch()
  for (const id of [...keyspace.keys()].sort()) {
    const event = snapshot.read(keyspace.get(id) ?? 0)
    if (batch.isFull()) yield { kvs: batch.take(), nextKey: event.key }
    batch.add(event)
  }
  yield { kvs: batch.take(), nextKey: null }
}

function newBatch() {
  const events: KeyEvent[] = []
  let bytes = 0
  return {
    add(event: KeyEvent) {
      bytes = (events.push(event) === 1 ? 0 : bytes) + event.value.length
    },
    isFull: () => events.length >= batchLimits.changes || (events.length > 0 && bytes >= batchLimits.bytes),
    take: () => events.splice(0),
  }
}
