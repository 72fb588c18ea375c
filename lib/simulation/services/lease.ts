import type { ServerDuplexStream } from '@grpc/grpc-js'
import { etcdError } from '../etcdError'
import { decode, encode } from '../wire/codec'
import {
  keepAliveRequest,
  keepAliveResponse,
  leaseGrantRequest,
  leaseGrantResponse,
  leaseRevokeRequest,
  leaseRevokeResponse,
  leasesRequest,
  leasesResponse,
  timeToLiveRequest,
  timeToLiveResponse,
} from '../wire/messages'
import { grpcErrorOf, headerOf, type Method, propose, type ServiceContext, unary } from './node'

/** The Lease service. Expiry is handled in `../leases.ts`. */

const longestTtlSeconds = 9_000_000_000n

export function leaseService(node: ServiceContext, random: () => number): readonly Method[] {
  const { cluster, member } = node
  const newId = () => (BigInt(Math.floor(random() * 2 ** 31)) << 32n) | BigInt(Math.floor(random() * 2 ** 32)) | 1n
  const keepAlive = (call: ServerDuplexStream<Buffer, Buffer>) => {
    call.on('data', (bytes: Buffer) => {
      const { id } = decode(keepAliveRequest, bytes)
      const renewed = async () => {
        await cluster.readIndex(member)
        // A TTL of 0 tells the client that the lease no longer exists.
        const ttl = member.state.keyspace.lease(id) === null ? 0 : cluster.leases.renew(id)
        call.write(encode(keepAliveResponse, { header: headerOf(node), id, ttl: BigInt(ttl) }))
      }
      renewed().catch((error: unknown) => call.emit('error', node.faults.mapError(grpcErrorOf(error))))
    })
    call.on('end', () => call.end())
    call.on('error', () => undefined)
  }
  return [
    unary(node, '/etcdserverpb.Lease/LeaseGrant', [leaseGrantRequest, leaseGrantResponse], async (request) => {
      if (request.ttl > longestTtlSeconds) throw etcdError('leaseTtlTooLarge')
      const id = request.id === 0n ? newId() : request.id
      // A lease cannot be shorter than an election.
      const ttl = request.ttl < 2n ? 2n : request.ttl
      await propose(node, ({ keyspace }) => {
        keyspace.grant(id, Number(ttl))
        return { commit: null, response: null }
      })
      cluster.leases.renew(id)
      return { id, ttl }
    }),
    unary(node, '/etcdserverpb.Lease/LeaseRevoke', [leaseRevokeRequest, leaseRevokeResponse], async ({ id }) => {
      await propose(node, ({ keyspace }) => ({ commit: keyspace.revoke(id), response: null }))
      return {}
    }),
    { path: '/etcdserverpb.Lease/LeaseKeepAlive', streams: true, handle: keepAlive },
    unary(node, '/etcdserverpb.Lease/LeaseTimeToLive', [timeToLiveRequest, timeToLiveResponse], async (request) => {
      await cluster.readIndex(member)
      const lease = member.state.keyspace.lease(request.id)
      if (lease === null) return { id: request.id, ttl: -1n }
      const keys = request.keys ? [...lease.keys].sort().map((text) => Buffer.from(text, 'latin1')) : []
      const ttl = BigInt(cluster.leases.remainingSeconds(request.id))
      return { id: request.id, ttl, grantedTtl: BigInt(lease.ttlSeconds), keys }
    }),
    unary(node, '/etcdserverpb.Lease/LeaseLeases', [leasesRequest, leasesResponse], async () => {
      await cluster.readIndex(member)
      return { leases: member.state.keyspace.leases().map(({ id }) => ({ id })) }
    }),
  ]
}
