'use client'

import { useApi } from '@/app/_client/useApi'
import type { Change } from '@/lib/contract'
import { operationHref } from '@/lib/contract/plain'
import { formatChangeId } from '../changeId'

/** Returns a link to the operation of a change, if that has a name or other changes. */
export function useOperationLink(cluster: string, change: Change | null) {
  const input = change && { cluster, id: formatChangeId(change, 0), limit: 1 }
  const query = useApi('changeOperation', input, { isAuxiliary: true })
  const found = change === null || query.isPlaceholderData ? undefined : query.data
  if (found === undefined || found.tool === null || (found.tool === 'command' && found.changes < 2)) return null
  return (
    <a className="link" href={operationHref(cluster, found.id)}>
      {found.title}
    </a>
  )
}

export function OperationRow({ cluster, change }: { cluster: string; change: Change }) {
  const link = useOperationLink(cluster, change.grouping?.rewrite?.heartbeat ? null : change)
  return (
    link && (
      <>
        <dt>Part of</dt>
        <dd>{link}</dd>
      </>
    )
  )
}
