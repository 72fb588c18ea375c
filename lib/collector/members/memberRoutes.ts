import { mayContact, normalUrl } from '../../etcd'
import type { ListedMember, MemberSource, MemberTransport, StatusAnswer } from './memberTransport'

/**
 * Which endpoints are asked, each over its own connection. The configured ones always: they are known to be meant
 * for this side of the network. What members advertise may not be reachable from here, so it is asked only for
 * members that no configured endpoint answers for.
 */

/** A question to one member; `outcome` null while it is open. Times in which we stood still are told by `ownTime.ts`. */
export interface Ask {
  readonly startedMs: number
  readonly awakeMs: number
  readonly standstills: number
  readonly settled: Promise<void>
  readonly done: AbortSignal
  outcome: { readonly status: StatusAnswer; readonly latencyMs: number } | { readonly error: unknown } | null
  /** A look has used the answer. */
  isRead: boolean
}

export interface Route {
  readonly endpoint: string
  readonly configured: boolean
  readonly source: MemberSource
  /** Member that answered last on this endpoint; null before the first answer. */
  memberId: string | null
  /** The last response came from another cluster. A wiped member can keep its member ID, so the ID does not show this. */
  isForeign: boolean
  /** Everybody who answered here, with the time of the last answer: several behind a load balancer or a proxy. */
  readonly answeredMs: Map<string, number>
  /** Why it failed last, in one sentence; null while it answers. */
  explanation: string | null
  /** The newest question; it stays open for longer than a look, so that a late answer still counts. */
  ask: Ask | null
  /** What the last answers took, newest last: what to expect of the next one. */
  readonly latenciesMs: number[]
  /** When Status was refused to this user, in time awake; null while it is answered. */
  refusedAtMs: number | null
  /** Questions in a row without an answer. */
  failures: number
  /** Not asked again before, in time awake. */
  restsUntilMs: number
}

/** Advertised URLs tried of one member. */
const advertisedUrlsLimit = 3
/** Members whose advertised URLs are tried: etcd's own limits are far below. */
const advertisedMembersLimit = 32
/** A member that answered on an address within this time may still be behind it. */
const behindForMs = 600_000

export class MemberRoutes {
  readonly #transport: MemberTransport
  readonly #configured: readonly Route[]
  readonly #advertised = new Map<string, Route>()

  constructor(endpoints: readonly string[], transport: MemberTransport) {
    this.#transport = transport
    this.#configured = [...new Set(endpoints.map(normalUrl))].map((endpoint) => this.#open(endpoint, true))
  }

  /** Everything that the next round asks; `answered` are the members for which a configured endpoint speaks alone. */
  asked(listed: readonly ListedMember[], answered: ReadonlySet<string>): readonly Route[] {
    const members = new Set(listed.map((m) => m.id))
    for (const { answeredMs } of members.size === 0 ? [] : this.#all()) {
      // A member that was replaced was not one of several behind its address.
      for (const id of answeredMs.keys()) if (!members.has(id)) answeredMs.delete(id)
    }
    const configured = new Set(this.#configured.map((r) => r.endpoint))
    const wanted = new Set<string>()
    for (const member of listed.filter((m) => !answered.has(m.id)).slice(0, advertisedMembersLimit)) {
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

  /** The connection that last answered for the member, a configured one first. */
  of(memberId: string): Route | null {
    return this.#all().find((r) => r.memberId === memberId && !r.isForeign) ?? null
  }

  /** Who is behind an endpoint; null when that is not one member alone. */
  behind(endpoint: string): string | null {
    const route = this.#all().find((r) => r.endpoint === normalUrl(endpoint))
    return route?.answeredMs.size === 1 && !route.isForeign ? route.memberId : null
  }

  close(): void {
    for (const route of this.#all()) route.source.close()
    this.#advertised.clear()
  }

  #all(): readonly Route[] {
    return [...this.#configured, ...this.#advertised.values()]
  }

  #open(endpoint: string, configured: boolean): Route {
    return {
      endpoint,
      configured,
      source: this.#transport.connect(endpoint),
      memberId: null,
      isForeign: false,
      answeredMs: new Map(),
      explanation: null,
      ask: null,
      latenciesMs: [],
      refusedAtMs: null,
      failures: 0,
      restsUntilMs: 0,
    }
  }
}

/** The members behind an address: one, unless something stands in between that chooses. */
export function membersBehind(route: Pick<Route, 'answeredMs'>, nowMs: number): readonly string[] {
  return [...route.answeredMs].flatMap(([id, atMs]) => (Math.abs(nowMs - atMs) < behindForMs ? [id] : []))
}
