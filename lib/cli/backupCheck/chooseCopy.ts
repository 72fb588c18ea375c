import { compareValues } from '../../core/text/compareValues'

/** Chooses among the copies of a cluster's members (ADR 0063). */

export interface Copy {
  readonly file: string
  /** `unread` means that the file says nothing about the member's data, as after a failed transfer. */
  readonly state: 'intact' | 'damaged' | 'unread'
  readonly revision: bigint
  /** Whether the recorded history has the same content. */
  readonly isConfirmed: boolean
  /** Set if the history could confirm only the values of these keys. */
  readonly provenKeys: ReadonlySet<string> | undefined
  /** The revision and a digest of the value of each key. */
  readonly keys: ReadonlyMap<string, readonly [revision: bigint, digest: string]>
}

/** Lists the keys of `copy` that contradict `other`, which must have that write or a later one if it has reached its revision. */
function* contradictions(copy: Copy, other: Copy): Generator<string> {
  for (const [key, [revision, digest]] of copy.keys) {
    if (revision > other.revision) continue
    const [otherRevision, otherDigest] = other.keys.get(key) ?? []
    const changedLater = otherRevision === undefined ? other.revision > copy.revision : otherRevision > copy.revision
    if (!changedLater && (otherRevision !== revision || otherDigest !== digest)) yield key
  }
}

const contradicts = (copy: Copy, other: Copy) => !contradictions(copy, other).next().done

/** Lists the pairs of copies that disagree, with the keys in which they do. */
export function differencesOf(copies: readonly Copy[]) {
  const read = copies.filter(({ keys }) => keys.size > 0)
  return read.flatMap((one, at) =>
    read.slice(at + 1).flatMap((other) => {
      const keys = [...new Set([...contradictions(one, other), ...contradictions(other, one)])].sort()
      return keys.length === 0 ? [] : { files: [one.file, other.file], keys }
    }),
  )
}

const isProvenAgainst = (copy: Copy, rival: Copy) =>
  [...contradictions(copy, rival), ...contradictions(rival, copy)].every((key) => copy.provenKeys?.has(key) ?? true)

export interface Choice {
  readonly best: Copy | null
  /** The copies that were outvoted. */
  readonly diverged: readonly Copy[]
  /** Why there is no best copy. */
  readonly problem: string | null
}

export function chooseCopy(copies: readonly Copy[], preferred?: string): Choice {
  const intact = copies.filter(({ state }) => state === 'intact')
  const rivals = new Map(
    intact.map((one) => [
      one,
      intact.filter((other) => other !== one && (contradicts(one, other) || contradicts(other, one))),
    ]),
  )
  const rivalsOf = (one: Copy) => rivals.get(one) ?? []
  function outvoted(isBacked: (copy: Copy) => boolean): Copy[] {
    // The history counts for more than any number of copies.
    const supportOf = (copy: Copy) => (isBacked(copy) ? intact.length : 0) - rivalsOf(copy).length
    return intact.filter((copy) => rivalsOf(copy).some((other) => supportOf(other) > supportOf(copy)))
  }
  // The copies can differ in a value that the history could not check. Such a history can prevent a choice, but not make one.
  const byProof = outvoted((copy) => copy.isConfirmed && rivalsOf(copy).every((rival) => isProvenAgainst(copy, rival)))
  const diverged = outvoted(({ isConfirmed }) => isConfirmed).filter((copy) => byProof.includes(copy))
  const left = intact
    .filter((one) => !diverged.includes(one))
    .sort(
      (a, b) =>
        compareValues(a.revision, b.revision, true) || Number(b.file === preferred) - Number(a.file === preferred),
    )
  const [best] = left
  const none = (problem: string) => ({ best: null, diverged, problem })
  const unread = copies.find(({ state }) => state === 'unread')
  if (unread) return none(`${unread.file} could not be read, and it may be the newest. Copy it again, or leave it out.`)
  if (best === undefined) return none('No copy can be restored.')
  const rival = rivalsOf(best).find((one) => left.includes(one))
  if (rival === undefined) return { best, diverged, problem: null }
  return none(
    `${best.file} and ${rival.file} have different data at the same revision, and nothing shows which is right. Leave out the one that you do not trust.`,
  )
}
