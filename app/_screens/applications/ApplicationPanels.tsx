'use client'

import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { useRange } from '@/app/_client/range'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { EmptyState, queryState } from '@/app/_ui/States'
import { Status } from '@/app/_ui/StatusMark'
import type { Application } from '@/lib/contract'
import { screenHref } from '@/lib/contract/plain'
import { convergence, hasState } from './prepareApplications'
import { useApplications } from './useApplications'
import './applications.css'

const tones = { met: 'ok', unmet: 'warn', paused: 'info', unknown: 'unknown' } as const
const MAX_APPLICATIONS = 30

/** Shows the desired and actual state of non-Kubernetes applications. `isAlone` adds a headline and an empty state. */
export function ApplicationPanels({ cluster, isAlone }: { cluster: string; isAlone: boolean }) {
  const query = useApplications(cluster)
  const all = query.data?.items.filter(hasState) ?? []
  const isUnmet = ({ checks }: Application) => Number(checks.some(({ state }) => state === 'unmet'))
  const items = all
    .toSorted((a, b) => isUnmet(b) - isUnmet(a) || b.checks.length - a.checks.length)
    .slice(0, MAX_APPLICATIONS)
  const { tone, value, detail } = convergence(all)
  return (
    <>
      {isAlone && (
        <Headline
          reservesLine
          {...(items.length === 0
            ? { sentence: 'Applications' }
            : {
                tone,
                sentence: value,
                reasons: `${detail}${detail && '. '}Converged means that the actual state matches the desired one.`,
              })}
        />
      )}
      {items.map((item) => (
        <ApplicationPanel key={item.prefix} cluster={cluster} application={item} />
      ))}
      {(all.length > MAX_APPLICATIONS || query.data?.truncated) && (
        <p className="dim">
          {all.length > MAX_APPLICATIONS
            ? 'There are more applications than this page lists.'
            : 'This range has too many applications and locks to read them all. Locks are left out first.'}
        </p>
      )}
      {isAlone && items.length === 0 && (
        <div className="panel">
          {queryState(query, { failed: 'The applications could not be loaded' }) ?? (
            <EmptyState title="No application with instances or a desired state">
              Patroni clusters and service registrations appear here. A profile in the configuration file adds your own.
            </EmptyState>
          )}
        </div>
      )}
    </>
  )
}

function ApplicationPanel({ cluster, application }: { cluster: string; application: Application }) {
  const { name, title, prefix, checks, instances, truncated } = application
  const shared = useSharedSearch()
  const { nowMs } = useRange()
  const series = useMemo(
    () => [
      {
        id: 'instances',
        name: 'instances',
        color: 'var(--chart-1)',
        holds: true as const,
        points: instances?.counts ?? [],
      },
    ],
    [instances],
  )
  return (
    <Panel
      title={name}
      note={truncated ? `${title}, only the newest changes` : title}
      actions={
        <a className="link text-xs" href={screenHref(cluster, 'history', { prefix }, shared)}>
          Open history
        </a>
      }
      foot={instances && <span>Instances: {instances.names.join(', ') || 'none'}</span>}
    >
      <div className="application-state">
        {checks.length > 0 && (
          <table className="plain-table">
            <thead>
              <tr>
                <th>Check</th>
                <th>Desired</th>
                <th>Actual</th>
              </tr>
            </thead>
            <tbody>
              {checks.map((check) => (
                <tr key={check.title}>
                  <td>{check.title}</td>
                  <td className="mid">{check.desired}</td>
                  <td>
                    <Status tone={tones[check.state]}>{check.actual}</Status>
                    <span className="visually-hidden"> ({check.state})</span>
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        )}
        {instances && (
          <Chart label={`Instances of ${name}`} kind="step" unit="count" series={series} endMs={nowMs} heightPx={110} />
        )}
      </div>
    </Panel>
  )
}
