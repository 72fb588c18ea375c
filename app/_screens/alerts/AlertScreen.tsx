'use client'

import { formatMetric } from '@/app/_client/format'
import { useCluster } from '@/app/_client/queries'
import { useRange, useScreenDefaultRange } from '@/app/_client/range'
import { useApi, useApiItems } from '@/app/_client/useApi'
import type { ScreenProps } from '@/app/_screens/screenPaths'
import { Time } from '@/app/_ui/Figures'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { Status } from '@/app/_ui/StatusMark'
import type { Alert } from '@/lib/contract'
import { isNotice } from '@/lib/contract/plain'
import { withClusterVariables } from '@/lib/format/clusterCommands'
import { clusterHealth, formatHealthWithCount } from '@/lib/format/clusterHealth'
import { endExplanationOf } from '@/lib/format/endReasons'
import { withAsOf } from '@/lib/format/heldAlert'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { severityTone } from '@/lib/format/severity'
import { formatRoundedDuration } from '@/lib/format/units'
import { VariableValues } from '../VariableValues'
import { AlertActions, AlertLinks } from './AlertActions'
import { AlertChart } from './AlertChart'
import { AlertEvidence } from './AlertEvidence'
import { chartSpan } from './prepareAlertChart'
import { alertLabelsText, alertSummaryText } from './prepareAlerts'
import { RuleIdentifier } from './RuleIdentifier'
import { RunbookPanel } from './RunbookPanel'
import './alerts.css'

/** The page that notifications link to. It stays available after the alert has resolved. */
export function AlertScreen({ parts: [id = ''] }: ScreenProps) {
  const query = useApi('alert', { id })
  const alert = query.data
  if (alert !== undefined) return <AlertDetails alert={alert} />
  return (
    <div className="stack">
      <Headline sentence="Alert" />
      <div className="panel">{queryState(query, { failed: 'The alert could not be loaded' })}</div>
    </div>
  )
}

/** A runbook can have a step that pauses a member, so the reader chooses that member. */
const subjectOf = ({ labels: { member } }: Alert) => ({ members: member ? [member] : [], pausesMember: true })

