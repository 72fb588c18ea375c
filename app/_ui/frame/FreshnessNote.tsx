'use client'

import { usePathname } from 'next/navigation'
import { formatTimestamp } from '@/app/_client/format'
import { anyKey, isNoticeable } from '@/app/_client/freshness'
import { useSteadyCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { findScreen } from '@/app/_screens/screenPaths'
import { etcdInputs, type FreshnessInput } from '@/lib/contract/plain'
import { outdatedNotes } from '@/lib/format/outdated'
import { StatusMark } from '../StatusMark'

/** What a screen shows in addition to the recording as a whole, by its path or else the path's first segment. */
const screenInputs: Readonly<Record<string, readonly FreshnessInput[]>> = {
  overview: ['workloads'],
  workloads: ['health'],
  'workloads/releases': ['workloads', { resources: ['secrets'] }],
  'workloads/configuration': ['workloads', { resources: ['secrets', 'configmaps'] }],
  history: ['objects'],
  compare: ['objects'],
  keys: ['objects'],
  incidents: etcdInputs,
  metrics: ['metrics'],
  members: ['members'],
  'members/leases': [{ resources: ['leases'] }],
  'members/log': ['logs'],
}

/** Says which of the data on a screen is outdated, and why. */
export function FreshnessNote({ cluster: name }: { readonly cluster: string }) {
  const path = findScreen(usePathname())?.path ?? ''
  const { nowMs } = useRange()
  const cluster = useSteadyCluster(name)
  if (cluster === undefined || cluster.state === 'archived') return null
  const inputs = screenInputs[path] ?? screenInputs[path.split('/')[0] ?? ''] ?? []
  return outdatedNotes(cluster, [anyKey, ...inputs], (time) => formatTimestamp(Date.parse(time), nowMs))
    .filter(({ asOf }) => isNoticeable(Date.parse(asOf), nowMs))
    .map(({ title, detail }) => (
      <div key={title} className="contact-note" role="status">
        <StatusMark tone="warn" />
        <b>{title}</b>
        <span>{detail}</span>
      </div>
    ))
}
