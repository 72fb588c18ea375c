'use client'

import { formatCount, formatDuration } from '@/app/_client/format'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { IconButton } from '@/app/_ui/Button'
import { Revision, Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { Status, StatusMark } from '@/app/_ui/StatusMark'
import type { Rollout, WorkloadResponse } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { AuthorRows } from '../../history/change/AuthorRows'
import { GitopsRows } from '../../history/change/GitopsRows'
import { outcomeLabels } from '../workloadLabels'
import { compareWithUsual, failureGroups, rolloutDurationMs, rolloutTone } from './prepareRollouts'

interface RolloutCardProps {
  readonly cluster: string
  readonly workload: WorkloadResponse
  readonly rollout: Rollout
  readonly endMs: number
  readonly onClose: () => void
}

export function RolloutCard({ cluster, workload, rollout, endMs, onClose }: RolloutCardProps) {
  const shared = useSharedSearch()
  const compared = compareWithUsual(rollout)
  return (
    <Panel
      className="rollout-card"
      title={`Rollout of generation ${rollout.generation}`}
      actions={<IconButton icon="x" label="Close" onClick={onClose} />}
      foot={
        <a className="link" href={objectHref(cluster, { key: workload.key }, { to: rollout.fromRevision }, shared)}>
          Open the change in History
        </a>
      }
    >
      <dl className="kv">
        <dt>Outcome</dt>
        <dd>
          <Status tone={rolloutTone(rollout, endMs)}>{outcomeLabels[rollout.outcome].label}</Status>
        </dd>
        <dt>Changed</dt>
        <dd>
          {rollout.summary} <span className="dim">({rollout.cause})</span>
        </dd>
        <dt>By</dt>
        <dd>{rollout.manager ?? <span className="dim">author unknown</span>}</dd>
        <AuthorRows cluster={cluster} change={{ revision: rollout.fromRevision, epoch: workload.epoch }} />
        <GitopsRows
          cluster={cluster}
          change={{ revision: rollout.fromRevision, epoch: workload.epoch, key: workload.key }}
        />
        <dt>Started</dt>
        <dd>
          <Time value={rollout.startedAt} nowMs={endMs} />, revision <Revision value={rollout.fromRevision} />
        </dd>
        <dt>Ended</dt>
        <dd>{rollout.endedAt === null ? 'not yet' : <Time value={rollout.endedAt} nowMs={endMs} />}</dd>
        <dt>Took</dt>
        <dd>
          {formatDuration(rolloutDurationMs(rollout, endMs))}
          {compared !== null && <span className="mid">, {compared}</span>}
        </dd>
        <dt>Pods replaced</dt>
        <dd>{rollout.podsReplaced}</dd>
      </dl>
      {rollout.failures.length > 0 && (
        <ul className="note-list rollout-failures">
          {failureGroups(rollout).map((group) => (
            <li key={`${group.reason} ${group.message}`}>
              <StatusMark tone="warn" />
              <div>
                <b>
                  {group.reason}
                  {group.count > 1 && <span className="dim">, {formatCount(group.count)} times</span>}
                </b>
                {group.message !== null && <small>{group.message}</small>}
                <small>{group.objects.join(', ')}</small>
              </div>
              <span className="note-time">
                <Time value={group.firstAt} />
              </span>
            </li>
          ))}
        </ul>
      )}
    </Panel>
  )
}
