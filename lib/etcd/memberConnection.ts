import { Client, status as grpcStatus, Metadata, type ServiceError } from '@grpc/grpc-js'
import type { ClusterSettings } from '../config/settings'
import { type Clock, systemClock } from '../core/clock'
import { ScopeError } from '../core/errors'
import { explainFailure, isStaleToken, needsNoLogin, noAnswer } from './callFailure'
import { channelCredentials, channelOptions } from './credentials'
import { parseEndpoint } from './endpoint'
import { callDeadlineMs } from './limits'
import { loginOf } from './login'
import { openWatchStream, type WatchHandlers, type WatchStream } from './watchStream'
import {
  decodeAuthenticateResponse,
  decodeAuthStatusResponse,
  decodeNamesResponse,
  decodeRoleGetResponse,
  encodeAuthenticateRequest,
  encodeNameRequest,
  type KeyPermission,
} from './wire/auth'
import { decodeMemberListResponse, encodeMemberListRequest, type MemberListResponse } from './wire/cluster'
import {
  decodeLeasesResponse,
  decodeTimeToLiveResponse,
  encodeTimeToLiveRequest,
  type LeaseTimeToLive,
} from './wire/lease'
import {
  type AlarmResponse,
  decodeAlarmResponse,
  decodeHashKvResponse,
  encodeAlarmGetRequest,
  encodeHashKvRequest,
  type HashKvResponse,
} from './wire/maintenance'
import { decodeRangeResponse, encodeRangeRequest, type RangeRequest, type RangeResponse } from './wire/range'
import { decodeStatusResponse, type StatusResponse } from './wire/status'

/**
 * One member on a channel of its own. Every failure is a ScopeError with one sentence; a token that is refused is
 * renewed within the call. Only reading verbs exist here: etcdscope never writes to the cluster it watches.
 */
export interface MemberConnection {
  /** As given in the settings. */
  readonly endpoint: string
  /** Whose time the deadlines follow. */
  readonly clock: Clock
  status(call?: CallOptions): Promise<StatusResponse>
  memberList(call?: CallOptions & { readonly linearizable?: boolean }): Promise<MemberListResponse>
  /** 0n: the member's newest revision. */
  hashKv(revision: bigint, call?: CallOptions): Promise<HashKvResponse>
  alarms(call?: CallOptions): Promise<AlarmResponse>
  /** Rejects with RevisionCompactedError when `revision` is gone. */
  range(request: RangeRequest, call?: CallOptions): Promise<RangeResponse>
  /** The ids of all leases. */
  leases(call?: CallOptions): Promise<readonly bigint[]>
  leaseTimeToLive(id: bigint, call?: CallOptions): Promise<LeaseTimeToLive>
  /**
   * Users and roles. etcd passes these questions through raft as entries of its log, though they change nothing: they
   * are asked when a person wants to know, never by themselves.
   */
  readonly access: {
    isEnabled(call?: CallOptions): Promise<boolean>
    users(call?: CallOptions): Promise<readonly string[]>
    rolesOf(user: string, call?: CallOptions): Promise<readonly string[]>
    roles(call?: CallOptions): Promise<readonly string[]>
    permissionsOf(role: string, call?: CallOptions): Promise<readonly KeyPermission[]>
  }
  /** Opens a raw watch stream; the session on top of it is `watchKeyspace`. */
  openWatch(handlers: WatchHandlers): Promise<WatchStream>
  close(): void
}

export interface CallOptions {
  readonly deadlineMs?: number
  readonly signal?: AbortSignal
}

interface Verb<Request, Response> {
  readonly path: string
  /** Most versions answer it to anybody: a login is only made when it is refused without one. */
  readonly open?: true
  readonly encode: (request: Request) => Buffer
  readonly decode: (bytes: Buffer) => Response
}

const statusVerb: Verb<null, StatusResponse> = {
  path: '/etcdserverpb.Maintenance/Status',
  open: true,
  encode: () => Buffer.alloc(0),
  decode: decodeStatusResponse,
}
const memberListVerb: Verb<{ readonly linearizable: boolean }, MemberListResponse> = {
  path: '/etcdserverpb.Cluster/MemberList',
  open: true,
  encode: encodeMemberListRequest,
  decode: decodeMemberListResponse,
}
const hashKvVerb = {
  path: '/etcdserverpb.Maintenance/HashKV',
  encode: encodeHashKvRequest,
  decode: decodeHashKvResponse,
}
const alarmVerb: Verb<null, AlarmResponse> = {
  path: '/etcdserverpb.Maintenance/Alarm',
  encode: encodeAlarmGetRequest,
  decode: decodeAlarmResponse,
}
const rangeVerb = { path: '/etcdserverpb.KV/Range', encode: encodeRangeRequest, decode: decodeRangeResponse }
const nothing = () => Buffer.alloc(0)
const leasesVerb: Verb<null, readonly bigint[]> = {
  path: '/etcdserverpb.Lease/LeaseLeases',
  encode: nothing,
  decode: decodeLeasesResponse,
}
const timeToLiveVerb = {
  path: '/etcdserverpb.Lease/LeaseTimeToLive',
  encode: encodeTimeToLiveRequest,
  decode: decodeTimeToLiveResponse,
}
const authVerb = <Request, Response>(
  name: string,
  encode: (request: Request) => Buffer,
  decode: (bytes: Buffer) => Response,
): Verb<Request, Response> => ({ path: `/etcdserverpb.Auth/${name}`, encode, decode })
const authStatusVerb = authVerb<null, boolean>('AuthStatus', nothing, decodeAuthStatusResponse)
const userListVerb = authVerb<null, readonly string[]>('UserList', nothing, decodeNamesResponse)
const userGetVerb = authVerb('UserGet', encodeNameRequest, decodeNamesResponse)
const roleListVerb = authVerb<null, readonly string[]>('RoleList', nothing, decodeNamesResponse)
const roleGetVerb = authVerb('RoleGet', encodeNameRequest, decodeRoleGetResponse)
const authenticateVerb = {
  path: '/etcdserverpb.Auth/Authenticate',
  encode: encodeAuthenticateRequest,
  decode: decodeAuthenticateResponse,
}

