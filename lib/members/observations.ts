import type { LogKind } from '../contract/clusters/logKinds'
import { firstIndex } from '../core/firstIndex'
import type { MemberStateInput } from '../store'

/** What a source observed about one member, and when. An observation contains no conclusion. */

export type MemberState = MemberStateInput['state']

/** Values by the ID or name of a peer. Null if the source lacks the metric. */
type ByPeer = ReadonlyMap<string, number> | null

/** What a member's metrics said about the member itself and about its peers. Counters are totals since its start. */
export interface Response {
  readonly atMs: number
  readonly state: Exclude<MemberState, 'down'>
  /** NaN if unknown. */
  readonly changesSeen: number
  /** The number of successful `MoveLeader` calls. */
  readonly handovers: number
  readonly processStart: number | null
  readonly connections: ByPeer
  readonly receivedBytes: ByPeer
  /** Sent bytes plus failed sends. It rises whenever the member tries to reach the peer. */
  readonly sendAttempts: ByPeer
}

/** A scrape that failed or is overdue. */
export interface Silence {
  readonly atMs: number
  readonly state: null
  /** The member's own host reported that nothing listens on its port. */
  readonly isRefused?: boolean
}

export interface Line {
  readonly atMs: number
  /** `other` shows only that the process was running. */
  readonly kind: LogKind
  readonly peer?: string | undefined
  readonly term?: number | undefined
  readonly tookMs?: number | undefined
  readonly voters?: readonly string[] | undefined
  readonly learners?: readonly string[] | undefined
}

export interface ObservedMember {
  readonly name: string
  /** A member has several IDs if it was replaced under the same name. The last one is the newest. */
  readonly ids: readonly string[]
  /** What a saved member list says. The log's history takes precedence. */
  readonly isLearner?: boolean | undefined
  /** Oldest first. */
  readonly scrapes: readonly (Response | Silence)[]
  /** Oldest first. */
  readonly lines: readonly Line[]
}

export const idOf = ({ ids, name }: Pick<ObservedMember, 'ids' | 'name'>) => ids.at(-1) ?? name

export const responsesOf = ({ scrapes }: ObservedMember) => scrapes.filter((one) => one.state !== null)

/** Returns the index of the last item at or before the time, or -1. The items must be in order. */
export function indexAt(items: readonly { readonly atMs: number }[], atMs: number): number {
  return firstIndex(0, items.length, (at) => (items[at]?.atMs ?? 0) > atMs) - 1
}
