import type { Cluster, Member } from '../../contract'
import { isWorthDefragmenting, limits } from '../../core/cluster/limits'
import { asShown } from '../../core/cluster/memberName'
import { defragmentCaution } from '../../format/defragmentWarning'

/** Returns the healthy member with the largest file that is mostly free. A defragmentation would pause it. */
export function mostlyFreeOf(members: readonly Member[]): Cluster['quota']['mostlyFree'] {
  // The files of members that disagree are evidence.
  if (members.some(({ agrees, isDisputed }) => agrees === false || isDisputed)) return undefined
  const [largest] = asShown(members)
    .flatMap(({ name, version, healthy, dbSizeBytes: size, dbSizeInUseBytes: inUse, quotaBytes }) =>
      healthy && size !== null && inUse !== null && isWorthDefragmenting(size, quotaBytes)
        ? { name, version, size, share: 1 - inUse / size }
        : [],
    )
    .filter(({ share }) => share > limits.freeShare.warning)
    .sort((a, b) => b.size - a.size)
  return largest && { member: largest.name, share: largest.share, caution: defragmentCaution(members, [largest]) }
}
