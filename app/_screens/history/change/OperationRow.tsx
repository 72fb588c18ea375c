'use client'

import { useApi } from '@/app/_client/useApi'
import type { Change } from '@/lib/contract'
import { operationHref } from '@/lib/contract/plain'
import { formatChangeId } from '../changeId'

/** Links a change to its operation, if that has other changes too. */
export function OperationRow({ cluster, change }: { cluster: string; change: Change }) {
  const input = { cluster, id: formatChangeId(change, 0), limit: 1 }
  const query = useApi('changeOperation', change.grouping?.rewrite?.heartbeat ? null : input, { isAuxiliary: true })
  const found = query.isPlaceholderData ? undefined : query.data
  if (found === undefined || found.tool === null || (found.tool === 'command' && found.changes < 2)) return null
  return (
    <>
      <dt>Part of</dt>
      <dd>
        <a className="link" href={operationHref(cluster, found.id)}>
          {found.title}
        </a>
      </dd>
    </>
  )
}
