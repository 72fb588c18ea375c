import { useMemo } from 'react'
import { useSteadyCluster } from '@/app/_client/queries'
import { useApiItems } from '@/app/_client/useApi'
import { useHasKubernetes, useIsManaged } from '@/app/_client/useContents'
import { needsKubernetes } from './templates'

/** For each data source, the groups of built-in rules that are hidden because the source has no data for them. */
const unusedGroups = {
  etcd: ['API server storage'],
  apiserver: ['Members and quorum', 'Leadership', 'Certificates'],
  prometheus: ['Certificates'],
}

/** Returns a cluster's rules, without the built-in rules that need data which this cluster cannot provide. */
export function useClusterRules(cluster: string) {
  const query = useApiItems('alertRules', { cluster })
  const hasKubernetes = useHasKubernetes(cluster)
  const hasPrometheus = useSteadyCluster(cluster)?.prometheus !== undefined
  const unused = unusedGroups[useIsManaged(cluster) ? (hasPrometheus ? 'prometheus' : 'apiserver') : 'etcd']
  const rules = useMemo(
    () =>
      query.data
        ?.filter(({ group }) => !unused.includes(group))
        .filter(({ group, measure }) => hasKubernetes || group === 'Custom' || !needsKubernetes(measure)),
    [query.data, hasKubernetes, unused],
  )
  return { query, rules }
}
