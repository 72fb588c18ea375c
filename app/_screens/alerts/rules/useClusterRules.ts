import { useMemo } from 'react'
import { useAlertRules } from '@/app/_client/queries'
import { useHasKubernetes } from '@/app/_client/useContents'
import { needsKubernetes } from './templates'

/** Returns a cluster's rules. The built-in Kubernetes rules are left out if the cluster has no Kubernetes data. */
export function useClusterRules(cluster: string) {
  const query = useAlertRules(cluster)
  const hasKubernetes = useHasKubernetes(cluster)
  const rules = useMemo(
    () => query.data?.filter(({ group, measure }) => hasKubernetes || group === 'Custom' || !needsKubernetes(measure)),
    [query.data, hasKubernetes],
  )
  return { query, rules }
}
