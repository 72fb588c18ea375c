import type { AccessOperator } from './access'
import type { AlertOperator } from './alerts'
import type { ClusterOperator } from './clusterLifecycle'
import type { NotifyOperator } from './notify'
import type { RetentionOperator } from './retention'

/**
 * What people at the screens change: policies, rules, silences, channels. Written by the web process while the
 * collector writes the record, so every verb is one short transaction and none touches a change; each leaves an entry in
 * the log (operatorLog.ts). Each capability declares its verbs in an interface of its own, which this one extends.
 */
export interface OperatorWriter
  extends AccessOperator,
    AlertOperator,
    ClusterOperator,
    NotifyOperator,
    RetentionOperator {
  /** The same verbs, in whose entries of the log this name stands; null: nobody had to sign in. */
  as(name: string | null): OperatorWriter
  close(): Promise<void>
}
