'use client'

import { useSharedSearch } from '@/app/_client/useUrlState'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import type { Change, WorkloadResponse } from '@/lib/contract'
import { objectHref, workloadHref } from '@/lib/contract/plain'
import { GitopsRows } from '../../history/change/GitopsRows'
import { authorOf, namespacedName } from '../workloadLabels'

/** Shows when the current problem began, and the change or Node that caused it. */
export function CausePanel({
  cluster,
  workload,
  endMs,
}: {
  cluster: string
  workload: WorkloadResponse
  endMs: number
}) {
  const shared = useSharedSearch()
  const { cause, current } = workload
  if (cause === null || current === null) return null
  const { change, node } = cause
  const link = (one: Change) => (
    <>
      <a className="link" href={objectHref(cluster, one, { to: one.revision }, shared)}>
        {one.summary}
      </a>
      , by <b>{authorOf(one)}</b>, <Time value={one.at} nowMs={endMs} />
    </>
  )
  return (
    <Panel title="Cause">
      <dl className="kv">
        <dt>Since</dt>
        <dd>
          <Time value={current.healthSince} nowMs={endMs} />
        </dd>
        {node !== null && (
          <>
            <dt>Node</dt>
            <dd>
              <b>{node.name}</b> {node.problem === 'drained' ? 'was drained' : 'is not ready'}
              {node.change !== null && <>: {link(node.change)}</>}
            </dd>
          </>
        )}
        {node !== null && node.workloads.length > 0 && (
          <>
            <dt>Also affected</dt>
            <dd className="cause-links">
              {node.workloads.map((one) => (
                <a key={one.key} className="link" href={workloadHref(cluster, one, shared)}>
                  {namespacedName(one)}
                </a>
              ))}
              {node.truncated && <span className="dim">and possibly more</span>}
            </dd>
          </>
        )}
        {(change !== null || node === null) && (
          <>
            <dt>Last change</dt>
            <dd>
              {change === null ? (
                <span className="mid">No change to its spec was recorded in the ten minutes before.</span>
              ) : (
                link(change)
              )}
            </dd>
          </>
        )}
        {change !== null && <GitopsRows cluster={cluster} change={change} />}
      </dl>
    </Panel>
  )
}
