import { clusterSnapshot, type Restriction, type StoredMembership } from '../../contract'
import { type ClusterMember, normalUrl } from '../../etcd'

/** A member that responded at an endpoint. */
interface MemberResponse {
  readonly endpoint: string
  readonly clusterId: string
  readonly memberId: string
}

/**
 * Tracks which etcd cluster is recorded, and where its members can be reached. The etcd source sets the cluster ID, and
 * the member poller supplies the members. The stored status document keeps both across restarts. See ADR 0011.
 */
export class Membership {
  readonly configured: readonly string[]
  #clusterId: string | null = null
  #members: readonly ClusterMember[] = []
  /** The member that last responded at each endpoint. Null marks a configured endpoint whose member has left it. */
  #reached = new Map<string, string | null>()

  /** Restores the stored membership, unless the configured endpoints changed. New ones may be another cluster's. */
  constructor(configured: readonly string[], snapshotDocument?: unknown) {
    this.configured = configured
    const stored = clusterSnapshot.pick({ membership: true }).safeParse(snapshotDocument).data?.membership
    if (stored?.configured.toSorted().join() !== configured.toSorted().join()) return
    this.#clusterId = stored.clusterId
    this.#members = stored.members
    this.#reached = new Map(Object.entries(stored.reached))
  }

  /** Null before the first contact. */
  get clusterId(): string | null {
    return this.#clusterId
  }

  /** Empty while unknown, and behind a gRPC proxy. */
  get members(): readonly ClusterMember[] {
    return this.#members
  }

  /** In order of preference: configured endpoints, verified URLs of the other members, then outdated endpoints. */
  get endpoints(): readonly string[] {
    const { outdated } = this
    return [...this.configured.filter((url) => !outdated.includes(url)), ...this.#discovered(), ...outdated]
  }

  /** Configured endpoints whose member was removed or has moved, and which no current member advertises. */
  get outdated(): readonly string[] {
    const advertised = this.#members.flatMap(({ clientUrls }) => clientUrls.map(normalUrl))
    return this.configured.filter(
      (url) => this.#reached.get(normalUrl(url)) === null && !advertised.includes(normalUrl(url)),
    )
  }

  memberAt(endpoint: string): ClusterMember | undefined {
    return this.#members.find(({ id }) => id === this.#reached.get(normalUrl(endpoint)))
  }

  follow(clusterId: string): void {
    if (clusterId === this.#clusterId) return
    this.#clusterId = clusterId
    this.#members = []
    this.#reached.clear()
  }

  /** Takes the result of one poll: the member list of cluster `clusterId`, and all responses. */
  observe(clusterId: string | null, members: readonly ClusterMember[], responses: readonly MemberResponse[]): void {
    if (clusterId !== this.#clusterId || members.length === 0) return
    const configured = this.configured.map(normalUrl)
    for (const [url, id] of this.#reached) {
      if (advertisedBy(id, members) === advertisedBy(id, this.#members)) continue
      if (configured.includes(url)) this.#reached.set(url, null)
      else this.#reached.delete(url)
    }
    this.#members = members
    for (const response of responses) {
      const isMember = response.clusterId === clusterId && members.some(({ id }) => id === response.memberId)
      if (isMember) this.#reached.set(response.endpoint, response.memberId)
    }
  }

  notices(): Restriction[] {
    const { outdated } = this
    if (outdated.length === 0) return []
    const current = this.endpoints.filter((url) => !outdated.includes(url))
    const advice = current.length === 0 ? '' : `. Update them to ${current.join(',')}`
    const what = `The configured endpoints are out of date: no member is left at ${outdated.join(', ')}${advice}`
    return [{ what, remedy: null }]
  }

  toStored(): StoredMembership {
    return {
      configured: this.configured,
      clusterId: this.#clusterId,
      members: this.#members,
      reached: Object.fromEntries(this.#reached),
    }
  }

  /**
   * Returns one URL for each voter that has no configured endpoint. If a voter has a configured endpoint, its
   * advertised URL is not used, because the endpoint may be a tunnel.
   */
  #discovered(): string[] {
    const covered = new Set(this.configured.map((url) => this.memberAt(url)?.id))
    return this.#members
      .filter(({ id, isLearner }) => !isLearner && !covered.has(id))
      .flatMap(({ id }) => [...this.#reached].find(([, member]) => member === id)?.[0] ?? [])
  }
}

function advertisedBy(memberId: string | null, members: readonly ClusterMember[]): string | undefined {
  return members.find(({ id }) => id === memberId)?.clientUrls.join()
}
