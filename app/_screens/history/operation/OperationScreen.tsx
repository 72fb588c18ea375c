'use client'

import { formatDuration, plural } from '@/app/_client/format'
import { useApi } from '@/app/_client/useApi'
import { CopyButton } from '@/app/_ui/CopyButton'
import { Time } from '@/app/_ui/Figures'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { StatusMark, type StatusTone } from '@/app/_ui/StatusMark'
import type { ChangeOperation } from '@/lib/contract'
import { incidentHref, operationHref, workloadHref } from '@/lib/contract/plain'
import { writerOf } from '@/lib/format/author'
import { versionsOfOperation } from '@/lib/format/operationOrder'
import { incidentRoles } from '@/lib/format/operationText'
import { severityTone } from '@/lib/format/severity'
import { RollBack } from '../../compare/RollBack'
import type { ScreenProps } from '../../screenPaths'
import { namespacedName, outcomeLabels } from '../../workloads/workloadLabels'
import { Synced } from '../change/GitopsRows'
import { OperationDiff } from './OperationDiff'
import '../../workloads/workload/workload.css'
import '../history.css'
import './operation.css'

const tones: Readonly<Record<ChangeOperation['outcome']['state'], StatusTone>> = {
  applied: 'info',
  running: 'progress',
  succeeded: 'ok',
  failed: 'critical',
  replaced: 'info',
  unknown: 'unknown',
}

interface Props {
  readonly cluster: string
  readonly operation: ChangeOperation
}

/** One release, sync, command or transaction: who made it, what it changed, and what came of it. */
export function OperationScreen({ cluster, parts: [id = ''] }: ScreenProps) {
  const query = useApi('changeOperation', { cluster, id })
  const operation = query.data
  if (operation === undefined)
    return <div className="panel">{queryState(query, { failed: 'The operation could not be loaded' })}</div>
  const { title, outcome, incidents, undo } = operation
  const caused = incidents.find(({ role }) => role === 'cause')
  const link = () => new URL(operationHref(cluster, operation.id), window.location.href).href
  return (
    <div className="stack">
      <Headline
        tone={caused ? severityTone[caused.severity] : tones[outcome.state]}
        sentence={title}
        reasons={`${outcome.text}.${caused ? ' It caused an incident.' : ''}`}
        actions={
          <>
            {undo && <RollBack cluster={cluster} undoKey={undo} at={undo.undo} epoch={undo.epoch} isWholeOperation />}
            <CopyButton label="Copy link" text={link} />
          </>
        }
      />
      <div className="operation-head">
        <Facts cluster={cluster} operation={operation} />
        {incidents.length + operation.rollouts.length > 0 && <Effects cluster={cluster} operation={operation} />}
      </div>
      <OperationDiff cluster={cluster} operation={operation} />
    </div>
  )
}

function Facts({ operation }: Props) {
  const { from, to, release, sync, tool, changes, truncated, items } = operation
  const lengthMs = Date.parse(to) - Date.parse(from)
  const versions = versionsOfOperation(items.map(({ change }) => change.grouping?.operation))
  return (
    <Panel title="Operation">
      <dl className="kv">
        <dt>Author</dt>
        <dd>{writerOf(operation) ?? <span className="dim">unknown</span>}</dd>
        <dt>Time</dt>
        <dd>
          <Time value={from} />
          {lengthMs >= 1000 && `, for ${formatDuration(lengthMs)}`}
        </dd>
        {release && (
          <>
            <dt>Helm revision</dt>
            <dd>{[release.version, versions].filter(Boolean).join(', ')}</dd>
          </>
        )}
        {sync && (
          <>
            <dt>Synced at</dt>
            <dd>
              <Synced revision={sync} />
            </dd>
          </>
        )}
        <dt>Size</dt>
        <dd>
          {truncated && 'At least '}
          {plural(changes, 'change')}
          {release && <span className="mid">, besides Helm’s own records</span>}
          {tool === 'command' && changes > 1 && (
            <span className="mid">. Only their author, client and time tie them together.</span>
          )}
        </dd>
      </dl>
    </Panel>
  )
}

function Effects({ cluster, operation: { incidents, rollouts } }: Props) {
  return (
    <Panel title="What followed" flush>
      <ul className="note-list">
        {incidents.map(({ id, title, severity, role, from, to }) => (
          <li key={id}>
            <StatusMark tone={role === 'fix' ? 'ok' : severityTone[severity]} />
            <div>
              {incidentRoles[role]}:{' '}
              <a className="link" href={incidentHref(cluster, id)}>
                {title}
              </a>
            </div>
            <span className="note-time">
              {to === null ? 'open' : formatDuration(Date.parse(to) - Date.parse(from))}
            </span>
          </li>
        ))}
        {rollouts.map((rollout, index) => (
          <li key={index}>
            <StatusMark tone={outcomeLabels[rollout.outcome].tone} />
            <div>
              <a className="link" href={workloadHref(cluster, rollout)}>
                {rollout.kind} {namespacedName(rollout)}
              </a>
            </div>
            <span className="note-time">
              {outcomeLabels[rollout.outcome].label}
              {rollout.convergedMs !== null && ` in ${formatDuration(rollout.convergedMs)}`}
            </span>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
