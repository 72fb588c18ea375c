import { many, one } from './codec'

/** The etcd messages (etcdserverpb, mvccpb, authpb) that etcd's own client and npm's `etcd3` use. */

export const header = {
  clusterId: one(1, 'int64'),
  memberId: one(2, 'int64'),
  revision: one(3, 'int64'),
  raftTerm: one(4, 'int64'),
}
const withHeader = { header: one(1, header) }

export const keyValue = {
  key: one(1, 'bytes'),
  createRevision: one(2, 'int64'),
  modRevision: one(3, 'int64'),
  version: one(4, 'int64'),
  value: one(5, 'bytes'),
  leaseId: one(6, 'int64'),
}

// ------------------------------------------------------------------------------------------------------------- KV

export const rangeRequest = {
  key: one(1, 'bytes'),
  rangeEnd: one(2, 'bytes'),
  limit: one(3, 'int64'),
  revision: one(4, 'int64'),
  sortOrder: one(5, 'enum'),
  sortTarget: one(6, 'enum'),
  serializable: one(7, 'bool'),
  keysOnly: one(8, 'bool'),
  countOnly: one(9, 'bool'),
  minModRevision: one(10, 'int64'),
  maxModRevision: one(11, 'int64'),
  minCreateRevision: one(12, 'int64'),
  maxCreateRevision: one(13, 'int64'),
}
export const rangeResponse = { ...withHeader, kvs: many(2, keyValue), more: one(3, 'bool'), count: one(4, 'int64') }
export const putRequest = {
  key: one(1, 'bytes'),
  value: one(2, 'bytes'),
  leaseId: one(3, 'int64'),
  prevKv: one(4, 'bool'),
  ignoreValue: one(5, 'bool'),
  ignoreLease: one(6, 'bool'),
}
export const putResponse = { ...withHeader, prevKv: one(2, keyValue) }
export const deleteRequest = { key: one(1, 'bytes'), rangeEnd: one(2, 'bytes'), prevKv: one(3, 'bool') }
export const deleteResponse = { ...withHeader, deleted: one(2, 'int64'), prevKvs: many(3, keyValue) }

/** A nested transaction stays encoded, because a field table cannot refer to itself. */
export const requestOp = {
  range: one(1, rangeRequest),
  put: one(2, putRequest),
  deleteRange: one(3, deleteRequest),
  txn: one(4, 'message'),
}
export const responseOp = {
  range: one(1, rangeResponse),
  put: one(2, putResponse),
  deleteRange: one(3, deleteResponse),
  txn: one(4, 'message'),
}
export const compare = {
  result: one(1, 'enum'),
  target: one(2, 'enum'),
  key: one(3, 'bytes'),
  version: one(4, 'int64'),
  createRevision: one(5, 'int64'),
  modRevision: one(6, 'int64'),
  value: one(7, 'bytes'),
  leaseId: one(8, 'int64'),
  rangeEnd: one(64, 'bytes'),
}
export const txnRequest = { compare: many(1, compare), success: many(2, requestOp), failure: many(3, requestOp) }
export const txnResponse = { ...withHeader, succeeded: one(2, 'bool'), responses: many(3, responseOp) }
export const compactRequest = { revision: one(1, 'int64'), physical: one(2, 'bool') }
export const compactResponse = withHeader

// ---------------------------------------------------------------------------------------------------------- Watch

const watchCreate = {
  key: one(1, 'bytes'),
  rangeEnd: one(2, 'bytes'),
  startRevision: one(3, 'int64'),
  progressNotify: one(4, 'bool'),
  filters: many(5, 'enum'),
  prevKv: one(6, 'bool'),
  watchId: one(7, 'int64'),
  fragment: one(8, 'bool'),
}
export const watchRequest = {
  create: one(1, watchCreate),
  cancel: one(2, { watchId: one(1, 'int64') }),
  progress: one(3, {}),
}
export const event = { type: one(1, 'enum'), kv: one(2, keyValue), prevKv: one(3, keyValue) }
export const watchResponse = {
  ...withHeader,
  watchId: one(2, 'int64'),
  created: one(3, 'bool'),
  canceled: one(4, 'bool'),
  compactRevision: one(5, 'int64'),
  cancelReason: one(6, 'string'),
  fragment: one(7, 'bool'),
  events: many(11, event),
}

