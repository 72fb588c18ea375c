import type { Position } from '../../apiserver'
import { anyResourceOf } from '../../contract'
import type { ResourceCursor } from '../../store'
import { groupOf } from './resourceScope'

/**
 * How far each resource is recorded. A resource that has been listed has a frontier. Any other has the position since
 * which it is missing, so that its gap starts there even after a restart. Both are stored as resource cursors.
 */
export class ResourcePositions {
  readonly #frontiers = new Map<string, bigint>()
  readonly #missing = new Map<string, Position>()
  readonly #custom = new Set<string>()

  constructor(saved: ReadonlyMap<string, ResourceCursor> = new Map()) {
    for (const [name, { revision, missingSinceMs, isCustom }] of saved) {
      if (missingSinceMs === null) this.#frontiers.set(name, revision)
      else this.#missing.set(name, { revision, atMs: missingSinceMs })
      if (isCustom) this.#custom.add(name)
    }
  }

  names(): string[] {
    return [...this.#frontiers.keys(), ...this.#missing.keys()].filter((name) => name !== anyResourceOf(groupOf(name)))
  }

  /** Returns 0 if the resource has not been listed. */
  frontierOf(name: string): bigint {
    return this.#frontiers.get(name) ?? 0n
  }

  /** Notes that a resource is not listed yet, and returns the earliest position since which that is so. */
  noteMissing(name: string, since: Position): Position {
    const position = this.#missing.get(name) ?? this.#missing.get(anyResourceOf(groupOf(name))) ?? since
    this.#missing.set(name, position)
    return position
  }

  /** Call this function after the resources of the same discovery have been noted. */
  noteUnknownGroups(groups: ReadonlySet<string>, since: Position): void {
    for (const name of this.#missing.keys())
      if (name === anyResourceOf(groupOf(name)) && !groups.has(groupOf(name))) this.#missing.delete(name)
    for (const group of groups) this.noteMissing(anyResourceOf(group), since)
  }

  /** A frontier of 0 is ignored. */
  advance(frontiers: Iterable<readonly [string, bigint]>): void {
    for (const [name, revision] of frontiers) {
      if (revision === 0n) continue
      this.#frontiers.set(name, revision)
      this.#missing.delete(name)
    }
  }

  /** Remembers that a CRD defines the resource, because the CRD is gone by the time that this matters. */
  noteCustom(name: string): void {
    this.#custom.add(name)
  }

  isCustom(name: string): boolean {
    return this.#custom.has(name)
  }

  forget(name: string): void {
    this.#custom.delete(name)
    this.#frontiers.delete(name)
    this.#missing.delete(name)
  }

  toSaved(): Map<string, ResourceCursor> {
    const entry = (name: string, revision: bigint, missingSinceMs: number | null) =>
      [name, { revision, missingSinceMs, isCustom: this.isCustom(name) }] as const
    return new Map([
      ...[...this.#missing].map(([name, { revision, atMs }]) => entry(name, revision, Math.floor(atMs))),
      ...[...this.#frontiers].map(([name, revision]) => entry(name, revision, null)),
    ])
  }
}
