import { type Metadata, type ServerUnaryCall, type sendUnaryData, status, type UntypedHandleCall } from '@grpc/grpc-js'
import type { Auth, EtcdUserName } from '../auth'
import type { Cluster } from '../cluster'
import { EtcdError } from '../etcdError'
import type { Faults } from '../faults'
import type { Applied, Member, MemberData } from '../member'
import type { Watchers } from '../watchers'
import { decode, encode, type Init, type Message, type Shape } from '../wire/codec'
import type { header } from '../wire/messages'

/** The state that all services of one member share. */
export interface ServiceContext {
  readonly cluster: Cluster
  readonly member: Member
  readonly watchers: Watchers
  readonly auth: Auth
  readonly faults: Faults
  /** etcd's `--quota-backend-bytes`. */
  readonly quotaBytes: number
  readonly version: string
  /** Watch responses above this size are fragmented, for watchers that requested it. */
  readonly fragmentBytes: number
  /** Returns extra `/metrics` lines for things that are not simulated, such as disk latency and network traffic. */
  readonly moreMetrics?: ((member: Member, cluster: Cluster, startedMs: number) => string[]) | undefined
}

/** A service method in the form that grpc-js expects. Its messages are raw bytes. */
export interface Method {
  readonly path: string
  readonly streams: boolean
  readonly handle: UntypedHandleCall
}

export function headerOf({ cluster, member }: ServiceContext, revision: bigint | null = null): Init<typeof header> {
  return {
    clusterId: cluster.id,
    memberId: member.id,
    revision: revision ?? member.state.keyspace.revision,
    raftTerm: member.term,
  }
}

export function unary<Q extends Shape, A extends Shape & { readonly header: { readonly kind: typeof header } }>(
  node: ServiceContext,
  path: string,
  [request, response]: readonly [Q, A],
  handler: (request: Message<Q>, caller: EtcdUserName) => Promise<Init<A>> | Init<A>,
): Method {
  const handle = (call: ServerUnaryCall<Buffer, Buffer>, reply: sendUnaryData<Buffer>) => {
    const work = async () => {
      await node.faults.beforeCall(path)
      // Copy the request. Otherwise, a stored value would keep a buffer alive that other requests share.
      const requestCopy = Uint8Array.from(call.request)
      const result = await handler(decode(request, requestCopy), callerOf(node, call.metadata))
      const encoded = encode(response, { ...result, header: headerOf(node, revisionOf(result)) })
      await node.faults.beforeResponse(path)
      return encoded
    }
    work().then(
      (encoded) => reply(null, encoded),
      (error: unknown) => reply(node.faults.mapError(grpcErrorOf(error))),
    )
  }
  return { path, streams: false, handle }
}

/**
 * Returns the revision that a handler set in its response header, or null. Write handlers set that revision, because
 * other writes may advance the member's revision before the response is sent.
 */
function revisionOf({ header: sent }: { readonly header?: unknown }): bigint | null {
  const revision = typeof sent === 'object' && sent !== null && 'revision' in sent ? sent.revision : null
  return typeof revision === 'bigint' ? revision : null
}

export function callerOf({ auth }: ServiceContext, metadata: Metadata): EtcdUserName {
  const [token] = metadata.get('token')
  return auth.callerOf(typeof token === 'string' ? token : null)
}

export function grpcErrorOf(error: unknown): { code: status; details: string } {
  if (error instanceof EtcdError) return { code: error.code, details: error.details }
  return { code: status.UNKNOWN, details: error instanceof Error ? error.message : String(error) }
}

/** Commits an entry, and returns the response of `run` on this member. */
export function propose<T>({ cluster, member }: ServiceContext, run: (state: MemberData) => Applied<T>): Promise<T> {
  return cluster.propose(member, run)
}
