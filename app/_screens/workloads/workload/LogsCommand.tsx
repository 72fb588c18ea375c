'use client'

import { useSteadyCluster } from '@/app/_client/queries'
import { CopyButton } from '@/app/_ui/CopyButton'
import type { Insight } from '@/lib/contract'
import { contextNote, podLogsCommand } from '@/lib/format/clusterCommands'

/** etcdscope does not record the logs of workloads, so it offers the command that shows a crashing Pod's error. */
export function LogsCommand({ cluster, insights }: { cluster: string; insights: readonly Insight[] }) {
  const target = useSteadyCluster(cluster)?.commandTarget
  const pod = insights.find(({ kind }) => kind === 'PodsCrashing')?.objects.find(({ kind }) => kind === 'Pod')
  if (target === undefined || pod?.namespace == null) return null
  const { text } = podLogsCommand(target, pod.namespace, pod.name)
  return (
    <>
      To see the error, run{' '}
      <code className="wrap-anywhere" title={contextNote(target)}>
        {text}
      </code>
      <CopyButton label="Copy command" text={() => text} />
    </>
  )
}
