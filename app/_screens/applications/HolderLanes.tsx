'use client'

import { useMemo } from 'react'
import { Lanes } from '@/app/_charts/Lanes'
import { goTo } from '@/app/_client/navigation'
import type { Application } from '@/lib/contract'
import { incidentHref } from '@/lib/contract/plain'
import { holderLanes } from './prepareApplications'

/** Who led or held each of these over time. etcd's own leader changes are the marks above the lanes. */
export function HolderLanes({
  cluster,
  title,
  items,
}: {
  cluster: string
  title: string
  items: readonly Application[]
}) {
  const states = useMemo(() => holderLanes(items), [items])
  const order = useMemo(() => [...new Set(states.map(({ memberId }) => memberId))], [states])
  return (
    <Lanes
      label={`${title} over time`}
      markTitle={title}
      states={states}
      order={order}
      markWords={({ id }) => (id.startsWith('leader-') ? 'etcd' : '')}
      onOpenMark={({ id }) => id.startsWith('leader-') && goTo(incidentHref(cluster, id.replace('leader-', '')))}
    />
  )
}
