import type { AccessOperator } from '../../store'
import type { Access } from '../access'
import type { Caller } from '../caller'

/** The context of the user and token handlers. */
export interface AccessScope {
  readonly access: Access
  readonly operator: AccessOperator
  readonly caller: Caller
  readonly nowMs: number
}
