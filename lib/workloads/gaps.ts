import type { DerivationGap } from '../store'

/** A gap is a range of revisions that were not recorded. Without a resource list, it affects all resources. */

export function gapAffects(gap: DerivationGap, resource: string): boolean {
  return gap.resources?.includes(resource) ?? true
}

/** Tracks the gaps that affect only some resources. */
export class PartialGaps {
  readonly #gaps: readonly { readonly gap: DerivationGap; readonly resources: readonly string[] }[]

  constructor(gaps: readonly DerivationGap[]) {
    this.#gaps = gaps.flatMap((gap) => (gap.resources === null ? [] : [{ gap, resources: gap.resources }]))
  }

  /** Returns the resources that are not recorded at a revision. */
  lostAt(revision: bigint): string[] {
    return this.#gaps.flatMap(({ gap, resources }) =>
      gap.fromRevision <= revision && revision < gap.toRevision ? resources : [],
    )
  }

  /** Returns the next revision after which a gap begins or ends, or `end` if there is none before it. */
  nextEdge(after: bigint, end: bigint): bigint {
    return this.#gaps
      .flatMap(({ gap }) => [gap.fromRevision - 1n, gap.toRevision])
      .reduce((next, edge) => (edge > after && edge < next ? edge : next), end)
  }

  /**
   * Returns the gaps that end at the revision (`ended`), and those that cover the next revision (`begun`).
   * A resource is left out of `ended` if a gap in `begun` still affects it.
   */
  edgesAt(revision: bigint) {
    const open = this.#gaps.filter(({ gap }) => gap.fromRevision - 1n <= revision && revision < gap.toRevision)
    const hidden = new Set(open.flatMap(({ resources }) => resources))
    const ended = this.#gaps.filter(({ gap }) => gap.toRevision === revision)
    return {
      ended: ended.map(({ gap, resources }) => ({ gap, resources: resources.filter((one) => !hidden.has(one)) })),
      begun: open,
    }
  }
}
