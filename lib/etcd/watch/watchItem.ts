import type { RestoreKind } from '../../contract/history/kindIds'
import type { AppError } from '../../core/errors'
import type { KeyEvent } from '../wire/keyValue'

/** The items of a watch session, in order. `missing`, `compacted` and `restored` end the session. */
export type WatchItem =
  | {
      readonly kind: 'events'
      /** Complete revisions in ascending order, after the previous item. Keys and values are views of gRPC buffers. */
      readonly events: readonly KeyEvent[]
      /** The revision of the last event. It becomes the cursor once the events are stored. */
      readonly through: bigint
      readonly receivedAtMs: number
      /** True if the events were written before the watch caught up. `receivedAtMs` is then later than the writes. */
      readonly catchingUp: boolean
    }
  /** There are no further changes up to `through`. */
  | { readonly kind: 'progress'; readonly through: bigint }
  /** Changes that arrived after etcd had reported progress beyond them. */
  | { readonly kind: 'late'; readonly events: readonly KeyEvent[]; readonly receivedAtMs: number }
  /** etcd repeatedly omitted the revisions after the last event up to `through`, although it sent later ones. */
  | { readonly kind: 'missing'; readonly through: bigint }
  /** Revisions that were not yet delivered have been compacted. */
  | { readonly kind: 'compacted'; readonly compactRevision: bigint }
  /** A different cluster responds, or this one was rolled back. */
  | {
      readonly kind: 'restored'
      readonly etcdClusterId: string | null
      readonly headRevision: bigint
      readonly epochKind: RestoreKind
      /** The cluster's revision, if it is below the recorded one. */
      readonly fellTo?: bigint | undefined
      readonly reason: string
    }
  | {
      readonly kind: 'connection'
      readonly state: 'connecting' | 'open' | 'lost'
      readonly endpoint: string
      /** The cause, if the state is `lost`. */
      readonly error: AppError | null
      /** The responding cluster, if the state is `open`. */
      readonly etcdClusterId: string | null
    }
