'use client'

import { formatTimestamp } from '@/app/_client/format'
import { useAsOf } from '@/app/_client/freshness'
import { useSteadyCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { StatusMark } from '../StatusMark'

/** Says on every screen of a cluster that its recorded state is no longer confirmed, and why. */
export function FreshnessNote({ cluster: name }: { readonly cluster: string }) {
  const { nowMs } = useRange()
  const cluster = useSteadyCluster(name)
  const asOfMs = useAsOf(name)
  if (asOfMs === null || cluster === undefined || cluster.state === 'archived') return null
  const time = formatTimestamp(asOfMs, nowMs)
  const isBehind = cluster.state === 'live' || cluster.state === 'backfilling'
  const [title, detail] = cluster.writesStopped
    ? [
        `No Kubernetes writes since ${time}.`,
        'Not even a Lease is renewed, so the API servers may be down or unable to write. ',
      ]
    : [isBehind ? 'Recording is behind.' : 'The cluster is not being recorded.', '']
  return (
    <div className="contact-note" role="status">
      <StatusMark tone="warn" />
      <b>{title}</b>
      <span>
        {detail}Recorded state is shown as of {time}.
      </span>
    </div>
  )
}
