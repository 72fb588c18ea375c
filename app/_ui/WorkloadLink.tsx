'use client'

import { useQuery } from '@tanstack/react-query'
import { workloadHref } from '@/lib/contract/plain'
import { useSharedSearch } from '../_client/useUrlState'
import { searchWorkloadsQuery } from '../_client/workloadQueries'
import { LinkButton } from './Button'

/** Links to a key's workload page, if it has one. A standalone Pod does, but a Pod of a Deployment does not. */
export function WorkloadLink({ cluster, objectKey }: { cluster: string; objectKey: string | undefined }) {
  const shared = useSharedSearch()
  const found = useQuery({ ...searchWorkloadsQuery(cluster, { key: objectKey }), enabled: Boolean(objectKey) })
  const item = found.data?.items[0]
  if (item === undefined) return null
  return (
    <LinkButton icon="workloads" href={workloadHref(cluster, item, shared)}>
      Workload
    </LinkButton>
  )
}
