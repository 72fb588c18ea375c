import type { ApiClient, ApiLimits, ApiResource, ResourceFailures } from '../../apiserver'
import type { ObjectEvent } from '../../apiserver/apiEvent'
import type { ClusterSettings, KubernetesSettings } from '../../config/settings'
import type { UnreadableResource } from '../../contract'
import type { Clock } from '../../core/clock'
import type { Log } from '../../core/log'
import type { ClusterRef, Ownership, StoreWriter } from '../../store'
import type { CollectorStatus } from '../collectorStatus'
import type { ApiView } from './apiView'

export interface ApiSourceOptions {
  readonly settings: ClusterSettings
  readonly kubernetes: KubernetesSettings
  readonly cluster: ClusterRef
  readonly ownership: () => Ownership
  readonly writer: StoreWriter
  readonly view: ApiView
  readonly status: Pick<CollectorStatus, 'lastSeen'>
  readonly clock: Clock
  readonly log: Log
  /** From the last status document. */
  readonly unreadableBefore?: readonly UnreadableResource[] | undefined
  readonly limits?: ApiLimits
  readonly client?: ApiClient
  /** Called at each contact. The resource that was read comes first. */
  readonly onHeadRead?: (candidates: readonly ApiResource[]) => void
  /** Called with the cluster's revision, and the time at which it was requested. */
  readonly onHead?: (revision: bigint, sentMs: number) => void
  readonly onLease?: (event: ObjectEvent, receivedAtMs: number) => void
}

export interface SourceContext extends ApiSourceOptions {
  readonly client: ApiClient
  readonly limits: ApiLimits
  readonly failures: ResourceFailures
}
