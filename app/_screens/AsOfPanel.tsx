'use client'

import { useCluster } from '@/app/_client/queries'
import { CopyButton } from '@/app/_ui/CopyButton'
import { Panel } from '@/app/_ui/Panel'
import { withBasePath } from '@/lib/core/basePath'
import { asOfCommand, type PastPoint, type PastSubject } from '@/lib/format/asOfCommand'

interface AsOfPanelProps extends PastSubject {
  readonly cluster: string
  readonly point: PastPoint
  readonly when: string
}

/** Offers the command that lets kubectl read the cluster at the time that a screen shows. */
export function AsOfPanel({ cluster, point, when, ...subject }: AsOfPanelProps) {
  const recorded = useCluster(cluster).data
  if (!recorded?.contents.kubernetes) return null
  const server = `${location.origin}${withBasePath('/')}`.replace(/\/$/, '')
  const epoch = point.epoch === recorded.epoch ? undefined : point.epoch
  const { text } = asOfCommand(server, cluster, { ...point, epoch }, subject)
  return (
    <Panel title="Read with kubectl" note={when}>
      <div className="grid justify-items-start gap-2">
        <code className="wrap-anywhere text-sm">{text}</code>
        <CopyButton label="Copy command" text={() => text} />
      </div>
    </Panel>
  )
}
