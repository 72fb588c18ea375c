import type { PrometheusSettings } from '../config/settings'
import type { ClusterSnapshot, LostSight } from '../contract'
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
  /** The `prometheusCursor` from the cluster's last stored status document (`ClusterSnapshot`). It is not validated. */
  readonly storedCursor: unknown
  /** Writes the cluster's status document now. */
  readonly saveStatus: () => Promise<void>
  readonly clock: Clock
  readonly log: Log
  readonly failureLog: FailureLog
  readonly signal: AbortSignal
}

export interface PrometheusSource {
  /** Adds this source's status and cursor to the cluster's status document. */
  complete(snapshot: ClusterSnapshot): ClusterSnapshot
  /** The members, if Prometheus is their only source and their samples have stopped arriving. */
  lostSight(): LostSight | null
  /** Resolves after the signal has aborted. It never rejects. */
  readonly stopped: Promise<void>
}

export type StartPrometheus = (context: PrometheusContext) => PrometheusSource
