import { mayContact, normalUrl } from '../../../etcd'
import type { ListedMember, MemberSource, MemberStatus, MemberTransport } from '../memberTransport'

/**
 * Decides which endpoints are polled, each over its own connection. Configured endpoints are always polled. Advertised
 * URLs may be unreachable from this network, so they are polled only for members without a configured endpoint.
 */

/** A Status request to one member. `outcome` is null while it is pending. `stallCount` is from `StallDetector`. */
export interface StatusRequest {
  readonly startedMs: number
  readonly awakeMs: number
  readonly stallCount: number
  readonly settled: Promise<void>
  readonly done: AbortSignal
  outcome: { readonly status: MemberStatus; readonly latencyMs: number } | { readonly error: unknown } | null
  /** True once a poll has used the response. */
  isRead: boolean
}

export interface MemberRoute {
  readonly endpoint: string
  readonly configured: boolean
  readonly source: MemberSource
  /** The member that last responded at this endpoint. Null before the first response. */
  memberId: string | null
  /** True if another cluster sent the last response. `memberId` cannot show this, as a wiped member can keep its ID. */
  isForeign: boolean
  /** The last response time per member ID. A load balancer or proxy has several entries. */
  readonly respondedMs: Map<string, number>
  /** The last error message. Null while the endpoint responds. */
  lastError: string | null
  /** The class of `lastError`. */
  connectError?: string | undefined
  /** The latest request. It can outlive its poll, so that a late response still counts. */
  request: StatusRequest | null
  /** Recent latencies, newest last. They predict the next one. */
  readonly latenciesMs: number[]
  /** When Status was denied to this user, as `Timing.awakeMs`. Null while it is permitted. */
  deniedAtMs: number | null
  /** The number of consecutive failed requests. */
  failures: number
  /** The endpoint is not polled until `Timing.awakeMs` reaches this value. */
  skipUntilMs: number
}

const advertisedUrlsLimit = 3
/** The maximum number of members whose advertised URLs are tried. Real clusters are much smaller. */
const advertisedMembersLimit = 32
/** An address may be a load balancer. A member counts as one of its backends for this long after responding there. */
const backendTtlMs = 600_000

export class MemberRoutes {
  readonly #transport: MemberTransport
  readonly #configured: readonly MemberRoute[]
  readonly #advertised = new Map<string, MemberRoute>()
  /** What each member advertised in the last member list. */
  #clientUrls: ReadonlyMap<string, string> = new Map()

  constructor(endpoints: readonly string[], transport: MemberTransport) {
    this.#transport = transport
    this.#configured = [...new Set(endpoints.map(normalUrl))].map((endpoint) => this.#open(endpoint, true))
  }

  /** Returns the routes for the next poll. `covered` lists the members that have a dedicated configured endpoint. */
  toPoll(listed: readonly ListedMember[], covered: ReadonlySet<string>): readonly MemberRoute[] {
    if (listed.length > 0) this.#forgetDeparted(listed)
    const configured = new Set(this.#configured.map((r) => r.endpoint))
    const wanted = new Set<string>()
    for (const member of listed.filter((m) => !covered.has(m.id)).slice(0, advertisedMembersLimit)) {
      const allowed = member.clientUrls.filter((url) => mayContact(url, [...configured]))
      for (const url of allowed.slice(0, advertisedUrlsLimit).map(normalUrl)) {
        if (!configured.has(url)) wanted.add(url)
      }
    }
    for (const [url, route] of this.#advertised) {
      if (wanted.has(url)) continue
      route.source.close()
      this.#advertised.delete(url)
    }
    for (const url of wanted) {
      if (!this.#advertised.has(url)) this.#advertised.set(url, this.#open(url, false))
    }
    return this.#all()
  }

  /**
   * Returns the route at which the member responds. A route remembers its member after it has failed, so that its silence
   * counts against that member. Such a route is returned only if no other has responded since.
   */
  of(memberId: string): MemberRoute | null {
    const respondedMs = (route: MemberRoute) => route.respondedMs.get(memberId) ?? 0
    const routes = this.#all()
      .filter((r) => r.memberId === memberId && !r.isForeign)
      .sort((a, b) => respondedMs(b) - respondedMs(a))
    // A load balancer can pass the next request to another member.
    const own = routes.find((r) => r.respondedMs.size === 1)
    return (own?.lastError === null ? own : routes[0]) ?? null
  }

  /** Returns the ID of the member at an endpoint, or null unless there is exactly one. */
  soleMemberAt(endpoint: string): string | null {
    const routeAt = (url: string) => this.#all().find((r) => r.endpoint === url)
    // This runs for every renewal, and most endpoints need no parsing.
    const route = routeAt(endpoint) ?? routeAt(normalUrl(endpoint))
    return route?.respondedMs.size === 1 && !route.isForeign ? route.memberId : null
  }

  /** The next poll calls Status again on the routes that have denied it. */
  retryDenied(): void {
    for (const route of this.#all()) if (route.deniedAtMs !== null) route.deniedAtMs = Number.NEGATIVE_INFINITY
  }

  close(): void {
    for (const route of this.#all()) route.source.close()
    this.#advertised.clear()
  }

  /** Forgets where replaced and moved members responded, so that a reused address does not look like a load balancer. */
  #forgetDeparted(listed: readonly ListedMember[]): void {
    const before = this.#clientUrls
    this.#clientUrls = new Map(listed.map(({ id, clientUrls }) => [id, clientUrls.join()]))
    for (const route of this.#all()) {
      for (const id of route.respondedMs.keys()) {
        const urls = this.#clientUrls.get(id)
        const hasMoved =
          before.has(id) && before.get(id) !== urls && (route.memberId !== id || route.lastError !== null)
        if (urls === undefined || hasMoved) route.respondedMs.delete(id)
      }
    }
  }

  #all(): readonly MemberRoute[] {
    return [...this.#configured, ...this.#advertised.values()]
  }

  #open(endpoint: string, configured: boolean): MemberRoute {
    return {
      endpoint,
      configured,
      source: this.#transport.connect(endpoint),
      memberId: null,
      isForeign: false,
      respondedMs: new Map(),
      lastError: null,
      request: null,
      latenciesMs: [],
      deniedAtMs: null,
      failures: 0,
      skipUntilMs: 0,
    }
  }
}

/** Returns the members that recently responded at an address. A load balancer or proxy has more than one. */
export function membersBehind(route: Pick<MemberRoute, 'respondedMs'>, nowMs: number): readonly string[] {
  return [...route.respondedMs].flatMap(([id, atMs]) => (Math.abs(nowMs - atMs) < backendTtlMs ? [id] : []))
}
