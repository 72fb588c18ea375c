import { useMemo } from 'react'
import { useAlertRules } from '@/app/_client/queries'
import { useHasKubernetes } from '@/app/_client/useContents'
import { needsKubernetes } from './templates'

/** The rules of a cluster, without the built-in ones for Kubernetes if it has none. */
export function useClusterRules(cluster: string) {
  const query = useAlertRules(cluster)
  const hasKubernetes = useHasKubernetes(cluster)
  const rules = useMemo(
    () => query.data?.filter(({ group, measure }) => hasKubernetes || group === 'Custom' || !needsKubernetes(measure)),
    [query.data, hasKubernetes],
  )
  return { query, rules }
}
