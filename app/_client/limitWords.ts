import type { Grant } from '@/lib/contract'

/** Describes where a role applies, such as "prod, other; namespaces shop". */
export function limitWords({ clusters, namespaces }: Pick<Grant, 'clusters' | 'namespaces'>): string {
  const ofClusters = clusters === null ? 'all clusters' : clusters.join(', ')
  return namespaces === null ? ofClusters : `${ofClusters}; namespaces ${namespaces.join(', ')}`
}
