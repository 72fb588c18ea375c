import type { AlertRuleInput } from '../../contract'
import type { Clock } from '../../core/clock'
import type { Log } from '../../core/log'
import type { AlertStore, ClusterRef, Ownership, StoreReader } from '../../store'
import type { ClusterView } from '../evaluation/view'

export interface EngineSettings {
  readonly clusters: readonly string[]
  readonly rules: readonly AlertRuleInput[]
  readonly intervalMs: number
}

export interface EngineOptions {
  readonly reader: StoreReader
  readonly store: AlertStore
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly owner: string
  readonly builtins: readonly AlertRuleInput[]
  /** Returns the same object until the configuration is reloaded. */
  readonly settings: () => EngineSettings
  readonly openView: (cluster: ClusterRef) => ClusterView
  /** Runs while this process is the coordinator. It sends the notifications. */
  readonly runAsCoordinator?: (ownership: () => Ownership, signal: AbortSignal) => Promise<void>
  /** Runs beside the rules. It records the incidents of the same clusters. */
  readonly runWithLeases?: (share: {
    leased: () => readonly ClusterRef[]
    configured: () => readonly number[]
    onCycle: (error: string | null) => void
  }) => Promise<void>
  readonly log: Log
}
