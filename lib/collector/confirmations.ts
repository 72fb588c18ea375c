import type { WatchReport } from '../apiserver/watchProgress'
import {
  type ClusterSnapshot,
  type Confirmation,
  isClusterProblem,
  isLostPermission,
  type OutdatedResource,
  type UnreadableResource,
} from '../contract'
import { timeOf } from '../core/time/instant'

type Part = 'keys' | 'members' | 'metrics'
type Stored = Pick<ClusterSnapshot, 'confirmed' | 'outdatedResources' | 'lastSeen' | 'unreadable'>

/**
 * Keeps the time of the last evidence for each part of a cluster (ADR 0074). Neither an open connection nor a running
 * collector is evidence, so after sleep the times stay in the evening until the cluster has been read again.
 */
export class Confirmations {
  readonly #atMs = new Map<Part, number>()
  /** The resources whose watch had not caught up at the last report. */
  readonly #behind = new Map<
    string,
    { readonly atMs: number } & Pick<OutdatedResource, 'reason' | 'cause' | 'isAccepted'>
  >()
  readonly #unreadableBefore: readonly UnreadableResource[]
  #listed: ReadonlySet<string> | null = null
  /** Until when the other resources are known. */
  #watchedMs: number | undefined

  constructor(
    private readonly nowMs: () => number,
    private readonly maxAgeMs: (part: Part) => number,
    { confirmed, outdatedResources = [], lastSeen, unreadable = [] }: Stored = {},
  ) {
    const stored = { keys: lastSeen?.at(-1), ...confirmed }
    for (const part of ['keys', 'members', 'metrics'] as const) {
      const at = stored[part]?.at
      if (at !== undefined) this.confirm(part, Date.parse(at))
    }
    for (const { resource, asOf, ...why } of outdatedResources)
      this.#behind.set(resource, { atMs: Date.parse(asOf), ...why })
    this.#watchedMs = this.#atMs.get('keys')
    this.#unreadableBefore = unreadable
  }

  /** The time never decreases, unless the clock was set back. */
  confirm(part: Part, atMs: number | null | undefined): void {
    if (atMs == null) return
    this.#atMs.set(part, Math.min(this.nowMs(), Math.max(atMs, this.#atMs.get(part) ?? atMs)))
  }

  /** For a part that is no longer configured. */
  forget(part: Part): void {
    this.#atMs.delete(part)
  }

  get hasLostPermissions(): boolean {
    return [...this.#behind.values()].some(isLostPermission)
  }

  /** Accepts the permissions that were lost up to this time. Their objects stay outdated. */
  acceptRole(throughMs: number | null): void {
    if (throughMs === null) return
    for (const [name, one] of this.#behind)
      if (isLostPermission(one) && Math.floor(one.atMs) <= throughMs)
        this.#behind.set(name, { ...one, isAccepted: true })
  }

  atMs(part: Part): number | undefined {
    return this.#atMs.get(part)
  }

  isOverdue(part: Part): boolean {
    const atMs = this.#atMs.get(part)
    return atMs !== undefined && this.nowMs() - atMs > this.maxAgeMs(part)
  }

  /** A resource is known until its watch had caught up, and no longer than the API server could read etcd. */
  noteWatches(report: WatchReport, stalledSinceMs: ReadonlyMap<string, number>, readMs: number | null): void {
    const { watches, atMs } = report
    const current = new Set(watches.filter(({ path, hasCaughtUp }) => hasCaughtUp && !stalledSinceMs.has(path)))
    const earlier = this.#listed === null ? this.#unreadableBefore : []
    this.#listed = new Set(watches.map(({ name }) => name))
    this.#noteUnreadable(earlier)
    // Such an entry comes from an earlier epoch, or from a failure that hid the missing permission.
    for (const [name, { cause }] of this.#behind)
      if (cause === 'forbidden' && !this.#listed.has(name)) this.#behind.delete(name)
    if (current.size === 0 || readMs === null) return
    for (const watch of watches) {
      const knownMs = Math.min(this.#watchedMs ?? atMs, stalledSinceMs.get(watch.path) ?? atMs)
      if (current.has(watch)) this.#behind.delete(watch.name)
      else {
        const known = this.#behind.get(watch.name) ?? { atMs: knownMs, reason: 'behind' }
        this.#behind.set(watch.name, { ...known, atMs: Math.min(known.atMs, watch.silentSinceMs ?? known.atMs) })
      }
    }
    this.#watchedMs = Math.min(atMs, readMs)
    this.confirm('keys', this.#watchedMs)
  }

  toStored(unreadable: readonly UnreadableResource[] = []): Pick<Stored, 'confirmed' | 'outdatedResources'> {
    this.#noteUnreadable(unreadable)
    for (const name of this.#behind.keys()) {
      const isGone = this.#listed?.has(name) === false && !unreadable.some(({ resource }) => resource === name)
      if (isGone) this.#behind.delete(name)
    }
    // Every watch is closed for a moment when it is renewed.
    const outdatedResources = [...this.#behind]
      .filter(([, { atMs, reason }]) => reason === 'unreadable' || this.nowMs() - atMs > this.maxAgeMs('keys'))
      .map(([resource, { atMs, ...why }]) => ({ resource, asOf: timeOf(atMs), ...why }))
    const confirmed: Partial<Record<Part, Confirmation>> = {}
    for (const [part, atMs] of this.#atMs) confirmed[part] = { at: timeOf(atMs), isOverdue: this.isOverdue(part) }
    return { confirmed, ...(outdatedResources.length > 0 && { outdatedResources }) }
  }

  /** A resource that was never permitted has nothing that could be outdated. */
  #noteUnreadable(unreadable: readonly UnreadableResource[]): void {
    for (const one of unreadable) {
      const known = this.#behind.get(one.resource)
      const wasRecorded = known !== undefined || this.#listed?.has(one.resource) || one.reason === 'removed'
      if (!wasRecorded && !isClusterProblem(one)) continue
      const sinceMs = Date.parse(one.since)
      const atMs = Math.min(sinceMs, known?.atMs ?? this.#watchedMs ?? sinceMs)
      const isAccepted = one.reason === 'forbidden' && known?.isAccepted
      this.#behind.set(one.resource, {
        atMs,
        reason: 'unreadable',
        cause: one.reason,
        ...(isAccepted && { isAccepted }),
      })
    }
  }
}