function AlertDetails({ alert }: { alert: Alert }) {
  const { nowMs } = useRange()
  const minuteMs = Math.ceil(nowMs / 60_000) * 60_000
  useScreenDefaultRange({ kind: 'absolute', ...chartSpan(alert, minuteMs) })
  const endMs = alert.endsAt === null ? nowMs : Date.parse(alert.endsAt)
  const duration = formatRoundedDuration(Math.max(0, endMs - Date.parse(alert.startsAt)))
  const isResolved = alert.endsAt !== null
  const closure = endExplanationOf(alert)
  const state = closure
    ? `closed after ${duration}, because ${closure}`
    : `${alert.state} ${isResolved ? 'after' : 'for'} ${duration}`
  const subject = alertLabelsText(alert.labels)
  const rules = useApiItems('alertRules', {})
  const rule = rules.data?.find(({ id }) => id === alert.ruleId)
  const general = rule?.runbook ?? null
  const runbook = general && {
    ...general,
    mitigation: general.mitigation.map((step) => withClusterVariables(step, alert.cluster)),
  }
  // Hide an annotation that repeats the runbook's mitigation. Unedited built-in rules have such an annotation.
  const annotations = Object.entries(alert.annotations).filter(
    ([name, text]) =>
      !/^(summary|change_(id|at|at_source|author))$/.test(name) &&
      text !== '' &&
      text !== general?.mitigation.join(' '),
  )
  return (
    <div className="stack">
      <Headline
        tone={isNotice(alert) ? 'info' : closure ? 'unknown' : isResolved ? 'ok' : severityTone[alert.severity]}
        sentence={withAsOf(alertSummaryText(alert), alert, nowMs)}
        reasons={
          <>
            {ruleTitle(alert.rule)}
            <RuleIdentifier name={alert.rule} />: {isNotice(alert) ? 'a notice of a change' : state}
          </>
        }
      />
      <div className="panel alert-status">
        <CurrentHealth name={alert.cluster} nowMs={nowMs} />
        <AlertActions alerts={[alert]}>
          <AlertLinks alert={alert} topic={rule?.topic} />
        </AlertActions>
      </div>
      <div className="alerts-grid">
        <div className="stack">
          {!rules.isPending && <AlertEvidence alert={alert} rule={rule} />}
          <Panel title="Measured value">
            <AlertChart alert={alert} heightPx={180} />
          </Panel>
        </div>
        <div className="stack">
          {runbook !== null && (
            <RunbookPanel runbook={runbook}>
              {!isResolved && (
                <VariableValues
                  cluster={alert.cluster}
                  advice={runbook.mitigation.join(' ')}
                  subject={subjectOf(alert)}
                />
              )}
            </RunbookPanel>
          )}
          <Panel title="Details">
            <dl className="kv">
              <dt>Severity</dt>
              <dd>{alert.severity}</dd>
              {subject !== '' && <dt>Labels</dt>}
              {subject !== '' && <dd>{subject}</dd>}
              <dt>Value</dt>
              <dd>
                {alert.value === null ? 'no data' : formatMetric(alert.value, alert.unit)}
                {alert.comparison !== 'any' &&
                  `, threshold ${alert.comparison} ${formatMetric(alert.threshold, alert.unit)}`}
              </dd>
              {alert.change !== undefined && (
                <>
                  <dt>Changed</dt>
                  <dd>
                    {alert.change.atSource === 'bound' && 'about '}
                    <Time value={alert.change.at} /> by <bdi>{alert.change.author || 'an unknown author'}</bdi>
                  </dd>
                </>
              )}
              <dt>Active since</dt>
              <dd>
                <Time value={alert.activeAt} />
              </dd>
              {alert.state !== 'pending' && (
                <>
                  <dt>Fired</dt>
                  <dd>
                    <Time value={alert.startsAt} />
                  </dd>
                </>
              )}
              {isResolved && <dt>{closure ? 'Closed' : 'Resolved'}</dt>}
              {isResolved && (
                <dd>
                  <Time value={alert.endsAt} />
                </dd>
              )}
              {annotations.map(([name, text]) => [
                <dt key={`${name}-name`}>{name === 'description' ? 'Description' : name}</dt>,
                <dd key={name}>{text}</dd>,
              ])}
            </dl>
          </Panel>
          <Timeline alert={alert} />
        </div>
      </div>
    </div>
  )
}

function CurrentHealth({ name, nowMs }: { name: string; nowMs: number }) {
  const cluster = useCluster(name).data
  const health = cluster === undefined ? null : clusterHealth(cluster, nowMs)
  return (
    <Status tone={health?.tone ?? 'unknown'}>
      Current health: {cluster === undefined ? 'unknown' : formatHealthWithCount(cluster, nowMs)}
    </Status>
  )
}

const eventLabels = {
  pending: 'Pending',
  firing: 'Firing',
  resolved: 'Resolved',
  cancelled: 'Pending cleared',
  acknowledged: 'Acknowledged',
} as const

function Timeline({ alert }: { alert: Alert }) {
  const query = useApi('alertHistory', { alert: alert.id, cluster: alert.cluster, limit: 50 })
  return (
    <Panel title="Timeline" note={query.data?.nextCursor ? 'the newest 50 events' : undefined} flush>
      {queryState(query, { failed: 'The timeline could not be loaded' }) ?? (
        <ul className="alert-rows">
          {query.data?.items.map(({ id, at, kind, by, note, value, endReason }) => (
            <li key={id}>
              <span />
              <div>
                {endReason === undefined ? eventLabels[kind] : 'Closed'}
                {by !== null && ` by ${by}`}
                {note !== null && note !== '' && <small>{note}</small>}
              </div>
              <time dateTime={at}>
                <Time value={at} />
                {value !== null && kind !== 'acknowledged' && (
                  <>
                    <br />
                    value {formatMetric(value, alert.unit)}
                  </>
                )}
              </time>
            </li>
          ))}
        </ul>
      )}
    </Panel>
  )
}
