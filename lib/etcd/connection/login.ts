import type { ClusterSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { isTransient } from '../../core/errors'
import { linkedAbort } from '../../core/time/linkedAbort'

/**
 * The auth token that all connections to a cluster share. etcd appends each login to its Raft log, and every member
 * accepts the token. One connection fetches the token on first use while the others wait. A rejected token is dropped.
 */
export interface Login {
  /** The cached token. Null if there is none yet, or none is needed. */
  readonly cachedToken: string | null
  /** Returns the token, and logs in if necessary. Null if the cluster has authentication disabled. */
  token(connection: LoginConnection): Promise<string | null>
  /** Drops the token if it is still the current one, so that concurrent rejections cause only one new login. */
  drop(token: string | null): void
  /** Notes that a call with this token timed out at the endpoint. */
  doubt(token: string | null, endpoint: string): void
  /** Replaces a token that is doubted at the endpoint. It stays if the login fails, because a login needs a quorum. */
  renew(connection: LoginConnection): Promise<void>
  /** True if the token is so new that a lagging member may not know it yet. */
  isNew(token: string | null, nowMs: number): boolean
  /** True if the token is the current one, and another endpoint has issued it. */
  isFromOther(token: string | null, endpoint: string): boolean
}

export interface LoginConnection {
  readonly endpoint: string
  authenticate(): Promise<string | null>
  readonly clock: Clock
  readonly signal?: AbortSignal | undefined
}

/** A rejected password is not retried for this long, because each attempt costs the member a slow hash. */
const rejectionCacheMs = 5_000
/** How long to wait for another connection's login. The wait is limited because that connection's member may hang. */
const otherLoginWaitMs = 1_000
/** The time allowed for a token to reach the other members through the Raft log. */
const propagationMs = 1_000
/** A token is renewed at most this often, so that logins do not add to the load of a slow cluster. */
const renewalMs = 10_000

export function createLogin(): Login {
  let current: { readonly token: string | null; readonly atMs: number; readonly endpoint: string } | null = null
  let running: Promise<string | null> | null = null
  let rejection: { readonly error: unknown; readonly atMs: number } | null = null
  const doubted = new Map<string, string>()

  async function authenticate({ endpoint, authenticate, clock }: LoginConnection): Promise<string | null> {
    const attempt = authenticate()
    running = attempt
    try {
      const token = await attempt
      current = { token, atMs: clock.nowMs(), endpoint }
      rejection = null
      return token
    } catch (error) {
      if (!isTransient(error)) rejection = { error, atMs: clock.nowMs() }
      throw error
    } finally {
      if (running === attempt) running = null
    }
  }

  return {
    get cachedToken() {
      return current?.token ?? null
    },
    async token(connection) {
      for (;;) {
        if (current) return current.token
        if (rejection && Math.abs(connection.clock.nowMs() - rejection.atMs) < rejectionCacheMs) throw rejection.error
        if (!running) return await authenticate(connection)
        // Wait for the running login, which sets `current` or `rejection`. After a transient failure it sets neither,
        // and the next waiting connection starts its own login.
        const done = linkedAbort(connection.signal)
        const settled = running.then(
          () => true,
          () => true,
        )
        const late = connection.clock.sleep(otherLoginWaitMs, done.signal).then(() => false)
        const isSettled = await Promise.race([settled, late])
        done.abort()
        if (!isSettled) return await authenticate(connection)
      }
    },
    drop(token) {
      if (current?.token === token) current = null
    },
    doubt(token, endpoint) {
      if (token !== null) doubted.set(endpoint, token)
    },
    async renew({ endpoint, authenticate, clock }) {
      if (current === null || doubted.get(endpoint) !== current.token) return
      if (Math.abs(clock.nowMs() - current.atMs) < renewalMs) return
      doubted.delete(endpoint)
      const renewed = await authenticate().catch(() => undefined)
      if (renewed !== undefined) current = { token: renewed, atMs: clock.nowMs(), endpoint }
    },
    isNew(token, nowMs) {
      return token !== null && current?.token === token && nowMs - current.atMs < propagationMs
    },
    isFromOther(token, endpoint) {
      return current?.token === token && current.endpoint !== endpoint
    },
  }
}

const logins = new WeakMap<ClusterSettings, Login>()

export function loginOf(settings: ClusterSettings): Login {
  const login = logins.get(settings) ?? createLogin()
  logins.set(settings, login)
  return login
}
