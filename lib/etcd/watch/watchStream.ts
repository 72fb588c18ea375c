import { getDefaultHighWaterMark, setDefaultHighWaterMark } from 'node:stream'
import type { Client, Metadata, ServiceError } from '@grpc/grpc-js'
import { connectivityState, status as grpcStatus } from '@grpc/grpc-js'
import { AppError } from '../../core/errors'
import { decodeWatchResponse, encodeWatchRequest, type WatchRequest, type WatchResponse } from '../wire/watch'

export interface WatchHandlers {
  onResponse(response: WatchResponse): void
  /** Called once when the stream ends for any reason other than `close`. */
  onEnd(error: AppError): void
}

export interface WatchStream {
  send(request: WatchRequest): void
  /** Stops reading, so that HTTP/2 flow control stops the member. A few messages in flight still arrive. */
  pause(): void
  resume(): void
  readonly paused: boolean
  close(): void
}

interface StreamParts extends WatchHandlers {
  explain(error: Pick<ServiceError, 'code' | 'details'>): Promise<AppError>
}

/** Makes the stream buffer one message instead of 16, as each can be 64 MiB. grpc-js has no option for this. */
function withOneMessageBuffer<T>(open: () => T): T {
  const usual = getDefaultHighWaterMark(true)
  setDefaultHighWaterMark(true, 1)
  try {
    return open()
  } finally {
    setDefaultHighWaterMark(true, usual)
  }
}

export function openWatchStream(client: Client, metadata: Metadata, parts: StreamParts): WatchStream {
  // Make etcd end the stream if the member has no leader. Otherwise a partitioned member would only go silent.
  metadata.set('hasleader', 'true')
  const call = withOneMessageBuffer(() =>
    client.makeBidiStreamRequest('/etcdserverpb.Watch/Watch', encodeWatchRequest, decodeWatchResponse, metadata),
  )
  let ended = false
  const end = (error: Pick<ServiceError, 'code' | 'details'>) => {
    if (ended) return
    ended = true
    parts.explain(error).then(parts.onEnd, (cause: unknown) => {
      parts.onEnd(new AppError('INTERNAL', 'The watch stream ended for an unknown reason.', { cause }))
    })
  }
  // A stopping member sends GOAWAY, then waits up to 7 s for open streams before it hands over leadership. GOAWAY
  // leaves the stream open but takes the channel out of READY, so the stream is canceled on that change.
  call.once('metadata', () => {
    const channel = client.getChannel()
    const leave = () => {
      end({ code: grpcStatus.UNAVAILABLE, details: 'the server is closing the connection' })
      call.cancel()
    }
    if (ended || channel.getConnectivityState(false) !== connectivityState.READY) leave()
    else channel.watchConnectivityState(connectivityState.READY, Number.POSITIVE_INFINITY, leave)
  })
  call.on('data', (response: WatchResponse) => {
    if (!ended) parts.onResponse(response)
  })
  call.on('error', (error: Partial<ServiceError> & Error) => {
    end({ code: error.code ?? grpcStatus.UNKNOWN, details: error.details ?? error.message })
  })
  call.on('end', () => end({ code: grpcStatus.UNAVAILABLE, details: 'the server ended the stream' }))
  return {
    send: (request) => {
      if (!ended) call.write(request)
    },
    pause: () => call.pause(),
    resume: () => call.resume(),
    get paused() {
      return call.isPaused()
    },
    close: () => {
      ended = true
      call.cancel()
    },
  }
}
