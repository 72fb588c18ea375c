import { earlierScope } from '../../core/cluster/recordingScope'

interface Gap {
  readonly reason: string
  readonly epoch: number
  readonly fromRevision: string | bigint
}

/** After a change of scope, the earlier revisions are a gap of the new epoch, but the previous epoch has them. */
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
