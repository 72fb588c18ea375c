import type { ClusterRef, StoreWriter } from '../../store'
import type { KeyspaceReading } from './generateWrites'
import type { MemberStory } from './memberStory'

/** Everything that the members' generated polls, metrics and logs are derived from. */
export interface HistoryContext {
  readonly writer: StoreWriter
  readonly cluster: ClusterRef
  readonly fromMs: number
  readonly toMs: number
  readonly story: MemberStory
  /** The running members. The generated history uses their IDs and ends at their current database size. */
  readonly members: readonly { readonly id: string; readonly name: string; readonly dbSizeBytes: number }[]
  /** The running members' file descriptor limit, which depends on the machine. */
  readonly maxFiles: number
  readonly readings: readonly KeyspaceReading[]
  readonly random: () => number
}

export const readingAt = ({ readings }: HistoryContext, atMs: number): KeyspaceReading =>
  readings.findLast((reading) => reading.atMs <= atMs) ?? { atMs, revision: 1n, compactRevision: -1n, sizeBytes: 0 }
