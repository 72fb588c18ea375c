'use client'

import { formatCount, formatDuration } from '@/app/_client/format'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { WorkloadService } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'

interface ServicesPanelProps {
  readonly cluster: string
  readonly services: readonly WorkloadService[]
  readonly endMs: number
}

/** Lists the Services that select the workload's pods, and each change that removed the last ready endpoint. */
export function ServicesPanel({ cluster, services, endMs }: ServicesPanelProps) {
  const shared = useSharedSearch()
  return (
    <Panel title="Services" note="ready endpoints" flush>
      {services.map((service) => {
        const last = service.steps[service.steps.length - 1]
        const none = last !== undefined && last.ready === 0
        return (
          <div key={service.key} className="service">
            <p>
              <StatusMark
                tone={last === undefined ? 'unknown' : none ? 'critical' : last.notReady > 0 ? 'warn' : 'ok'}
              />
              <a href={objectHref(cluster, { key: service.key }, {}, shared)}>
                <b>{service.name}</b>
              </a>
              <span className="dim">{service.type}</span>
              <span className={none ? 'tone-critical service-count' : 'service-count'}>
                {last === undefined
                  ? 'endpoints are not recorded'
                  : `${formatCount(last.ready)} ready${last.notReady > 0 ? `, ${formatCount(last.notReady)} not` : ''}`}
              </span>
            </p>
            <ul className="note-list">
              {[...service.emptied].reverse().map((empty) => (
                <li key={empty.revision}>
                  <StatusMark tone={empty.until === null ? 'critical' : 'warn'} />
                  <div>
                    <b>
                      {empty.until === null
                        ? 'No ready endpoint since then'
                        : `No ready endpoint for ${formatDuration(Date.parse(empty.until) - Date.parse(empty.at))}`}
                    </b>
                    <small>
                      {empty.cause === null ? (
                        'The change that removed the last endpoint is unknown. '
                      ) : (
                        <>
                          The last endpoint was removed by{' '}
                          <a
                            className="link"
                            href={objectHref(cluster, { key: empty.cause.key }, { to: empty.cause.revision }, shared)}
                          >
                            {empty.cause.summary}
                          </a>
                          {empty.cause.manager === null ? '' : `, by ${empty.cause.manager}`}.{' '}
                        </>
                      )}
                      <a
                        className="link"
                        href={objectHref(cluster, { key: empty.key }, { to: empty.revision }, shared)}
                      >
                        EndpointSlice change
                      </a>
                    </small>
                  </div>
                  <span className="note-time">
                    <Time value={empty.at} nowMs={endMs} />
                  </span>
                </li>
              ))}
            </ul>
          </div>
        )
      })}
    </Panel>
  )
}
