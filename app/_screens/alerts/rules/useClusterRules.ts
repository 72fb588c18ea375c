import { useMemo } from 'react'
import { useSteadyCluster } from '@/app/_client/queries'
import { useApiItems } from '@/app/_client/useApi'
import { useHasKubernetes } from '@/app/_client/useContents'
import { hasMemberData } from '@/lib/contract/plain'
import { needsKubernetes } from './templates'

/** For each data source, the groups of built-in rules that are hidden because the source has no data for them. */
const unusedGroups = {
  etcd: ['API server storage'],
  apiserver: ['Members and quorum', 'Leadership', 'Certificates'],
  metrics: ['Certificates'],
}

/** Returns a cluster's rules, without the built-in rules that need data which this cluster cannot provide. */
export function useClusterRules(cluster: string) {
  const query = useApiItems('alertRules', { cluster })
  const hasKubernetes = useHasKubernetes(cluster)
  const shown = useSteadyCluster(cluster)
  const unused = unusedGroups[shown?.source === 'apiserver' ? (hasMemberData(shown) ? 'metrics' : 'apiserver') : 'etcd']
  const rules = useMemo(
    () =>
      query.data
        ?.filter(({ group }) => !unused.includes(group))
        .filter(({ group, measure }) => hasKubernetes || group === 'Custom' || !needsKubernetes(measure)),
    [query.data, hasKubernetes, unused],
  )
  return { query, rules }
}