/** Between two tries of a call with a token that the member may not know yet. */
const newTokenWaitMs = 250

export function connectMember(
  endpointUrl: string,
  settings: ClusterSettings,
  clock: Clock = systemClock,
): MemberConnection {
  const endpoint = parseEndpoint(endpointUrl)
  const client = new Client(
    endpoint.authority,
    channelCredentials(endpoint, settings.tls),
    channelOptions(settings.tls),
  )
  const auth = settings.auth
  const login = loginOf(settings)

  async function tokenFor(signal?: AbortSignal): Promise<string | null> {
    if (!auth) return null
    const call = signal ? { signal } : {}
    const authenticate = async () => {
      try {
        return (await once(authenticateVerb, auth, null, call)).token
      } catch (error) {
        // A user for a cluster without auth is no mistake: etcdctl goes on without a token as well.
        if (isServiceError(error) && needsNoLogin(error)) return null
        throw await explain(authenticateVerb.path, error, call)
      }
    }
    return await login.token({ authenticate, clock, signal })
  }

  function once<Request, Response>(
    verb: Verb<Request, Response>,
    request: Request,
    token: string | null,
    { deadlineMs = callDeadlineMs, signal }: CallOptions,
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(givenUp())
      const answered = new AbortController()
      let isLate = false
      const call = client.makeUnaryRequest(
        verb.path,
        verb.encode,
        verb.decode,
        request,
        metadataWith(token),
        (error, answer) => {
          answered.abort()
          signal?.removeEventListener('abort', cancel)
          if (signal?.aborted) reject(givenUp())
          else if (isLate) reject(noAnswer(endpoint, deadlineMs))
          else if (error) reject(error)
          else if (answer === undefined) reject(new ScopeError('INTERNAL', `${verb.path} was answered with nothing.`))
          else resolve(answer)
        },
      )
      const cancel = () => call.cancel()
      signal?.addEventListener('abort', cancel, { once: true })
      void clock.sleep(deadlineMs, answered.signal).then(() => {
        if (answered.signal.aborted) return
        isLate = true
        call.cancel()
      })
    })
  }

  async function unary<Request, Response>(
    verb: Verb<Request, Response>,
    request: Request,
    options: CallOptions = {},
  ): Promise<Response> {
    let waited = false
    for (let attempt = 1; ; attempt++) {
      const token = attempt === 1 && verb.open ? login.known : await tokenFor(options.signal)
      try {
        return await once(verb, request, token, options)
      } catch (error) {
        const isWorthAnother = auth && attempt < 4 && isServiceError(error) && isStaleToken(error)
        if (!isWorthAnother) throw await explain(verb.path, error, options)
      }
      // Once: a new token may also have been taken back, as by `auth disable`.
      if (!waited && login.isNew(token, clock.nowMs())) await clock.sleep(newTokenWaitMs, options.signal)
      else login.drop(token)
      waited = true
    }
  }

  function explain(path: string, error: unknown, { deadlineMs = callDeadlineMs }: CallOptions): Promise<unknown> {
    if (!isServiceError(error)) return Promise.resolve(error)
    const method = path.slice(path.lastIndexOf('/') + 1)
    return explainFailure({ endpoint, settings, method, deadlineMs, error, clock })
  }

  const givenUp = () => new ScopeError('UNREACHABLE', `The call to ${endpoint.authority} was given up.`)

  return {
    endpoint: endpointUrl,
    clock,
    status: (call) => unary(statusVerb, null, call),
    memberList: ({ linearizable = false, ...call } = {}) => unary(memberListVerb, { linearizable }, call),
    hashKv: (revision, call) => unary(hashKvVerb, { revision }, call),
    alarms: (call) => unary(alarmVerb, null, call),
    range: (request, call) => unary(rangeVerb, request, call),
    leases: (call) => unary(leasesVerb, null, call),
    leaseTimeToLive: (id, call) => unary(timeToLiveVerb, id, call),
    access: {
      isEnabled: (call) => unary(authStatusVerb, null, call),
      users: (call) => unary(userListVerb, null, call),
      rolesOf: (user, call) => unary(userGetVerb, user, call),
      roles: (call) => unary(roleListVerb, null, call),
      permissionsOf: (role, call) => unary(roleGetVerb, role, call),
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
    close: () => client.close(),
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
