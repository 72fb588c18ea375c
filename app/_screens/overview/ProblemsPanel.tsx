'use client'

import { type ReactNode, useState } from 'react'
import { useHasIncidents, useIncidents } from '@/app/_client/incidentQueries'
import { useFiringAlerts } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { Alert, Incident, KubernetesProblem, ProblemSymptom } from '@/lib/contract'
import { alertHref, alertsHref, incidentHref, objectHref, screenHref, workloadHref } from '@/lib/contract/plain'
import { objectName, stepText } from '@/lib/format/explanation'
import { impactLabels, incidentDuration } from '@/lib/format/incident'
import { severityTone, unsuppressed } from '@/lib/format/severity'
import type { StatusTone } from '@/lib/format/statusTone'
import { formatSpan, plural } from '@/lib/format/units'
import { groupAlerts } from '../alerts/groupAlerts'

const MAX_PROBLEMS = 5
const MAX_LINKS = 4
/** All open incidents are shown. If there are fewer than this, ended incidents fill the remaining rows. */
const MAX_INCIDENTS = 2
const REFETCH_MS = 15_000
const CONTINUE_MS = 1_000

/** Polls, because a problem can begin without a change, such as when a Helm operation stays pending. */
export const useProblems = (cluster: string, enabled: boolean) =>
  useApi(
    'problems',
    { cluster },
    { refetchInterval: ({ state }) => (state.data?.unfinished ? CONTINUE_MS : REFETCH_MS), enabled },
  )

/** Lists what is wrong and why: open incidents, Kubernetes problems, firing alerts and the latest ended incidents. */
export function ProblemsPanel({ cluster, query }: { cluster: string; query: ReturnType<typeof useProblems> }) {
  const [showsAll, setShowsAll] = useState(false)
  const { params, isSettled } = useRange()
  const { items = [], truncated = false, unfinished = false } = query.data ?? {}
  const found = useIncidents(cluster, params, useHasIncidents(cluster) && isSettled)
  const incidents = found.data?.items ?? []
  const open = incidents.filter(({ to }) => to === null)
  const ended = incidents
    .filter(({ to, severity }) => to !== null && severity !== 'info')
    .slice(0, Math.max(0, MAX_INCIDENTS - open.length))
  const alerts = unsuppressed(useFiringAlerts(null).data?.items ?? []).filter((alert) => alert.cluster === cluster)
  if (items.length + open.length + ended.length + alerts.length === 0 && !truncated && !query.isError) return null
  const incidentRow = (incident: Incident) => <IncidentRow key={incident.id} cluster={cluster} incident={incident} />
  return (
    <Panel
      title="Problems"
      flush
      actions={
        items.length > MAX_PROBLEMS && (
          <button type="button" className="link text-xs" onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? 'Show fewer' : `Show ${items.length - MAX_PROBLEMS} more`}
          </button>
        )
      }
    >
      <ul className="problems">
        {open.map(incidentRow)}
        {(showsAll ? items : items.slice(0, MAX_PROBLEMS)).map((problem) => (
          <ProblemRow key={problem.id} cluster={cluster} problem={problem} />
        ))}
        {(query.isLoading || unfinished) && <li className="problems-note">Examining the Kubernetes objects…</li>}
        <AlertsRow cluster={cluster} alerts={alerts} />
        {ended.map(incidentRow)}
        {truncated && !unfinished && (
          <li className="problems-note">
            <span>
              Not every object was examined. There may be more problems.{' '}
              <a className="link" href={screenHref(cluster, 'workloads', { health: 'Degraded,Progressing' })}>
                List all workloads that are not converged
              </a>
            </span>
          </li>
        )}
      </ul>
      {query.isError && queryState(query, { failed: 'The problems could not be loaded' })}
    </Panel>
  )
}

interface RowProps {
  readonly tone: StatusTone
  readonly href: string
  readonly title: string
  readonly detail?: ReactNode
  readonly since: string
  /** The cause of the problem. */
  readonly children: ReactNode
}

function Row({ tone, href, title, detail, since, children }: RowProps) {
  const { nowMs } = useRange()
  return (
    <li>
      <StatusMark tone={tone} />
      <div>
        <a href={href}>
          <b>{title}</b>
        </a>
        {detail && <small>{detail}</small>}
      </div>
      <p className="problems-cause">{children}</p>
      <time dateTime={since}>{formatSpan(Math.max(0, nowMs - Date.parse(since)))} ago</time>
    </li>
  )
}

function Links({ links }: { links: readonly { text: string; href: string; title: string }[] }) {
  return (
    <>
      {links.slice(0, MAX_LINKS).map(({ text, href, title }, index) => (
        <span key={text}>
          {index > 0 && ', '}
          <a className="link" href={href} title={title}>
            {text}
          </a>
        </span>
      ))}
      {links.length > MAX_LINKS && ` and ${plural(links.length - MAX_LINKS, 'other')}`}
    </>
  )
}

function IncidentRow({ cluster, incident }: { cluster: string; incident: Incident }) {
  const { nowMs } = useRange()
  const [cause] = incident.causes
  const isOpen = incident.to === null
  return (
    <Row
      tone={isOpen ? severityTone[incident.severity] : 'info'}
      href={incidentHref(cluster, incident.id)}
      title={incident.title}
      detail={`${isOpen ? 'Open' : 'Ended'} incident: ${impactLabels[incident.impact.level]}, ${incidentDuration(incident, nowMs)}`}
      since={incident.from}
    >
      {cause?.summary}
      {isOpen && cause !== undefined && <small>Next step: {cause.nextStep}</small>}
    </Row>
  )
}

function ProblemRow({ cluster, problem }: { cluster: string; problem: KubernetesProblem }) {
  const shared = useSharedSearch()
  const [first, ...others] = problem.symptoms
  const [root] = problem.causes
  if (first === undefined) return null
  const hrefOf = ({ type, key, ...named }: ProblemSymptom) => {
    if (type === 'workload') return workloadHref(cluster, { ...named, group: '' }, shared)
    return key === null ? screenHref(cluster, 'history/requests', {}, shared) : objectHref(cluster, { key }, {}, shared)
  }
  const links = others.map((other) => ({ text: objectName(other), href: hrefOf(other), title: other.summary }))
  return (
    <Row
      tone="warn"
      href={hrefOf(first)}
      title={first.summary}
      detail={
        links.length > 0 && (
          <>
            Also affected: <Links links={links} />
          </>
        )
      }
      since={problem.since}
    >
      {root === undefined ? (
        'No cause was found.'
      ) : (
        <>
          Cause:{' '}
          <a className="link" href={objectHref(cluster, root, { to: root.revision }, shared)}>
            {stepText(root)}
          </a>
        </>
      )}
    </Row>
  )
}

/** Shows all firing alerts in one row, because most of them duplicate an incident or problem that is listed. */
function AlertsRow({ cluster, alerts }: { cluster: string; alerts: readonly Alert[] }) {
  const shared = useSharedSearch()
  const groups = groupAlerts(alerts)
  const [worst] = groups
  if (worst === undefined) return null
  const listHref = alertsHref(cluster, 'firing', shared)
  const links = groups.map(({ rule, description, newest, alerts: { length } }) => ({
    text: length === 1 ? rule : `${rule} (${length})`,
    href: length === 1 ? alertHref(newest, shared) : listHref,
    title: description,
  }))
  return (
    <Row
      tone={severityTone[worst.severity]}
      href={listHref}
      title={`${plural(alerts.length, 'alert')} firing`}
      since={groups.map(({ since }) => since).sort()[0] ?? worst.since}
    >
      <Links links={links} />
    </Row>
  )
}
