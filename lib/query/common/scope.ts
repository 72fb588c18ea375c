import type { Access, Caller } from '../../access'
import type { NotifySettings, RedactSettings } from '../../config/settings'
import type { AnswerOf, ConnectionInput, Grant, RetentionPolicy } from '../../contract'
import { ScopeError } from '../../core/errors'
import type { RejectedBatches } from '../../http/rejectedBatches'
import type { OperatorWriter } from '../../store/operator'
import type { ClusterRow, RecordReader } from '../../store/store'

/** What every query is given: the record, the time, and the signal that ends it. Queries hold no state. */
export interface Scope {
  readonly reader: RecordReader
  readonly nowMs: number
  readonly version: string
  readonly signal?: AbortSignal | undefined
  /** Policies of the configuration file by cluster: what the screen shows and cannot change. */
  readonly filePolicies?: Readonly<Record<string, RetentionPolicy>>
  /** What the settings redact, by cluster. */
  readonly redacted?: Readonly<Record<string, RedactedCluster>>
  /** Absent in a process that serves no HTTP. */
  readonly webhook?: AuditWebhook | undefined
}

export interface AuditWebhook {
  readonly externalUrl: string | null
  readonly needsToken: boolean
  readonly rejected: RejectedBatches
}

export interface RedactedCluster {
  readonly redact?: RedactSettings | undefined
  readonly kubernetesPrefixes?: readonly string[]
}

/** What a request that changes something is given on top: never the record itself. */
export interface WriteScope extends Scope {
  readonly caller: Caller
  readonly access: Access
  readonly operator: OperatorWriter
  readonly notify: NotifyAccess
  /** The cluster names and group grants in this instance's configuration. */
  readonly configured?: { readonly clusters: readonly string[]; readonly groups: readonly Grant[] }
  /** Absent: this process has no connections. */
  readonly etcd?: EtcdNow | undefined
}

/** What is needed to read and write channels beside the database. */
export interface NotifyAccess {
  /** Of the secrets of channels: the first encrypts, each may decrypt. */
  readonly keys: readonly [Uint8Array, ...Uint8Array[]]
  readonly settings: NotifySettings
}

/**
 * etcd itself, asked while somebody looks, with the connections that this process has. What it refuses or does not
 * answer stands in the answer as its problem: it says nothing about who is signed in here.
 */
export interface EtcdNow {
  leases(cluster: string, signal?: AbortSignal): Promise<AnswerOf<'leases'>>
  users(cluster: string, signal?: AbortSignal): Promise<AnswerOf<'etcdUsers'>>
  /** Rejects with BAD_REQUEST when what was typed is no connection. */
  check(input: ConnectionInput): Promise<AnswerOf<'checkConnection'>>
}

/** Rejects with NOT_FOUND naming the cluster. */
export async function clusterOf(scope: Scope, name: string): Promise<ClusterRow> {
  const row = await scope.reader.cluster(name)
  if (!row) throw new ScopeError('NOT_FOUND', `Cluster ${JSON.stringify(name)} was not found.`, { subject: 'cluster' })
  return row
}
