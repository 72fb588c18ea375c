import { keepPreviousData } from '@tanstack/react-query'
import { useApi } from '@/app/_client/useApi'
import { useUrlList, useUrlParam, writeParams } from '@/app/_client/useUrlState'
import { distributionIds, type RecoveryMember } from '@/lib/contract/plain'

const marks = ['intact', 'damaged', 'gone'] as const
export type Mark = (typeof marks)[number] | 'unmarked'

/** Reads the recovery plan. What the operator knows about the members is in the URL, so that it can be shared. */
export function useRecoveryPlan(cluster: string) {
  const [intact] = useUrlList('intact')
  const [damaged] = useUrlList('damaged')
  const [gone] = useUrlList('gone')
  const lists = { intact, damaged, gone }
  const [named, setDistribution] = useUrlParam('distribution')
  const distribution = distributionIds.find((id) => id === named)
  const [asked, setAsked] = useUrlParam('plan')
  const isAsked = asked === 'all'
  const input = { cluster, intact: intact.join(), damaged: damaged.join(), gone: gone.join(), distribution }
  const isFor = (member: RecoveryMember, word: string) => word === member.id || word === member.name
  return {
    query: useApi(
      'recovery',
      { ...input, ...(isAsked && { all: 'true' as const }) },
      { placeholderData: keepPreviousData },
    ),
    setDistribution,
    /** The operator wants the plan although the cluster has a quorum. */
    isAsked,
    ask: (wanted: boolean) => setAsked(wanted ? 'all' : null),
    clear: () => writeParams({ intact: null, damaged: null, gone: null }, 'replace'),
    markOf: (member: RecoveryMember): Mark =>
      marks.find((kind) => lists[kind].some((word) => isFor(member, word))) ?? 'unmarked',
    /** A mark has the member's ID, so that it does not apply to a replacement of the same name. */
    mark(member: RecoveryMember, mark: Mark) {
      const updated = (kind: keyof typeof lists) => {
        const others = lists[kind].filter((word) => !isFor(member, word))
        return [...others, ...(mark === kind ? [member.id ?? member.name] : [])].join() || null
      }
      writeParams({ intact: updated('intact'), damaged: updated('damaged'), gone: updated('gone') }, 'replace')
    },
  }
}
