import { Client, connectivityState, status as grpcStatus, Metadata, type ServiceError } from '@grpc/grpc-js'
import type { Etcd3 } from 'etcd3'
import type { ClusterSettings } from '../../config/settings'
import { type Clock, startTimer, systemClock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { callDeadlineMs } from '../limits'
import { type KeyRanges, rangesOf } from '../reads/keyRanges'
import { openWatchStream, type WatchHandlers, type WatchStream } from '../watch/watchStream'
import { decodeHashKvResponse, encodeHashKvRequest, type HashKvResponse } from '../wire/maintenance'
import { decodeRangeResponse, encodeRangeRequest, type RangeRequest, type RangeResponse } from '../wire/range'
import { decodeStatusResponse, type StatusResponse } from '../wire/status'
import { explainFailure, isStaleToken, needsNoLogin, noResponseError } from './callFailure'
import { channelCredentials, channelOptions } from './credentials'
import { parseEndpoint } from './endpoint'
import { callEtcd3, type Etcd3Call, etcd3Over } from './etcd3Client'
import {
  type AlarmResponse,
  type KeyPermission,
  type LeaseTimeToLive,
  type MemberListResponse,
  toAlarms,
  toLease,
  toMemberList,
  toPermission,
} from './etcd3Responses'
import { createLogin, loginOf } from './login'
import { trackSockets } from './trackSockets'

/**
 * A dedicated gRPC channel to one member. Every failure is an AppError with a short message. A rejected token is
 * renewed within the call. The connection has only read methods, because etcdscope never writes to a watched cluster.
 */
export interface MemberConnection {
  /** The URL as configured. */
  readonly endpoint: string
  readonly clock: Clock
  /** The ranges that are read: the included prefixes, or all keys. */
  readonly ranges: KeyRanges
  status(call?: CallOptions): Promise<StatusResponse>
  memberList(call?: CallOptions & { readonly linearizable?: boolean }): Promise<MemberListResponse>
  /** Revision 0n hashes the member's newest revision. */
  hashKv(revision: bigint, call?: CallOptions): Promise<HashKvResponse>
  alarms(call?: CallOptions): Promise<AlarmResponse>
  /** Rejects with RevisionCompactedError if `revision` is compacted. */
  range(request: RangeRequest, call?: CallOptions): Promise<RangeResponse>
  /** Returns the IDs of all leases. */
  leases(call?: CallOptions): Promise<readonly bigint[]>
  leaseTimeToLive(id: bigint, call?: CallOptions): Promise<LeaseTimeToLive>
  /**
   * Reads users and roles. etcd appends these requests to its Raft log although they change nothing, so they are made
   * only when a user asks for them, or when the users and roles can have changed (ADR 0230).
   */
  readonly access: {
    isEnabled(call?: CallOptions): Promise<boolean>
    /** Logs in again. False without credentials, or if authentication is disabled. */
    acceptsLogin(call?: CallOptions): Promise<boolean>
    /** Logs in as a user that does not exist. If authentication is enabled, the member logs one warning. */
    checksLogins(call?: CallOptions): Promise<boolean>
    users(call?: CallOptions): Promise<readonly string[]>
    rolesOf(user: string, call?: CallOptions): Promise<readonly string[]>
    roles(call?: CallOptions): Promise<readonly string[]>
    permissionsOf(role: string, call?: CallOptions): Promise<readonly KeyPermission[]>
  }
  /** Opens a raw watch stream. `watchKeyspace` builds a session on top of it. */
  openWatch(handlers: WatchHandlers): Promise<WatchStream>
  close(): void
}

export interface CallOptions {
  readonly deadlineMs?: number
  readonly signal?: AbortSignal
}

/** One attempt at a unary call. It rejects with a gRPC status, and ends when the signal aborts. */
type Send<Response> = (token: string | null, signal: AbortSignal) => Promise<Response>

/** Most etcd versions serve these methods without a login. For them, a login happens only after a call is rejected. */
const openMethods: ReadonlySet<string> = new Set(['Status', 'MemberList'])

/** The name tells the reader of etcd's log that the failed login is no attack. */
const checkingUser = 'etcdscope-checks-if-auth-is-enabled'

/** The delay before retrying a call whose token the member may not know yet. */
const newTokenWaitMs = 250

export function connectMember(
  endpointUrl: string,
  settings: ClusterSettings,
  clock: Clock = systemClock,
): MemberConnection {
  const endpoint = parseEndpoint(endpointUrl)
  const credentials = channelCredentials(endpoint, settings)
  const destroySockets = trackSockets(credentials)
  const client = new Client(endpoint.authority, credentials, channelOptions)
  const auth = settings.auth
  let login = loginOf(settings)
  const closed = new AbortController()
  let etcd3: Etcd3 | undefined

  function viaEtcd3<Response>(call: Etcd3Call<Response>): Send<Response> {
    return (token, signal) => {
      etcd3 ??= etcd3Over(client.getChannel())
      return callEtcd3(etcd3, call, token, signal)
    }
  }

  function viaCodec<Response>(path: string, request: Buffer, decode: (bytes: Buffer) => Response): Send<Response> {
    return (token, signal) =>
      new Promise((resolve, reject) => {
        const call = client.makeUnaryRequest(
          path,
          (bytes) => bytes,
          decode,
          request,
          metadataWith(token),
          (error, response) => {
            if (response !== undefined) resolve(response)
            else reject(error ?? new AppError('INTERNAL', `${path} returned no response.`))
          },
        )
        signal.addEventListener('abort', () => call.cancel(), { once: true })
      })
  }

  async function authenticate(signal?: AbortSignal): Promise<string | null> {
    if (!auth) return null
    const call = signal ? { signal } : {}
    try {
      const request = { name: auth.user, password: auth.password }
      const send = viaEtcd3((etcd, grpc) => etcd.auth.authenticate(request, grpc))
      return (await sendOnce(send, null, call)).token
    } catch (error) {
      // Credentials for a cluster without authentication are not an error. etcdctl also continues without a token.
      if (isServiceError(error) && needsNoLogin(error)) return null
      throw await explain('Authenticate', error, call)
    }
  }

  async function checksLogins(call: CallOptions = {}): Promise<boolean> {
    const send = viaEtcd3((etcd, grpc) => etcd.auth.authenticate({ name: checkingUser, password: '' }, grpc))
    try {
      await sendOnce(send, null, call)
      return true
    } catch (error) {
      if (isServiceError(error) && needsNoLogin(error)) return false
      const failure = await explain('Authenticate', error, call)
      if (failure instanceof AppError && failure.code === 'UNAUTHENTICATED') return true
      throw failure
    }
  }

  const tokenFor = async (signal?: AbortSignal) =>
    auth ? await login.token({ endpoint: endpointUrl, authenticate: () => authenticate(signal), clock, signal }) : null

  async function sendOnce<Response>(
    send: Send<Response>,
    token: string | null,
    { deadlineMs = callDeadlineMs, signal }: CallOptions,
  ): Promise<Response> {
    if (signal?.aborted) throw cancelled()
    const attempt = new AbortController()
    const cancel = () => attempt.abort(cancelled())
    signal?.addEventListener('abort', cancel, { once: true })
    const cancelDeadline = startTimer(clock, deadlineMs, () => {
      attempt.abort(noResponseError(endpoint, deadlineMs))
      // A simple token carries a Raft index, and etcd waits for that index before it checks the token. A restore starts
      // the index again, so a call with an older token times out instead of being rejected.
      login.doubt(token, endpointUrl)
    })
    try {
      return await send(token, attempt.signal)
    } catch (error) {
      throw attempt.signal.reason ?? error
    } finally {
      cancelDeadline()
      signal?.removeEventListener('abort', cancel)
    }
  }

  async function unary<Response>(method: string, send: Send<Response>, options: CallOptions = {}): Promise<Response> {
    // The login runs beside this call, because the caller of the one that timed out may have closed its connection.
    void login.renew({ endpoint: endpointUrl, authenticate: () => authenticate(closed.signal), clock })
    let awaitedToken: string | null | undefined
    for (let attempt = 1; ; attempt++) {
      const token = attempt === 1 && openMethods.has(method) ? login.cachedToken : await tokenFor(options.signal)
      try {
        return await sendOnce(send, token, options)
      } catch (error) {
        const shouldRetry = auth && attempt < 4 && isServiceError(error) && isStaleToken(error)
        if (!shouldRetry) throw await explain(method, error, options)
      }
      // A new token may not have reached this member yet, so keep it and wait once. Otherwise, drop the rejected token.
      if (attempt === 1 && login.isNew(token, clock.nowMs())) {
        awaitedToken = token
        await clock.sleep(newTokenWaitMs, options.signal)
      } else if (token === awaitedToken && login.isFromOther(token, endpointUrl)) {
        // Members with different signing keys would otherwise keep replacing each other's token. A member that
        // rejects its own token has revoked it, so that token is dropped for all connections.
        login = createLogin()
      } else login.drop(token)
    }
  }

  function explain(method: string, error: unknown, { deadlineMs = callDeadlineMs }: CallOptions): Promise<unknown> {
    if (!isServiceError(error)) return Promise.resolve(error)
    return explainFailure({ endpoint, settings, method, deadlineMs, error, clock })
  }

  const cancelled = () => new AppError('UNREACHABLE', `The request to ${endpoint.authority} was cancelled.`)
  const rpc = <Response>(method: string, options: CallOptions | undefined, call: Etcd3Call<Response>) =>
    unary(method, viaEtcd3(call), options)

  return {
    endpoint: endpointUrl,
    clock,
    ranges: rangesOf(settings),
    status: (call) =>
      unary('Status', viaCodec('/etcdserverpb.Maintenance/Status', Buffer.alloc(0), decodeStatusResponse), call),
    range: (request, call) =>
      unary('Range', viaCodec('/etcdserverpb.KV/Range', encodeRangeRequest(request), decodeRangeResponse), call),
    memberList: ({ linearizable = false, ...call } = {}) =>
      rpc('MemberList', call, (etcd, grpc) => etcd.cluster.memberList({ linearizable }, grpc)).then(toMemberList),
    hashKv: (revision, call) =>
      unary(
        'HashKV',
        viaCodec('/etcdserverpb.Maintenance/HashKV', encodeHashKvRequest({ revision }), decodeHashKvResponse),
        call,
      ),
    alarms: (call) =>
      rpc('Alarm', call, (etcd, grpc) => etcd.maintenance.alarm({ action: 'Get' }, grpc)).then(toAlarms),
    async leases(call) {
      const { leases } = await rpc('LeaseLeases', call, (etcd, grpc) => etcd.leaseClient.leaseLeases(grpc))
      return leases.map(({ ID }) => BigInt(ID))
    },
    leaseTimeToLive: (id, call) =>
      rpc('LeaseTimeToLive', call, (etcd, grpc) =>
        etcd.leaseClient.leaseTimeToLive({ ID: String(id), keys: true }, grpc),
      ).then(toLease),
    access: {
      isEnabled: async (call) => (await rpc('AuthStatus', call, (etcd, grpc) => etcd.auth.authStatus(grpc))).enabled,
      acceptsLogin: async (call) => (await authenticate(call?.signal)) !== null,
      checksLogins,
      users: async (call) => (await rpc('UserList', call, (etcd, grpc) => etcd.auth.userList(grpc))).users,
      rolesOf: async (name, call) =>
        (await rpc('UserGet', call, (etcd, grpc) => etcd.auth.userGet({ name }, grpc))).roles,
      roles: async (call) => (await rpc('RoleList', call, (etcd, grpc) => etcd.auth.roleList(grpc))).roles,
      permissionsOf: async (role, call) =>
        (await rpc('RoleGet', call, (etcd, grpc) => etcd.auth.roleGet({ role }, grpc))).perm.map(toPermission),
    },
    async openWatch(handlers) {
      const token = await tokenFor()
      return openWatchStream(client, metadataWith(token), {
        onResponse: handlers.onResponse,
        onEnd: handlers.onEnd,
        explain: async (error) => {
          if (isStaleToken(error)) login.drop(token)
          return await explainFailure({ endpoint, settings, method: 'Watch', deadlineMs: callDeadlineMs, error, clock })
        },
      })
    },
    close() {
      closed.abort()
      const state = client.getChannel().getConnectivityState(false)
      client.close()
      if (state === connectivityState.CONNECTING || state === connectivityState.TRANSIENT_FAILURE) destroySockets()
    },
  }
}

/** Runs `work` on a connection of its own, and closes the connection afterwards. */
export async function withMember<T>(
  endpointUrl: string,
  settings: ClusterSettings,
  clock: Clock,
  work: (connection: MemberConnection) => Promise<T>,
): Promise<T> {
  const connection = connectMember(endpointUrl, settings, clock)
  try {
    return await work(connection)
  } finally {
    connection.close()
  }
}

function metadataWith(token: string | null): Metadata {
  const metadata = new Metadata()
  if (token) metadata.set('token', token)
  return metadata
}

function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && 'code' in error && typeof error.code === 'number' && error.code in grpcStatus
}
