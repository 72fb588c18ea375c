import {
  type CallOptions,
  type ChannelInterface,
  InterceptingCall,
  type Interceptor,
  type StatusObject,
  status,
} from '@grpc/grpc-js'
import { Etcd3 } from 'etcd3'

/** A unary call of the `etcd3` library. It uses our own gRPC channel and login token. See ADR 0020. */
export type Etcd3Call<Response> = (client: Etcd3, options: CallOptions) => Promise<Response>

/** The client has no TLS or login settings of its own, and needs no closing: the channel belongs to the caller. */
export function etcd3Over(channel: ChannelInterface): Etcd3 {
  return new Etcd3({ hosts: channel.getTarget(), grpcOptions: { channelOverride: channel } })
}

/** Makes exactly one attempt, and rejects with the original gRPC status. */
export async function callEtcd3<Response>(
  client: Etcd3,
  call: Etcd3Call<Response>,
  token: string | null,
  signal: AbortSignal,
): Promise<Response> {
  let failure: Error | undefined
  // Hide the real status from etcd3. Otherwise etcd3 would close the shared channel on UNAVAILABLE, and retry an
  // expired token forever.
  const onReceiveStatus = (result: StatusObject, next: (result: StatusObject) => void) => {
    if (result.code === status.OK) return next(result)
    failure = Object.assign(new Error(result.details), result)
    next({ ...result, code: status.FAILED_PRECONDITION, details: '' })
  }
  const interceptor: Interceptor = (options, nextCall) => {
    signal.throwIfAborted()
    const inner = nextCall(options)
    signal.addEventListener('abort', () => inner.cancelWithStatus(status.CANCELLED, 'Cancelled'), { once: true })
    return new InterceptingCall(inner, {
      start(metadata, _listener, next) {
        if (token) metadata.set('token', token)
        next(metadata, { onReceiveStatus })
      },
    })
  }
  try {
    return await call(client, { interceptors: [interceptor] })
  } catch (error) {
    throw failure ?? error
  }
}
