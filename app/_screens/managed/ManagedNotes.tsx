'use client'

import { useQuery } from '@tanstack/react-query'
import { request } from '@/app/_client/api'
import type { SteadyCluster } from '@/app/_client/queries'
import { useDenialReason } from '@/app/_client/session'
import { CopyButton } from '@/app/_ui/CopyButton'
import { Status } from '@/app/_ui/StatusMark'
import { screenHref } from '@/lib/contract/plain'

/** Says why the API server's metrics are missing, with the command that grants access to them. */
export function MissingMetricsNote({ cluster }: { cluster: SteadyCluster }) {
  return cluster.restrictions.map(({ what, remedy }) => (
    <div key={what} className="recording-note flex flex-wrap items-center gap-2">
      <Status tone="info">{what}.</Status>
      {remedy !== null && <CopyButton label="Copy the kubectl command" text={() => remedy} />}
    </div>
  ))
}

/** Says what an audit log would add, until the first audit event arrives. */
export function AuditLogNote({ cluster }: { cluster: string }) {
  const { data } = useQuery({
    queryKey: ['audit-span', cluster],
    queryFn: ({ signal }) => request('clients', { cluster, from: '-1m', to: 'now' }, signal),
    enabled: useDenialReason('clients') === null,
  })
  if (data?.span !== null) return null
  return (
    <p className="recording-note mid">
      Authors are programs, such as kubectl.{' '}
      <a className="link underline" href={screenHref(cluster, 'history/requests')}>
        An audit log
      </a>{' '}
      would add the user behind each change, denied requests and reads of Secrets.
    </p>
  )
}
