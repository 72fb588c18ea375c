import type { Describer } from '../../applications'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import type { KeyEvent } from '../../etcd'
import type { ClusterRef, Ownership, ResyncEnd, RevisionRange, StoreWriter } from '../../store'
import type { Deriver } from '../../workloads/deriver'
import { describeEvents, type EventTiming } from '../recording/describeEvents'
import { createdKeys, createRecall } from './recall'
import { nextTurn } from './slices'
import { type PageToStore, storePage } from './storePage'

export interface WriteTarget {
  readonly cluster: ClusterRef
  readonly epoch: number
  readonly ownership: Ownership
}

interface EventsToStore {
  readonly events: readonly KeyEvent[]
  readonly timing: EventTiming
}

/** The state that is carried from one batch to the next to assign times to changes. */
export type TimestampState = Required<Pick<EventTiming, 'lastAtMs' | 'hasTimestamps'>>

/** Redacts, describes and stores raw events. Arguments and results are plain data, so it can run in another thread. */
export interface ChangeWriter {
  /** Stores the revisions in (after, through] and moves the cursor, in one transaction. */
  append(
    target: WriteTarget,
    batch: EventsToStore & { readonly after: bigint; readonly through: bigint; readonly isRenewals?: boolean },
  ): Promise<TimestampState & { readonly changes: number }>
  /** Stores changes that arrived after later revisions were stored. Existing changes are not modified. */
  appendLate(target: WriteTarget, late: EventsToStore): Promise<void>
  /** Stores what a gap of a repair lacks, from all events of its revisions. Returns false if the gap remains. */
  fillGap(target: WriteTarget, gap: RevisionRange, events: readonly KeyEvent[]): Promise<boolean>
  /** Stages a page's differences from the recorded state. Returns the reason if the page contradicts that state. */
  appendPage(target: WriteTarget, page: PageToStore): Promise<string | null>
  /** Makes the staged pages part of the history, records the gap and moves the cursor. */
  finishResync(target: WriteTarget, end: ResyncEnd): Promise<void>
}

export function createChangeWriter(
  writer: StoreWriter,
  describer: Describer,
  wakeDeriver?: Deriver['wake'],
  listProvisionally?: Deriver['listProvisionally'],
): ChangeWriter {
  const recall = createRecall(writer, describer)
  return {
    async append(target, { events, timing, after, through, isRenewals }) {
      await recall.beforeEvents(target, after, events)
      const changes = await describeEvents(events, timing, { ...target, writer, describer })
      await nextTurn()
      await writer.append({ ...target, changes, after, through })
      wakeDeriver?.({ epoch: target.epoch, changes, ...(isRenewals && { renewals: { after, through } }) })
      return {
        changes: changes.length,
        lastAtMs: changes.at(-1)?.atMs ?? timing.lastAtMs,
        hasTimestamps: timing.hasTimestamps || changes.some(isKubernetesObject),
      }
    },
    async appendLate(target, { events, timing }) {
      await recall.recallSeries(target, createdKeys(events))
      const changes = await describeEvents(events, timing, { ...target, writer, describer })
      await writer.appendResync({ ...target, changes })
      wakeDeriver?.()
    },
    async fillGap(target, gap, events) {
      await recall.recallSeries(target, createdKeys(events))
      const newest: StoreWriter['newest'] = (cluster, epoch, keys) =>
        writer.newest(cluster, epoch, keys, gap.fromRevision - 1n)
      // The store dates these changes by their neighbours.
      const timing = { receivedAtMs: 0, lastAtMs: null, catchingUp: true }
      const changes = await describeEvents(events, timing, { ...target, writer: { newest }, describer })
      const isFilled = await writer.fillGap(target, gap, changes)
      wakeDeriver?.()
      return isFilled
    },
    appendPage: (target, page) => storePage(page, { ...target, writer, describer, recall, listProvisionally }),
    async finishResync({ cluster, epoch, ownership }, end) {
      await writer.finishResync(cluster, epoch, ownership, end)
      wakeDeriver?.()
    },
  }
}
