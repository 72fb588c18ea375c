import type { Access, Caller } from '../../access'
import type { NotifySettings } from '../../config/settings'
import type { Grant } from '../../contract'
import type { LiveEtcd, Scope } from '../../history/common/scope'
import type { BackupCheckWriter } from '../../store/interfaces/incidents'
import type { OperatorWriter } from '../../store/interfaces/operator'

/** The additional context of requests that change something. It gives no write access to the history. */
export interface WriteScope extends Scope {
  readonly caller: Caller
  readonly access: Access
  readonly operator: OperatorWriter
  readonly notify: NotifyAccess
  /** The same for each retry of a write with an `Idempotency-Key`. An item without a unique name takes it as its ID. */
  readonly writeId?: string
  /** Absent if this process accepts no data from other programs. */
  readonly reports?: BackupCheckWriter | undefined
  /** The cluster names and group grants in this instance's configuration. */
  readonly configured?: { readonly clusters: readonly string[]; readonly groups: readonly Grant[] }
  /** Absent if this process has no etcd connections. */
  readonly etcd?: LiveEtcd | undefined
}

/** The keys and settings needed to read and write notification channels. */
export interface NotifyAccess {
  /** The keys for channel secrets. The first one encrypts, and any of them can decrypt. */
  readonly keys: readonly [Uint8Array, ...Uint8Array[]]
  readonly settings: NotifySettings
}
