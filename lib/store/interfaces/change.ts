import type { ChangeOp, Significance } from '../../contract'
import type { ChangeMark, EpochKind, GapKind, Holders } from '../../contract/history/kindIds'
import type { RecordedText } from '../../core/text/recordedText'
import type { TimeSpan } from '../../core/time/timeSpan'

/** The input types for writing history. int64 values are bigint. */

/** A change that the collector has already described and redacted. */
export interface ChangeInput {
  readonly revision: bigint
  readonly ordinal: number
  readonly op: ChangeOp
  readonly key: Uint8Array
  /** Null for a delete and for a fully redacted value. An empty value is an empty array. */
  readonly value: Uint8Array | null
  /** The length of the value in etcd, even if it is redacted. 0 for a delete. */
  readonly valueBytes: number
  /** A keyed fingerprint of the original value. Set if the value is fully or partly redacted. */
  readonly fingerprint: Uint8Array | null
  /** Restores the credentials that were guessed in the value. See `value/seal.ts`. */
  readonly seal?: Uint8Array | undefined
  readonly createRevision: bigint
  readonly version: bigint
  /** 0n when the key has no lease. */
  readonly leaseId: bigint
  readonly atMs: number
  readonly atSource: 'observed' | 'bound'
  /** Set if the write was not observed and has no timestamp. The store narrows it to the known times before it, unless it is polled. */
  readonly writtenBetween?: (TimeSpan & { readonly isPolled?: true }) | undefined
  readonly origin: 'watch' | 'resync'
  readonly resource: string | null
  readonly namespace: string | null
  readonly name: string | null
  readonly manager: string | null
  readonly significance: Significance
  /** Set if the write matches the cluster's `heartbeats` setting. */
  readonly isNamedHeartbeat?: true | undefined
  /** A one-line description of at most 300 characters. Null if it would add nothing to `op`. */
  readonly summary: RecordedText | null
  readonly marks?: readonly ChangeMark[] | undefined
  /** Set with the mark `holder-changed`, because retention prunes the renewal that names the previous holder. */
  readonly holders?: Holders | undefined
}

export interface EpochCause {
  readonly kind: EpochKind
  /** The cluster's revision, if it is below the recorded one. */
  readonly fellTo?: bigint | undefined
  readonly reason: string
}

export interface GapInput {
  readonly kind: GapKind
  readonly fromRevision: bigint
  readonly toRevision: bigint
  readonly reason: string
  readonly atMs: number
  /** The prefixes of the keys whose changes are missing. If absent, the gap covers all keys. */
  readonly keyPrefixes?: readonly string[] | undefined
  /** Set if the keys were not read at the gap's end. One that was written in the gap can be outdated up to this revision. */
  readonly staleThrough?: bigint | undefined
}

export interface ResyncEnd {
  readonly through: bigint
  readonly gap: GapInput | null
  /** When all keys had been read. */
  readonly atMs?: number | undefined
  /** Every write up to this time was stored before. */
  readonly knownUntilMs?: number | undefined
}
