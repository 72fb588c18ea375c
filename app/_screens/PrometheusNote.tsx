'use client'

import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { Status } from '@/app/_ui/StatusMark'
import { prometheusNote } from '@/lib/format/prometheusStatus'

/** Shows the progress or error of a cluster's Prometheus source. With `always`, it also shows the normal status. */
export function PrometheusNote({ cluster, always = false }: { cluster: string; always?: boolean }) {
  const status = useCluster(cluster).data?.prometheus
  const { nowMs } = useRange()
  if (status === undefined) return null
  const { tone, text, isRoutine } = prometheusNote(status, nowMs)
  if (isRoutine && !always) return null
  return (
    <p className="recording-note">
      <Status tone={tone}>{text}</Status>
    </p>
  )
}
