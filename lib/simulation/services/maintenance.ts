import { etcdError } from '../etcdError'
import {
  alarmRequest,
  alarmResponse,
  emptyRequest,
  hashKvRequest,
  hashKvResponse,
  headerOnly,
  memberListRequest,
  memberListResponse,
  moveLeaderRequest,
  statusResponse,
} from '../wire/messages'
import { type Method, propose, type ServiceContext, unary } from './node'

/** The Maintenance and Cluster services. Status is served locally. Alarm calls go through Raft, even to read. */

const alarmNames = ['NONE', 'NOSPACE', 'CORRUPT']
const activate = 1
const deactivate = 2
/** The size of an empty etcd's database file. */
const emptyDatabaseBytes = 20_480

/** Versions in which Status needs root. */
const statusNeedsRoot = /^3\.(4\.4[2-5]|5\.(2[89]|3[01])|6\.([0-9]|1[01]))$/

export function maintenanceService(node: ServiceContext): readonly Method[] {
  const { cluster, member, auth, version } = node
  return [
    unary(node, '/etcdserverpb.Maintenance/Status', [emptyRequest, statusResponse], (_, caller) => {
      if (statusNeedsRoot.test(version)) auth.checkRoot(caller)
      const { keyspace, alarms } = member.state
      const dbSize = BigInt(emptyDatabaseBytes + keyspace.sizeBytes)
      const raised = [...alarms.values()].map(alarmText)
      return {
        version,
        dbSize,
        dbSizeInUse: dbSize,
        leader: member.leaderId,
        raftIndex: member.committedIndex,
        raftTerm: member.term,
        raftAppliedIndex: member.appliedIndex,
        errors: member.leaderId === 0n ? [etcdError('noLeader').details, ...raised] : raised,
        isLearner: member.config.isLearner === true,
      }
    }),
    unary(node, '/etcdserverpb.Maintenance/HashKV', [hashKvRequest, hashKvResponse], ({ revision }, caller) => {
      auth.checkRoot(caller)
      const { keyspace } = member.state
      return { hash: BigInt(keyspace.hash(revision)), compactRevision: keyspace.compactRevision }
    }),
    unary(node, '/etcdserverpb.Maintenance/Alarm', [alarmRequest, alarmResponse], async (request) => {
      const memberId = BigInt.asUintN(64, request.memberId)
      const key = `${memberId}/${request.alarm}`
      return await propose(node, ({ alarms }) => {
        if (request.action === activate) alarms.set(key, { memberId, type: request.alarm })
        if (request.action === deactivate) alarms.delete(key)
        const named = [...alarms.values()].filter(({ type }) => request.alarm === 0 || type === request.alarm)
        return { commit: null, response: { alarms: named.map(({ type, ...rest }) => ({ ...rest, alarm: type })) } }
      })
    }),
    unary(node, '/etcdserverpb.Maintenance/Defragment', [emptyRequest, headerOnly], (_, caller) => {
      auth.checkRoot(caller)
      return {}
    }),
    unary(node, '/etcdserverpb.Maintenance/MoveLeader', [moveLeaderRequest, headerOnly], ({ targetId }, caller) => {
      auth.checkRoot(caller)
      if (cluster.leader !== member) throw etcdError('notLeader')
      const target = cluster.members.find(({ id }) => id === BigInt.asUintN(64, targetId))
      if (target === undefined) throw etcdError('badTransferee')
      cluster.moveLeader(target)
      return {}
    }),
    unary(node, '/etcdserverpb.Cluster/MemberList', [memberListRequest, memberListResponse], async (request) => {
      if (request.linearizable) await cluster.readIndex(member)
      return {
        members: cluster.members.map(({ id, config }) => ({
          id,
          name: config.name,
          peerUrls: [config.peerUrl],
          clientUrls: [config.clientUrl],
          isLearner: config.isLearner === true,
        })),
      }
    }),
  ]
}

/** Formats an alarm like Go's protobuf text format. It omits defaults, so member ID 0 does not appear. */
function alarmText({ memberId, type }: { readonly memberId: bigint; readonly type: number }): string {
  const member = memberId === 0n ? '' : `memberID:${memberId} `
  return `${member}alarm:${alarmNames[type] ?? type} `
}
