'use client'

import { formatDuration, plural } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { Time } from '@/app/_ui/Figures'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { StatusMark, type StatusTone } from '@/app/_ui/StatusMark'
import type { ReleaseResponse, ReleaseRevision } from '@/lib/contract'
import { objectHref, workloadHref } from '@/lib/contract/plain'
import { mostImportantFirst, versionsOfOperation } from '@/lib/format/operationOrder'
import { objectTitle } from '../../history/objectNames'
import { authorOf, healthTone, isUnhealthy, namespacedName, outcomeLabels } from '../workloadLabels'
import '../workload/workload.css'

export function releaseTone(status: string | null): StatusTone {
  if (status === null) return 'unknown'
  return status === 'failed'
    ? 'critical'
    : status === 'deployed'
      ? 'ok'
      : status.startsWith('pending')
        ? 'progress'
        : 'info'
}

function explanation({ complete, outcome, workloads, changes, convergedMs }: ReleaseResponse): string {
  if (!complete) return 'This operation happened before it could be recorded, so its changes are unknown.'
  const broken = workloads.find(({ item }) => isUnhealthy(item))?.item
  if (broken) return `${broken.kind} ${broken.name} is ${broken.health}: ${broken.healthMessage ?? broken.healthReason}`
  const changeCount = `It made ${plural(changes.length, 'change')}.`
  const job = workloads.find(({ item }) => item.kind === 'Job' && (item.available ?? 0) < (item.desired ?? 0))?.item
  if (outcome === 'failed' && job) return `${changeCount} Job ${job.name} has not completed.`
  if (outcome === 'failed')
    return `${changeCount} No workload explains the failure. Helm's history of the release has its own error.`
  return convergedMs === null
    ? changeCount
    : `${changeCount} Its workloads converged after ${formatDuration(convergedMs)}.`
}

/** Shows what one Helm install, upgrade or rollback changed, and the health of its workloads. */
export function ReleaseDetail({ cluster, revision }: { cluster: string; revision: ReleaseRevision }) {
  const { nowMs } = useRange()
  const { namespace, name, version, fromRevision } = revision
  const params = { namespace, name, version, revision: fromRevision }
  const query = useApi('release', { cluster, ...params })
  const { data } = query
  if (data === undefined)
    return <div className="panel">{queryState(query, { failed: 'The release could not be loaded' })}</div>
  const status = data.outcome ?? data.status
  const isBroken = data.workloads.some(({ item }) => isUnhealthy(item))
  return (
    <>
      <Headline
        tone={status === 'deployed' && isBroken ? 'warn' : releaseTone(status)}
        sentence={`${namespacedName(data)}, revision ${version}: ${status ?? 'status unknown'}`}
        reasons={explanation(data)}
      />
      {data.workloads.length > 0 && (
        <Panel title="Workloads" note="before the next operation, or now" flush>
          <ul className="note-list">
            {data.workloads.map(({ item, rollout }) => (
              <li key={item.key}>
                <StatusMark tone={healthTone(item, nowMs)} />
                <div>
                  <b>
                    <a className="link" href={workloadHref(cluster, item)}>
                      {item.kind} {item.name}
                    </a>
                  </b>
                  <small>{[item.health, item.healthMessage].filter(Boolean).join(': ')}</small>
                  {rollout?.failures.slice(0, 3).map(({ object, reason, message }) => (
                    <small key={`${object} ${reason}`}>{[object, reason, message].filter(Boolean).join(': ')}</small>
                  ))}
                </div>
                {rollout !== null && (
                  <span className="note-time">
                    {outcomeLabels[rollout.outcome].label}
                    {rollout.convergedMs !== null && <small>in {formatDuration(rollout.convergedMs)}</small>}
                  </span>
                )}
              </li>
            ))}
          </ul>
        </Panel>
      )}
      {data.complete && (
        <Panel
          title="Changes"
          note={[
            versionsOfOperation(data.changes.map(({ grouping }) => grouping?.operation)),
            `by ${authorOf(data)}`,
            data.truncated && 'only the first ones',
          ]
            .filter(Boolean)
            .join(', ')}
          flush
        >
          <ul className="note-list">
            {data.changes.length === 0 && <li className="note-none">Nothing changed in the cluster.</li>}
            {mostImportantFirst(data.changes, ({ grouping }) => grouping?.operation).map((change) => (
              <li key={`${change.revision} ${change.ordinal}`}>
                <StatusMark tone="info" />
                <div>
                  <b>
                    <a className="link" href={objectHref(cluster, change, { to: change.revision })}>
                      {objectTitle(change)}
                    </a>
                  </b>
                  <small>
                    {change.grouping?.operation?.isHook && 'Hook: '}
                    {change.summary}
                  </small>
                </div>
                <span className="note-time">
                  <Time value={change.at} nowMs={nowMs} />
                </span>
              </li>
            ))}
          </ul>
        </Panel>
      )}
    </>
  )
}
