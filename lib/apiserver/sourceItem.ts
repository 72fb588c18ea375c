import type { GapKind } from '../contract/history/kindIds'
import type { AppError } from '../core/errors'
import type { ObjectEvent } from './apiEvent'
import type { WatchReport } from './watchProgress'

/** The items of a cluster's merged streams, in order. */
export type SourceItem =
  | {
      readonly kind: 'events'
      /** Complete revisions in ascending order, all after the previous item. */
      readonly events: readonly ObjectEvent[]
      readonly through: bigint
      readonly receivedAtMs: number
      /** True if the events were written before their stream opened. `receivedAtMs` is then only an upper bound. */
      readonly catchingUp: boolean
    }
  /** All events up to revision `through` have been delivered. */
  | { readonly kind: 'progress'; readonly through: bigint }
  /** Changes that arrived after a later revision was delivered. The changes of each object are in order. */
  | { readonly kind: 'late'; readonly events: readonly ObjectEvent[]; readonly receivedAtMs: number }
  /** History is incomplete in this revision range. This item precedes the events of the re-list. */
  | {
      readonly kind: 'gap'
      readonly gapKind: GapKind
      readonly fromRevision: bigint
      readonly toRevision: bigint
      readonly reason: string
      /** The key prefixes of the affected resources. All other resources are complete. Absent for all keys. */
      readonly keyPrefixes?: readonly string[] | undefined
    }
  /** The revision up to which each resource is complete, or 0. It can be saved once all earlier items are stored. */
  | {
      readonly kind: 'frontiers'
      readonly frontiers: ReadonlyMap<string, bigint>
      readonly report: WatchReport
      /** The resources that are no longer served, and whose changes have all been delivered. */
      readonly removed: readonly string[]
    }
  | { readonly kind: 'connection'; readonly state: 'open' | 'lost'; readonly error: AppError | null }
