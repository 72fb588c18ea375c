'use client'

import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useRange } from '@/app/_client/range'
import { Panel } from '@/app/_ui/Panel'
import { Segmented } from '@/app/_ui/Segmented'
import { queryState } from '@/app/_ui/States'
import type { ProblemDetail, WorkloadName } from '@/lib/contract'
import { objectName } from '@/lib/format/explanation'
import { useRangeEnd } from '../workloads/useRangeEnd'
import { ReplicasPanel } from '../workloads/workload/ReplicasPanel'
import { workloadQuery } from '../workloads/workloadsQueries'
import '../workloads/workloads.css'
import '../workloads/workload/workload.css'

const MAX_CHOICES = 5
const workloadKinds = ['Deployment', 'StatefulSet', 'DaemonSet']

/** Charts desired versus actual for the workloads that failed, or that are among the causes. */
export function ProblemReplicas({ cluster, problem }: { readonly cluster: string; readonly problem: ProblemDetail }) {
  const named = [
    ...problem.objects.filter(({ type, kind }) => type === 'workload' || workloadKinds.includes(kind)),
    ...[...problem.causes, ...problem.evidence].filter(({ kind }) => workloadKinds.includes(kind)),
  ]
  const choices = new Map(
    named.map(({ kind, namespace, name }) => [objectName({ kind, namespace, name }), { kind, namespace, name }]),
  )
  const [chosen, choose] = useState('')
  const [first = ''] = choices.keys()
  const title = choices.has(chosen) ? chosen : first
  const which = choices.get(title)
  if (which === undefined) return null
  const options = [...choices].slice(0, MAX_CHOICES).map(([value, { name }]) => ({ value, label: name }))
  return (
    <div className="stack workload">
      {options.length > 1 && (
        <div className="problem-choices">
          <Segmented label="Workload" value={title} options={options} onChange={choose} />
        </div>
      )}
      <Replicas key={title} cluster={cluster} which={which} title={`Desired and actual: ${title}`} />
    </div>
  )
}

function Replicas({ cluster, which, title }: { cluster: string; which: WorkloadName; title: string }) {
  const query = useQuery(workloadQuery(cluster, which, useRange().params, { isFitted: false, isFull: false }))
  const { endMs } = useRangeEnd()
  const [selected, select] = useState<string | null>(null)
  if (query.data === undefined)
    return <Panel title={title}>{queryState(query, { failed: 'The replicas could not be loaded' })}</Panel>
  return <ReplicasPanel {...{ cluster, title, endMs, selected }} workload={query.data} onSelect={select} />
}
