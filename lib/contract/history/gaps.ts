import { minRevisionBump } from '../../core/cluster/epochReason'
import { earlierScope } from '../../core/cluster/recordingScope'

interface Gap {
  readonly reason: string
  readonly epoch: number
  readonly fromRevision: string | bigint
  readonly toRevision: string | bigint
}

/** Whether a gap means lost history. A gap from a scope change does not, because the previous epoch covers it. */
export const isMissing = ({ reason }: { readonly reason: string }): boolean => reason !== earlierScope

/** A gap's reason contains this if its resources had never been listed. No recording was interrupted then. */
export const firstListMarker = 'first list'

/** The reason of a minor gap ends with this (ADR 0007). */
export const minorGapMarker = 'only an object that was both created and deleted in this range can be missing'

/** In a minor gap, all changes are recorded for every object that existed at its start or at its end. */
export const isMinorGap = ({ reason }: { readonly reason: string }): boolean => reason.endsWith(minorGapMarker)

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
  return history.gaps.filter((gap) => gap.reason !== earlierScope && !isStart(gap))
}
