import { status } from '@grpc/grpc-js'

/** Hooks for injecting faults between a member and its clients. */
export interface Faults {
  /** Awaited before a call is handled. An error that it throws becomes the response. */
  beforeCall(path: string): Promise<void>
  /** Awaited before the response is sent. */
  beforeResponse(path: string): Promise<void>
  /** Transforms an error before it reaches the client. */
  mapError(error: GrpcError): GrpcError
  /** `etcd grpc-proxy` assigns its own watch IDs, and does not forward progress requests. */
  readonly assignsWatchIds: boolean
  readonly ignoresProgress: boolean
  /** Called for each watch response. If true, its events are sent twice, as etcd did before 3.4.24 and 3.5.8. */
  repeatsEvents(): boolean
}

interface GrpcError {
  readonly code: status
  readonly details: string
}

export const noFaults: Faults = {
  beforeCall: async () => undefined,
  beforeResponse: async () => undefined,
  mapError: (error) => error,
  assignsWatchIds: false,
  ignoresProgress: false,
  repeatsEvents: () => false,
}

/** Behaves like `etcd grpc-proxy`. Errors keep their message and lose their code. */
export const grpcProxyFaults: Faults = {
  ...noFaults,
  mapError: ({ details }) => ({ code: status.UNKNOWN, details }),
  assignsWatchIds: true,
  ignoresProgress: true,
}
