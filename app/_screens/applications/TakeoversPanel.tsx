'use client'

import { useDenialReason } from '@/app/_client/session'
import { LinkButton } from '@/app/_ui/Button'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { Status } from '@/app/_ui/StatusMark'
import { screenHref, takeoverHref } from '@/lib/contract/plain'
import { type ApplicationTakeover, classifications, formatLeaderlessTime } from './prepareApplications'
import './applications.css'

export function TakeoversPanel({
  cluster,
  takeovers,
  limit,
}: {
  cluster: string
  takeovers: readonly ApplicationTakeover[]
  limit: number
}) {
  const mayAlert = useDenialReason('createAlertRule') === null
  if (takeovers.length === 0) return null
  return (
    <Panel
      title="Application leader changes"
      note={takeovers.length > limit ? `the newest ${limit} of ${takeovers.length}` : undefined}
      flush
      actions={
        mayAlert && (
          <LinkButton
            icon="alerts"
            href={screenHref(cluster, 'alerts/rules/new', { for: 'application-leader-changes' })}
          >
            Alert on this
          </LinkButton>
        )
      }
    >
      <div className="overflow-x-auto">
        <table className="plain-table takeovers">
          <thead>
            <tr>
              <th>Time</th>
              <th>Application</th>
              <th>Leader</th>
              <th>Type</th>
              <th>Without a leader</th>
            </tr>
          </thead>
          <tbody>
            {takeovers.slice(0, limit).map(({ application, change }) => (
              <tr key={`${application.prefix} ${change.epoch} ${change.revision}`}>
                <td
                  className="mono dim"
                  title={change.estimated ? 'Not seen live. It happened at or before this time.' : undefined}
                >
                  {change.estimated && '≈'}
                  <Time value={change.at} />
                </td>
                <td>
                  <span className="dim">{application.title} </span>
                  {application.name}
                </td>
                <td>
                  <a className="link" href={takeoverHref(cluster, application.prefix, change)}>
                    {change.from ?? 'unknown'} → {change.to}
                  </a>
                </td>
                <td title={change.detail ?? undefined}>
                  <Status tone={classifications[change.classification].tone}>
                    {classifications[change.classification].title}
                  </Status>
                </td>
                <td className="mid">{formatLeaderlessTime(change)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </Panel>
  )
}
