import { keepPreviousData } from '@tanstack/react-query'
import { useApi } from '@/app/_client/useApi'
import { useUrlList, useUrlParam, writeParams } from '@/app/_client/useUrlState'
import { distributionIds } from '@/lib/contract/plain'

export type Mark = 'intact' | 'damaged' | 'gone'

/** Reads the recovery plan. What the operator knows about the members is in the URL, so that it can be shared. */
export function useRecoveryPlan(cluster: string) {
  const [gone] = useUrlList('gone')
  const [damaged] = useUrlList('damaged')
  const [named, setDistribution] = useUrlParam('distribution')
  const distribution = distributionIds.find((id) => id === named)
  const input = { cluster, gone: gone.join(), damaged: damaged.join(), distribution }
  return {
    query: useApi('recovery', input, { placeholderData: keepPreviousData }),
    setDistribution,
    clear: () => writeParams({ gone: null, damaged: null }, 'replace'),
    mark(member: string, mark: Mark) {
      const updated = (list: readonly string[], kind: Mark) =>
        [...list.filter((name) => name !== member), ...(mark === kind ? [member] : [])].join() || null
      writeParams({ gone: updated(gone, 'gone'), damaged: updated(damaged, 'damaged') }, 'replace')
    },
  }
}
