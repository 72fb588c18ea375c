import { minRevisionBump } from '../../core/cluster/minRevisionBump'
import type { GapKind } from './kindIds'

interface Gap {
  readonly kind: GapKind
  readonly epoch: number
  readonly fromRevision: string | bigint
  readonly toRevision: string | bigint
}

/** Whether a gap means lost history. The first gap of an epoch that continues another does not. */
export const isMissing = (gap: Pick<Gap, 'kind'>): boolean => gap.kind !== 'earlier-scope'

export const isMinorGap = (gap: Pick<Gap, 'kind'>): boolean => gap.kind === 'minor'

/**
 * Returns the gaps inside the recorded history. Revisions that were compacted before recording began do not count, and
 * neither do those that a restore skipped with its bump.
 */
export function gapsWithin<G extends Gap>(history: {
  readonly gaps: readonly G[]
  readonly epochs: readonly { readonly epoch: number }[]
}): readonly G[] {
  const first = history.epochs[0]?.epoch
  const isStart = ({ epoch, fromRevision, toRevision }: G) =>
    BigInt(fromRevision) <= 1n && (epoch === first || BigInt(toRevision) > minRevisionBump)
  return history.gaps.filter((gap) => isMissing(gap) && !isStart(gap))
}