// ---------------------------------------------------------------------------------------------------------- Lease

export const leaseGrantRequest = { ttl: one(1, 'int64'), id: one(2, 'int64') }
export const leaseGrantResponse = { ...withHeader, id: one(2, 'int64'), ttl: one(3, 'int64'), error: one(4, 'string') }
export const leaseRevokeRequest = { id: one(1, 'int64') }
export const leaseRevokeResponse = withHeader
export const keepAliveRequest = { id: one(1, 'int64') }
export const keepAliveResponse = { ...withHeader, id: one(2, 'int64'), ttl: one(3, 'int64') }
export const timeToLiveRequest = { id: one(1, 'int64'), keys: one(2, 'bool') }
export const timeToLiveResponse = {
  ...withHeader,
  id: one(2, 'int64'),
  ttl: one(3, 'int64'),
  grantedTtl: one(4, 'int64'),
  keys: many(5, 'bytes'),
}
export const leasesRequest = {}
export const leasesResponse = { ...withHeader, leases: many(2, { id: one(1, 'int64') }) }

// ------------------------------------------------------------------------------------------- Cluster, Maintenance

const member = {
  id: one(1, 'int64'),
  name: one(2, 'string'),
  peerUrls: many(3, 'string'),
  clientUrls: many(4, 'string'),
  isLearner: one(5, 'bool'),
}
export const memberListRequest = { linearizable: one(1, 'bool') }
export const memberListResponse = { ...withHeader, members: many(2, member) }

export const alarmRequest = { action: one(1, 'enum'), memberId: one(2, 'int64'), alarm: one(3, 'enum') }
export const alarmResponse = { ...withHeader, alarms: many(2, { memberId: one(1, 'int64'), alarm: one(2, 'enum') }) }
export const emptyRequest = {}
export const headerOnly = withHeader
export const statusResponse = {
  ...withHeader,
  version: one(2, 'string'),
  dbSize: one(3, 'int64'),
  leader: one(4, 'int64'),
  raftIndex: one(5, 'int64'),
  raftTerm: one(6, 'int64'),
  raftAppliedIndex: one(7, 'int64'),
  errors: many(8, 'string'),
  dbSizeInUse: one(9, 'int64'),
  isLearner: one(10, 'bool'),
}
export const hashKvRequest = { revision: one(1, 'int64') }
export const hashKvResponse = { ...withHeader, hash: one(2, 'int64'), compactRevision: one(3, 'int64') }
export const moveLeaderRequest = { targetId: one(1, 'int64') }

// ----------------------------------------------------------------------------------------------------------- Auth

export const permission = { type: one(1, 'enum'), key: one(2, 'bytes'), rangeEnd: one(3, 'bytes') }
export const authStatusResponse = { ...withHeader, enabled: one(2, 'bool'), authRevision: one(3, 'int64') }
export const authenticateRequest = { name: one(1, 'string'), password: one(2, 'string') }
export const authenticateResponse = { ...withHeader, token: one(2, 'string') }
export const userAddRequest = {
  name: one(1, 'string'),
  password: one(2, 'string'),
  options: one(3, { noPassword: one(1, 'bool') }),
}
export const nameRequest = { name: one(1, 'string') }
export const userPasswordRequest = { name: one(1, 'string'), password: one(2, 'string') }
export const userRoleRequest = { user: one(1, 'string'), role: one(2, 'string') }
export const namesResponse = { ...withHeader, names: many(2, 'string') }
export const roleGetResponse = { ...withHeader, permissions: many(2, permission) }
export const rolePermissionRequest = { name: one(1, 'string'), permission: one(2, permission) }
export const roleRevokeRequest = { role: one(1, 'string'), key: one(2, 'bytes'), rangeEnd: one(3, 'bytes') }
