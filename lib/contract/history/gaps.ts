import { earlierScope } from '../../core/cluster/recordingScope'

interface Gap {
  readonly reason: string
  readonly epoch: number
  readonly fromRevision: string | bigint
}

/** Whether a gap means lost history. A gap from a scope change does not, because the previous epoch covers it. */
export const isMissing = ({ reason }: { readonly reason: string }): boolean => reason !== earlierScope

/** Returns the gaps inside the recorded history. Revisions that were compacted before recording began do not count. */
export function gapsWithin<G extends Gap>(history: {
  readonly gaps: readonly G[]
  readonly epochs: readonly { readonly epoch: number }[]
}): readonly G[] {
  const first = history.epochs[0]?.epoch
  return history.gaps.filter(
    ({ epoch, fromRevision, reason }) => reason !== earlierScope && (epoch !== first || BigInt(fromRevision) > 1n),
  )
}
