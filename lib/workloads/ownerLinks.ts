import type { OwnedRow } from '../store'
import type { Entry } from './model'
import type { RevisionTime } from './rollouts'

/** Tracks who owns each object, in one row per period of ownership. A change of node updates the current row. */
export class OwnerLinks {
  readonly #open = new Map<number, OwnedRow>()
  readonly #write: (row: OwnedRow) => void

  constructor(write: (row: OwnedRow) => void) {
    this.#write = write
  }

  restore(rows: readonly OwnedRow[]): void {
    for (const row of rows) this.#open.set(row.keyId, row)
  }

  keyIds(): number[] {
    return [...this.#open.keys()]
  }

  /** Records the object's current owner and node. A Pod that no workload owns is recorded as its own owner. */
  link(entry: Entry, isListed: boolean, at: RevisionTime, hasNewOwner = false): void {
    const bare = entry.facts.pod !== null && isListed
    const node = entry.facts.pod?.node ?? null
    const known = this.#open.get(entry.keyId)
    // `parent` is unset once the owner is deleted. The previous link stays while the object still refers to it.
    const former = entry.facts.owner === null || hasNewOwner ? null : (known?.ownerId ?? null)
    const ownerId = entry.parent?.keyId ?? (bare ? entry.keyId : former)
    if (known !== undefined && known.ownerId === ownerId && known.node === node) return
    if (known !== undefined && known.ownerId !== ownerId) this.unlink(entry.keyId, at)
    if (ownerId === null) return
    const kept = this.#open.get(entry.keyId)
    const row: OwnedRow =
      kept === undefined
        ? {
            ownerId,
            keyId: entry.keyId,
            fromRevision: at.revision,
            fromMs: at.atMs,
            toRevision: null,
            toMs: null,
            node,
          }
        : { ...kept, node }
    this.#open.set(entry.keyId, row)
    this.#write(row)
  }

  unlink(keyId: number, at: RevisionTime): void {
    const known = this.#open.get(keyId)
    if (known === undefined) return
    this.#open.delete(keyId)
    this.#write({ ...known, toRevision: at.revision, toMs: at.atMs })
  }
}
