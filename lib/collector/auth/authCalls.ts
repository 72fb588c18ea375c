import type { AuthEdit } from '../../contract'
import type { SampleInput } from '../../store'

/** Uses etcd's counts of requests to tell a grant that was undone between two reads from a new password. */

export interface AuthCalls {
  readonly granting: number
  readonly undoing: number
}

/** Each method, and the edit that shows its call. */
const methods: Readonly<Record<keyof AuthCalls, Readonly<Record<string, AuthEdit['kind']>>>> = {
  granting: { UserGrantRole: 'role-granted', RoleGrantPermission: 'permission-granted', AuthDisable: 'auth-disabled' },
  undoing: {
    UserRevokeRole: 'role-revoked',
    RoleRevokePermission: 'permission-revoked',
    UserDelete: 'user-deleted',
    RoleDelete: 'role-deleted',
    AuthEnable: 'auth-enabled',
  },
}

const countEach = (count: (own: (typeof methods)[keyof AuthCalls]) => number): AuthCalls => ({
  granting: count(methods.granting),
  undoing: count(methods.undoing),
})

export const noCalls = countEach(() => 0)

/** `handled` has the increases of `grpc_server_handled_total`. */
export const callsIn = (handled: readonly SampleInput[]): AuthCalls =>
  countEach((own) =>
    handled
      .filter(({ labels }) => labels.grpc_code === 'OK' && Object.hasOwn(own, labels.grpc_method ?? ''))
      .reduce((sum, { value }) => sum + value, 0),
  )

export const sumOfCalls = (a: AuthCalls | null, b: AuthCalls | null): AuthCalls | null =>
  a && b && { granting: a.granting + b.granting, undoing: a.undoing + b.undoing }

/** Returns the calls that left no difference between two reads. */
export function hiddenCalls(calls: AuthCalls, found: readonly { edit: AuthEdit }[]): AuthCalls {
  const shown = countEach((own) => found.filter(({ edit }) => Object.values(own).includes(edit.kind)).length)
  return { granting: calls.granting - shown.granting, undoing: calls.undoing - shown.undoing }
}
