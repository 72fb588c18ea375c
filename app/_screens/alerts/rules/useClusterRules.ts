import { useMemo } from 'react'
import { useSteadyCluster } from '@/app/_client/queries'
import { useApiItems } from '@/app/_client/useApi'
import { useHasKubernetes } from '@/app/_client/useContents'
import { needsKubernetes } from './templates'

/** Returns a cluster's rules, without the built-in rules about parts that this cluster does not have. */
export function useClusterRules(cluster: string) {
  const query = useApiItems('alertRules', { cluster })
  const hasKubernetes = useHasKubernetes(cluster)
  const hasApiServer = useSteadyCluster(cluster)?.source === 'apiserver'
  const rules = useMemo(
    () =>
      query.data
        ?.filter(({ group }) => hasApiServer || group !== 'API server storage')
        .filter(({ group, measure }) => hasKubernetes || group === 'Custom' || !needsKubernetes(measure)),
    [query.data, hasKubernetes, hasApiServer],
  )
  return { query, rules }
}
