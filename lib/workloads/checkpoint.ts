import { deserialize, serialize } from 'node:v8'
import { deflateSync, inflateSync } from 'node:zlib'
import type { ObjectFacts } from '../kubernetes/kinds/facts'
import type { CheckpointPage, ObjectRow } from '../store'

/** Raise this when `factsOf` returns something else for the same object. Older checkpoints are then ignored. */
export const factsVersion = 5

/** A cluster with fewer objects has no checkpoint, because it is decoded in about a second. */
const objectsPerPage = 2_000
/** A checkpoint is outdated after this many changes per object. */
const outdatedShare = 0.02

type Version = Pick<ObjectRow, 'keyId' | 'revision'>
/** `facts` is null for an object that is irrelevant to workloads. */
type Known = Version & { readonly facts: ObjectFacts | null }

/**
 * The facts of each object's newest version, which are stored so that a restart need not decode every object (ADR 0006).
 * Invariant: facts are used only for the revision that they were read from, so a stale or missing page costs only time.
 */
export class Checkpoint {
  readonly #current = new Map<number, Known>()
  readonly #stored = new Map<number, Known>()
  readonly #tag: string
  #changes = 0

  /** `purges` is the store's count of purges, from before the first page or object was read. */
  constructor(
    epoch: number,
    rules: string,
    private readonly purges: number,
  ) {
    this.#tag = `${factsVersion} ${epoch} ${rules}`
  }

  addPage(bytes: Uint8Array): void {
    try {
      const [tag, objects]: [string, Known[]] = deserialize(inflateSync(bytes))
      if (tag === this.#tag) for (const known of objects) this.#stored.set(known.keyId, known)
    } catch {
      // The page is corrupt, or a newer Node.js wrote it. Its objects are decoded instead.
    }
  }

  readonly has = ({ keyId, revision }: Version): boolean => this.#stored.get(keyId)?.revision === revision

  /** Returns the facts of a version from the added pages, or else from `read`, and keeps them for the next pages. */
  factsOf(row: ObjectRow, read: () => ObjectFacts | null): ObjectFacts | null {
    const { keyId, revision, op } = row
    const stored = this.has(row) ? this.#stored.get(keyId) : undefined
    if (stored === undefined) this.#changes++
    const known = stored ?? { keyId, revision, facts: op === 'delete' ? null : read() }
    // The facts of an unreadable version are those of an earlier one.
    if (op === 'delete' || known.facts?.status.reason === 'Unreadable') this.#current.delete(keyId)
    else this.#current.set(keyId, known)
    return known.facts
  }

  releasePages(): void {
    this.#stored.clear()
  }

  get isOutdated(): boolean {
    return this.#current.size >= objectsPerPage && this.#changes >= this.#current.size * outdatedShare
  }

  *pages(): Generator<CheckpointPage> {
    const all = [...this.#current.values()]
    const pageCount = Math.ceil(all.length / objectsPerPage)
    this.#changes = 0
    for (let page = 0; page < pageCount; page++) {
      // Unlike JSON, this format keeps one copy of the parts that objects share.
      const bytes = serialize([this.#tag, all.slice(page * objectsPerPage, (page + 1) * objectsPerPage)])
      yield { purges: this.purges, page, pageCount, bytes: deflateSync(bytes, { level: 1 }) }
    }
  }
}
