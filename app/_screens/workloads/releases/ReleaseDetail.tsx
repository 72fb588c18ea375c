'use client'

import { formatDuration } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { Time } from '@/app/_ui/Figures'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { ReleaseRevision } from '@/lib/contract'
import { objectHref, workloadHref } from '@/lib/contract/plain'
import { mostImportantFirst, versionsOfOperation } from '@/lib/format/operationOrder'
import { objectTitle } from '../../history/objectNames'
import { authorOf, healthTone, outcomeLabels } from '../workloadLabels'
import { releaseHeadline } from './releaseHeadline'
import '../workload/workload.css'

interface ReleaseDetailProps {
  readonly cluster: string
  readonly revision: ReleaseRevision
  readonly isLatest: boolean
}

/** Shows what one Helm install, upgrade or rollback changed, and the health of its workloads. */
export function ReleaseDetail({ cluster, revision, isLatest }: ReleaseDetailProps) {
  const { nowMs } = useRange()
  const { namespace, name, version, fromRevision } = revision
  const params = { namespace, name, version, revision: fromRevision }
  const query = useApi('release', { cluster, ...params })
  const { data } = query
  if (data === undefined)
    return <div className="panel">{queryState(query, { failed: 'The release could not be loaded' })}</div>
  return (
    <>
      <Headline {...releaseHeadline(data, isLatest)} />
      {data.workloads.length > 0 && (
        <Panel title="Workloads" note={isLatest ? 'now' : 'before the next operation'} flush>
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
