import { isWorthDefragmenting, limits } from '../../core/cluster/limits'
import { formatBytes, formatShare } from '../../format/units'
import { type Check, defragmentSteps, distributionOf, etcdDocs, lackOfMetrics, passedIfSeen, warning } from '../check'

const { doctor: minFreeShare } = limits.freeShare

export const defragmentation: Check = {
  id: 'defragmentation',
  topic: 'Storage',
  title: 'Free space in the database',
  why: 'Compaction does not shrink the file. Its free pages count towards the quota, and make each backup larger.',
  source: `${etcdDocs}/op-guide/maintenance/#defragmentation`,
  run(facts) {
    const wasteful = facts.members.flatMap((member) => {
      const { dbSizeBytes: size = 0, dbSizeInUseBytes = size, quotaBytes = -1 } = member
      const isLarge = isWorthDefragmenting(size, quotaBytes)
      const free = size - dbSizeInUseBytes
      return isLarge && free >= minFreeShare * size ? { member, size, free } : []
    })
    const automatic = distributionOf(facts).automatic?.defragmentation
    if (wasteful.length > 0)
      return warning(
        wasteful.map(
          ({ member, size, free }) =>
            `A defragmentation would free ${formatBytes(free)} on ${member.name}, which is ${formatShare(free / size)} of the file.`,
        ),
        ...(automatic === undefined ? [] : [automatic]),
        ...defragmentSteps(
          facts,
          wasteful.map(({ member }) => member),
        ),
      )
    return passedIfSeen(
      facts,
      ({ dbSizeInUseBytes }) => dbSizeInUseBytes !== undefined,
      lackOfMetrics(facts),
      'A defragmentation would free little space.',
    )
  },
}
