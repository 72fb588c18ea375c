import { status } from '@grpc/grpc-js'

/** An error with etcd's gRPC code and message. Clients depend on both. */
export class EtcdError extends Error {
  readonly code: status
  readonly details: string

  constructor(code: status, details: string) {
    super(details)
    this.name = 'EtcdError'
    this.code = code
    this.details = details
  }
}

const table = {
  emptyKey: [status.INVALID_ARGUMENT, 'key is not provided'],
  keyNotFound: [status.INVALID_ARGUMENT, 'key not found'],
  valueProvided: [status.INVALID_ARGUMENT, 'value is provided'],
  leaseProvided: [status.INVALID_ARGUMENT, 'lease is provided'],
  tooManyOps: [status.INVALID_ARGUMENT, 'too many operations in txn request'],
  duplicateKey: [status.INVALID_ARGUMENT, 'duplicate key given in txn request'],
  compacted: [status.OUT_OF_RANGE, 'mvcc: required revision has been compacted'],
  futureRevision: [status.OUT_OF_RANGE, 'mvcc: required revision is a future revision'],
  noSpace: [status.RESOURCE_EXHAUSTED, 'mvcc: database space exceeded'],
  leaseNotFound: [status.NOT_FOUND, 'requested lease not found'],
  leaseExists: [status.FAILED_PRECONDITION, 'lease already exists'],
  leaseTtlTooLarge: [status.OUT_OF_RANGE, 'too large lease TTL'],
  notLeader: [status.FAILED_PRECONDITION, 'not leader'],
  badTransferee: [status.FAILED_PRECONDITION, 'bad leader transferee'],
  noLeader: [status.UNAVAILABLE, 'no leader'],
  timeout: [status.UNAVAILABLE, 'request timed out'],
  corrupt: [status.DATA_LOSS, 'corrupt cluster'],
  rootUserMissing: [status.FAILED_PRECONDITION, 'root user does not exist'],
  rootRoleMissing: [status.FAILED_PRECONDITION, 'root user does not have root role'],
  userExists: [status.FAILED_PRECONDITION, 'user name already exists'],
  userEmpty: [status.INVALID_ARGUMENT, 'user name is empty'],
  userNotFound: [status.FAILED_PRECONDITION, 'user name not found'],
  roleExists: [status.FAILED_PRECONDITION, 'role name already exists'],
  roleNotFound: [status.FAILED_PRECONDITION, 'role name not found'],
  roleNotGranted: [status.FAILED_PRECONDITION, 'role is not granted to the user'],
  authFailed: [status.INVALID_ARGUMENT, 'authentication failed, invalid user ID or password'],
  permissionDenied: [status.PERMISSION_DENIED, 'permission denied'],
  permissionNotGranted: [status.FAILED_PRECONDITION, 'permission is not granted to the role'],
  authNotEnabled: [status.FAILED_PRECONDITION, 'authentication is not enabled'],
  invalidToken: [status.UNAUTHENTICATED, 'invalid auth token'],
} as const satisfies Record<string, readonly [status, string]>

export function etcdError(name: keyof typeof table): EtcdError {
  const [code, message] = table[name]
  return new EtcdError(code, `etcdserver: ${message}`)
}
