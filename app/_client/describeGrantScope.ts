import type { Grant } from '@/lib/contract'

/** Describes where a role applies, such as "prod, other; namespaces shop". */
export function describeGrantScope({ clusters, namespaces }: Pick<Grant, 'clusters' | 'namespaces'>): string {
  const clusterList = clusters === null ? 'all clusters' : clusters.join(', ')
  return namespaces === null ? clusterList : `${clusterList}; namespaces ${namespaces.join(', ')}`
}
