import type { PrometheusSettings } from '../config/settings'
import type { ClusterSnapshot } from '../contract'
import type { Clock } from '../core/clock'
import type { FailureLog } from '../core/failureLog'
import type { Log } from '../core/log'
import type { ClusterRef, StoreWriter } from '../store'
import type { MemberWatch } from './members'
import type { NamedMetrics } from './members/metrics/namedMetrics'

/** The collector's interface to Prometheus. `lib/archive` implements it, and the collector cannot import that layer. */

export interface PrometheusContext {
  readonly settings: PrometheusSettings
  readonly cluster: ClusterRef
  readonly writer: StoreWriter
  /** Null if the cluster has no etcd endpoints. */
  readonly members: Pick<MemberWatch, 'view' | 'scrapedMs'> | null
  readonly namedMetrics: () => NamedMetrics
  /** The `prometheusCursor` of the last snapshot, not validated. */
  readonly storedCursor: unknown
  /** Writes the snapshot now. */
  readonly saveStatus: () => Promise<void>
  readonly clock: Clock
  readonly log: Log
  readonly failureLog: FailureLog
  readonly signal: AbortSignal
}

export interface PrometheusSource {
  /** Adds the source's status and cursor to a snapshot. */
  complete(snapshot: ClusterSnapshot): ClusterSnapshot
  /** Resolves after the signal has aborted. It never rejects. */
  readonly stopped: Promise<void>
}

export type StartPrometheus = (context: PrometheusContext) => PrometheusSource
