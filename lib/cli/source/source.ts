import type { BackupReport, Caveat, ChangedFrame, EndpointName, InputOf, ResponseOf } from '../../contract'

export const queryEndpoints = [
  'clusters',
  'members',
  'leaderChanges',
  'authChanges',
  'summary',
  'incidents',
  'incident',
  'changes',
  'changeFeed',
  'allChanges',
  'keys',
  'value',
  'history',
  'diff',
  'compare',
  'changeOperation',
  'search',
  'blame',
  'author',
  'requests',
  'rollback',
  'backups',
  'encryption',
  'restorePreview',
  'doctor',
  'recovery',
  'lostWrites',
  'workloads',
  'drift',
  'apiResources',
  'objects',
  'explain',
  'alerts',
  'logLines',
  'verify',
  'progress',
  'operatorLog',
] as const satisfies readonly EndpointName[]
export type QueryEndpoint = (typeof queryEndpoints)[number]

export type Download = 'export' | 'exportChanges' | 'coverSheet' | 'exportRequests' | 'report' | 'reportOfAll'

/** The parameters of an endpoint. Undefined values are omitted. A `body` is JSON text. */
export type Parameters<N extends EndpointName> = {
  readonly [K in keyof InputOf<N>]?: string | number | undefined
}

/** Signals that something in a cluster changed. The command must query to find out what. */
export type ChangeNotification = Pick<ChangedFrame, 'topic' | 'cursor'>

/** `failure` means that etcd could not be queried. It does not imply a problem with the recorded history. */
export type EtcdComparison =
  | { readonly failure: string }
  | {
      readonly revision: string
      readonly keys: number
      readonly difference: { readonly key?: string; readonly keyBase64?: string; readonly reason: string } | null
    }

/**
 * The local database or a running etcdscope. Both take the same parameters and return the same responses and errors, so
 * commands do not distinguish them.
 */
export interface Source {
  /** The same source without reports of caveats. Use it through `quietly`. */
  readonly quiet?: Source
  /** Absent for the local database. */
  readonly server?: { readonly url: string; reportBackup(cluster: string, report: BackupReport): Promise<void> }
  request<N extends QueryEndpoint>(name: N, parameters: Parameters<N>): Promise<ResponseOf<N>>
  /** Streams the same file that the web UI downloads. */
  download<N extends Download>(
    name: N,
    parameters: Parameters<N>,
    onCaveats?: (found: readonly Caveat[]) => void,
  ): AsyncIterable<string | Uint8Array>
  /**
   * Yields the cluster's change notifications and reconnects automatically. It yields null at the start and after each
   * reconnection, because the caller may have missed notifications.
   */
  notifications(cluster: string, signal: AbortSignal): AsyncIterable<ChangeNotification | null>
  /** Compares the latest recorded state with etcd. Returns null if this process has no settings for the cluster. */
  compareWithEtcd(cluster: string): Promise<EtcdComparison | null>
  acceptRole(cluster: string): Promise<ResponseOf<'acceptRole'>>
  close(): Promise<void>
}

/** For a request whose answer is not shown, such as the search for an object's key. */
export const quietly = (source: Source): Source => source.quiet ?? source
