'use client'

import { useQuery } from '@tanstack/react-query'
import { useCluster } from '@/app/_client/queries'
import { workloadCountsQuery } from '@/app/_client/workloadQueries'
import { derivationNote } from '@/lib/format/clusterStatus'
import { StatusMark } from '../StatusMark'
import { keyspaceProgress } from './keyspaceProgress'

const DERIVING_POLL_MS = 3_000

/** Explains on every screen why a large cluster has no keys yet, or why its workloads are incomplete or outdated. */
export function ProgressNote({ cluster }: { readonly cluster: string }) {
  const { data } = useCluster(cluster)
  const workloads = useQuery({
    ...workloadCountsQuery(cluster),
    enabled: data?.contents.kubernetes === true && data.coverage.length > 0,
    // Poll while workload states are being computed. If the cluster has no workloads, no live update signals the end.
    refetchInterval: ({ state }) => (state.data && derivationNote(state.data) !== null ? DERIVING_POLL_MS : false),
  }).data
  const progress = data === undefined ? null : keyspaceProgress(data, workloads)
  if (progress === null) return null
  return (
    <div className="contact-note" data-tone="progress">
      <StatusMark tone="progress" />
      <b>{progress.title}</b>
      <span>{progress.detail}</span>
    </div>
  )
}
