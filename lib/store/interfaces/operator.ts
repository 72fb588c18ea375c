import type { AccessOperator } from './access'
import type { AlertOperator } from './alerts'
import type { ClusterOperator } from './clusterLifecycle'
import type { IncidentOperator } from './incidents'
import type { NotifyOperator } from './notify'
import type { RetentionOperator } from './retention'

/**
 * Changes that users make to policies, rules, silences, channels, clusters and accounts. The web process writes these
 * while the collector writes history, so each method is one short transaction and never modifies a recorded change.
 * Each method adds an entry to the operator log (operatorLog.ts).
 */
export interface OperatorWriter
  extends AccessOperator,
    AlertOperator,
    ClusterOperator,
    IncidentOperator,
    NotifyOperator,
    RetentionOperator {
  /** Returns a writer that logs its changes under this user name. The name is null if sign-in is off. */
  as(name: string | null): OperatorWriter
  close(): Promise<void>
}
