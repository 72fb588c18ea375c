'use client'

import { useQuery } from '@tanstack/react-query'
import { valueQuery } from '@/app/_client/queries'
import { ValueView } from '@/app/_screens/value/ValueView'
import { Bytes } from '@/app/_ui/Figures'
import { EmptyState, queryState } from '@/app/_ui/States'
import type { Change, KeyName } from '@/lib/contract'
import { leaseHex } from '@/lib/format/leaseHex'

interface VersionValueProps {
  readonly cluster: string
  readonly named: KeyName
  readonly version: Change | null
}

export function VersionValue({ cluster, named, version }: VersionValueProps) {
  const isDeleted = version === null || version.op === 'delete'
  const at = version?.revision ?? 'now'
  const epoch = version?.epoch
  const query = useQuery({ ...valueQuery(cluster, named, { at, epoch }), enabled: !isDeleted })
  if (isDeleted)
    return <EmptyState title="The key was deleted here">The previous version has the last value.</EmptyState>
  const state = queryState(query, { failed: 'The value could not be loaded' })
  if (state !== null || query.data === undefined) return state
  const { valueBytes, leaseId } = query.data
  return (
    <div className="version-value">
      <small className="mid">
        <Bytes value={valueBytes} />
        {leaseId !== null && `, lease ${leaseHex(leaseId)}`}
      </small>
      <ValueView cluster={cluster} name={named} at={at} epoch={epoch} param="form" value={query.data} />
    </div>
  )
}
