import type { LogFields } from '../../contract/clusters/etcdLog'
import type { EtcdLogLevel, LogKind, logSourceTypes } from '../../contract/clusters/logKinds'
import type { ClusterRef } from './identity'

/** The parsed lines of etcd's own log (ADR 0035). They contain no tokens, passwords or values. */

/** No line is dropped from a flood before this many of its kind and member have been stored within ten seconds. */
export const minFloodLimit = 20

export interface LogEntry {
  readonly atMs: number
  /** The name of the member that wrote the line. */
  readonly member: string
  readonly level: EtcdLogLevel
  readonly kind: LogKind
  readonly message: string
  readonly fields: LogFields
  /** A 48-bit hash that is the same whenever this line of this member is read. */
  readonly digest: number
}

export interface LogPosition {
  readonly atMs: number
  readonly id: number
}
export type StoredLogEntry = LogEntry & LogPosition

export interface LogSourceId {
  readonly member: string
  readonly type: (typeof logSourceTypes)[number]
  /** The file's path or the Pod's name. Empty for a push. */
  readonly name: string
}

export interface LogSourceUpdate extends LogSourceId {
  /** For lines pushed to etcdscope, this is added to the stored count. For other sources, it replaces the count. */
  readonly lines: number
  readonly unrecognized: number
  readonly lastLineMs: number | null
  readonly error: string | null
}

export type LogSourceRow = LogSourceUpdate & { readonly updatedMs: number }

export interface LogWriter {
  /** Stores the entries, except duplicates and those over the rate limits. They may arrive in any order. */
  appendLog(
    cluster: ClusterRef,
    entries: readonly LogEntry[],
  ): Promise<{ stored: number; duplicates: number; dropped: number }>
  updateLogSource(cluster: ClusterRef, source: LogSourceUpdate): Promise<void>
  removeLogSource(cluster: ClusterRef, source: LogSourceId): Promise<void>
  /** Deletes the lines stored before `beforeMs`, and the oldest lines beyond `maxLines`. Returns their count. */
  trimLog(cluster: ClusterRef, limits: { beforeMs: number; maxLines: number }): Promise<number>
}

export interface LogQuery {
  readonly fromMs: number
  /** Inclusive. */
  readonly toMs: number
  readonly limit: number
  readonly kinds?: readonly LogKind[] | undefined
  readonly member?: string | undefined
  readonly minLevel?: EtcdLogLevel | undefined
  /** Ascending by default. */
  readonly order?: 'asc' | 'desc'
  readonly after?: LogPosition | null
}

export interface LogCount {
  readonly member: string
  readonly kind: LogKind
  readonly stored: number
  /** The minimum number of lines that were dropped because of the rate limits or the size limit. */
  readonly dropped: number
}

export interface LogReader {
  logEntries(cluster: ClusterRef, query: LogQuery): Promise<StoredLogEntry[]>
  /** The number of lines per member and kind. The range is widened to multiples of 10 seconds. */
  logCounts(cluster: ClusterRef, fromMs: number, toMs: number): Promise<LogCount[]>
  logSources(cluster: ClusterRef): Promise<LogSourceRow[]>
}
