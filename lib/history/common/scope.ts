import type { Caveat, ConnectInput, ConnectionInput, Corrections, DemoStep, ResponseOf } from '../../contract'
import type { RecordingScope } from '../../core/cluster/recordingScope'
import type { RedactionRules } from '../../core/cluster/redactionRule'
import { AppError } from '../../core/errors'
import type { JsonObject } from '../../core/json/jsonObject'
import type { PathStep } from '../../core/json/jsonPath'
import type { Facts } from '../../doctor/facts'
import type { RejectedBatches } from '../../http/rejectedBatches'
import type { FilePolicy } from '../../store/interfaces/effectivePolicy'
import type { ClusterRef, ClusterRow, StoreReader, ValueRow } from '../../store/store'

/** The context of every query: the database reader, the current time and an abort signal. Queries are stateless. */
export interface Scope {
  readonly reader: StoreReader
  readonly nowMs: number
  readonly version: string
  readonly signal?: AbortSignal | undefined
  /** The start of the links in a report, as in notifications. */
  readonly externalUrl?: string
  /** Collects what the answer lacks. It is set by `withCaveats`. */
  readonly caveats?: Caveat[] | undefined
  /** Retention policies from the configuration file, by cluster. They are read-only in the UI. */
  readonly filePolicies?: Readonly<Record<string, FilePolicy>>
  /** The configured redaction rules, by cluster. */
  readonly redacted?: Readonly<Record<string, RedactedCluster>>
  /** The status of the audit webhook. Absent in a process that serves no HTTP. */
  readonly webhook?: AuditWebhook | undefined
  readonly connector?: Connector | undefined
  /** Absent if this process has no connections to the clusters. */
  readonly etcd?: Pick<LiveEtcd, 'survey'> | undefined
  /** Set until the demo has generated its history and is being recorded. */
  readonly demoStep?: DemoStep | undefined
  /** Present only for an admin who is not limited to namespaces. Use it through `withSealsOpen`. */
  readonly seals?: SealAccess | undefined
  /** It reveals no sealed value, so every caller may have it. */
  readonly sealHasPath?: SealPathCheck | undefined
  /** Set if the reader opens seals. It hides the credentials again, because a preview does not need them. */
  readonly hideOpened?: OpenedHider | undefined
}

export interface SealAccess {
  /** Returns a version with its sealed credentials, or null if the key of its seal is missing. */
  open(cluster: ClusterRef, row: ValueRow): Promise<ValueRow | null>
  hider(cluster: ClusterRef): Promise<OpenedHider>
  record(cluster: ClusterRef, purpose: string): Promise<void>
}

export interface OpenedHider {
  /** Call this with each version before it is opened. What it has sealed is hidden even if the detector clears it now. */
  note(row: ValueRow): void
  value(key: Uint8Array, value: Uint8Array): Uint8Array
  object(object: JsonObject): JsonObject
}

/** Whether a version's seal has a part at the path that no rule has removed. True if the seal's key is missing. */
export type SealPathCheck = (cluster: ClusterRef, row: ValueRow, path: readonly PathStep[]) => Promise<boolean>

export type SealOpener = Omit<SealAccess, 'record'> & { readonly hasPath: SealPathCheck }

export interface AuditWebhook {
  readonly externalUrl: string | null
  readonly needsToken: boolean
  readonly rejected: RejectedBatches
}

export interface RedactedCluster {
  readonly redact?: RedactionRules | undefined
  readonly kubernetesPrefixes?: readonly string[]
  readonly scope?: RecordingScope | undefined
}

/**
 * Queries etcd on demand through this process's connections. An etcd failure or denial is returned in the response's
 * `problem` field instead of being thrown, because it does not concern the caller's own permissions.
 */
export interface LiveEtcd {
  leases(cluster: string, signal?: AbortSignal): Promise<ResponseOf<'leases'>>
  users(cluster: string, signal?: AbortSignal): Promise<ResponseOf<'etcdUsers'>>
  /** Looks at the cluster for the checks of `doctor`. Null if this process has no connection to it. */
  survey(cluster: string): Promise<Facts | null>
  /** Rejects with BAD_REQUEST if the input does not describe a valid connection. */
  check(input: ConnectionInput): Promise<ResponseOf<'checkConnection'>>
}

/** Manages the clusters that were connected in the browser or with `etcdscope connect`. */
export interface Connector {
  contexts(): ResponseOf<'kubeContexts'>
  connect(input: ConnectInput): Promise<ResponseOf<'connect'>>
  connectionOf(name: string): ResponseOf<'clusterConnection'>
  /** Renames a saved cluster's entry, or removes it for null, and applies that. `first` runs only if the entry can be changed. */
  replace<T>(name: string, newName: string | null, first: () => Promise<T>): Promise<T>
  /** Changes a saved cluster's marks, and waits until lists use them. If `change` returns null, `first` does not run. */
  correct(
    name: string,
    change: (current: Corrections) => Corrections | null,
    first: () => Promise<void>,
  ): Promise<Corrections>
}

/** Rejects with NOT_FOUND if the cluster does not exist. */
export async function clusterOf(scope: Scope, name: string): Promise<ClusterRow> {
  const row = await scope.reader.cluster(name)
  if (!row) throw new AppError('NOT_FOUND', `Cluster ${JSON.stringify(name)} was not found.`, { subject: 'cluster' })
  return row
}
