import type { AuthEdit, EtcdAccess } from '../../contract'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { ClusterRef, Ownership } from './identity'

/** The history of etcd's own users and roles. It has no epochs, and is not part of the hash chain (ADR 0230). */

/** What is known after a read. etcd returns no password or hash. */
export interface AuthState {
  /** When the read began. */
  readonly readMs: number
  /** etcd's auth revision just before the read. Null without metrics. */
  readonly revision: number | null
  readonly enabled: boolean
  /** From the last read that was permitted. Null if there was none. */
  readonly access: EtcdAccess | null
  /** Set while reads are denied, to the last time at which `access` was known to be current. */
  readonly deniedSinceMs: number | null
}

/** The change was made within the span. */
export interface AuthChangeInput extends TimeSpan {
  readonly widens: boolean
  readonly edit: AuthEdit
}

export interface AuthChangeRow extends AuthChangeInput {
  readonly id: number
}

export interface AuthChangeQuery extends TimeSpan {
  readonly limit: number
  readonly beforeId?: number | undefined
  readonly onlyWidening?: boolean
}

export interface AuthHistoryReader {
  /** The changes whose span overlaps that of the query, newest first. */
  authChanges(cluster: ClusterRef, query: AuthChangeQuery): Promise<AuthChangeRow[]>
  /** Null before the first read. Changes before `sinceMs` were never recorded, or have expired. */
  authState(cluster: ClusterRef): Promise<(AuthState & { readonly sinceMs: number }) | null>
}

export interface AuthHistoryWriter extends Pick<AuthHistoryReader, 'authState'> {
  /** Replaces the state, and appends the changes that led to it. */
  recordAuth(
    cluster: ClusterRef,
    ownership: Ownership,
    state: AuthState,
    changes: readonly AuthChangeInput[],
  ): Promise<void>
}
