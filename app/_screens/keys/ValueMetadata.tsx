'use client'

import { useQuery } from '@tanstack/react-query'
import { formatKeyVersion } from '@/app/_client/format'
import { Bytes, Revision, Time } from '@/app/_ui/Figures'
import type { KeyName, ResponseOf } from '@/lib/contract'
import { hasVersion } from '@/lib/format/changeLabels'
import { leaseHex } from '@/lib/format/leaseHex'
import { changeBefore } from './keysQueries'

const opLabels = { create: 'created', update: 'updated', delete: 'deleted' } as const

export function ValueMetadata({
  cluster,
  name,
  value,
}: {
  cluster: string
  name: KeyName
  value: ResponseOf<'value'>
}) {
  const written = useQuery({
    // The change that created this version is immutable, so the result never goes stale.
    queryKey: ['moment', cluster, 'change of', name, value.modRevision],
    queryFn: ({ signal }) => changeBefore(cluster, { toRevision: value.modRevision }, { name }, signal),
    staleTime: Number.POSITIVE_INFINITY,
  })
  const change = written.data?.revision === value.modRevision ? written.data : null
  return (
    <dl className="kv">
      <dt>Revision</dt>
      <dd>
        <Revision value={value.modRevision} />
        {value.version === '1' ? ', first version' : hasVersion(value) && `, ${formatKeyVersion(value.version)}`}
      </dd>
      <dt>Written</dt>
      <dd>
        {change?.atSource === 'bound' && 'about '}
        <Time value={value.at} />
        {change !== null && (
          <span className="mid" title={timeSourceLabels[change.atSource]}>
            , {opLabels[change.op]} by {change.manager ?? <span className="dim">an unknown author</span>}
          </span>
        )}
      </dd>
      {change !== null && change.summary !== '' && (
        <>
          <dt>Change</dt>
          <dd>{change.summary}</dd>
        </>
      )}
      {value.createRevision !== value.modRevision && (
        <>
          <dt>Created</dt>
          <dd>
            <Revision value={value.createRevision === '0' ? null : value.createRevision} />
          </dd>
        </>
      )}
      <dt>Size</dt>
      <dd>
        <Bytes value={value.valueBytes} />
      </dd>
      {value.leaseId !== null && (
        <>
          <dt>Lease</dt>
          <dd>
            <code title={`${value.leaseId} in decimal`}>{leaseHex(value.leaseId)}</code>
            <span className="mid">, deleted when it expires</span>
          </dd>
        </>
      )}
    </dl>
  )
}

const timeSourceLabels = {
  observed: 'Observed live',
  bound: 'Estimated: the latest known time up to this revision',
} as const
