'use client'

import { formatCount, plural } from '@/app/_client/format'
import { useSharedSearch, useUrlParam } from '@/app/_client/useUrlState'
import { ToggleChip } from '@/app/_ui/Chip'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { WorkloadResponse } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'

const COLLAPSED_EVENTS = 8
/** The maximum number of events that the API returns. */
const MAX_EVENTS = 200

const NONE_RECORDED =
  'No Events were recorded for this cluster in this range. If the API server keeps them in a separate etcd (--etcd-servers-overrides), add that etcd as another cluster. Its Events then appear here.'

interface EventsPanelProps {
  /** The cluster in which the events were found. Null if none were recorded. */
  readonly cluster: string | null
  readonly events: WorkloadResponse['events']
  /** True if older events are loaded only when the user asks for all, or for the warnings. */
  readonly hasMore: boolean
  readonly endMs: number
  /** True if the source is the API server, which returns all Events, even those that it keeps in a separate etcd. */
  readonly isFromApiServer: boolean
}

/** Lists the Kubernetes Events of the workload and the objects that it owns, newest first. */
export function EventsPanel({ cluster, events, hasMore, endMs, isFromApiServer }: EventsPanelProps) {
  const shared = useSharedSearch()
  const [param, setParam] = useUrlParam('events')
  const only = param === 'warnings' || param === 'all-warnings'
  const all = param === 'all' || param === 'all-warnings'
  const warnings = events.filter(({ type }) => type === 'Warning')
  const matching = only ? warnings : events
  const shown = all ? matching : matching.slice(0, COLLAPSED_EVENTS)
  const write = (next: { only: boolean; all: boolean }) =>
    setParam(next.only ? (next.all ? 'all-warnings' : 'warnings') : next.all ? 'all' : null)
  return (
    <Panel
      title="Events"
      note={
        hasMore || events.length === MAX_EVENTS
          ? `the newest ${events.length}`
          : `${formatCount(events.length)} in this range`
      }
      actions={
        hasMore || only || (warnings.length > 0 && warnings.length < events.length) ? (
          <ToggleChip on={only} onChange={(on) => write({ only: on, all })}>
            {hasMore ? 'Warnings' : plural(warnings.length, 'warning')}
          </ToggleChip>
        ) : undefined
      }
      foot={
        matching.length > COLLAPSED_EVENTS ? (
          <button type="button" className="link" onClick={() => write({ only, all: !all })}>
            {all ? 'Show fewer' : hasMore ? 'Show more' : `All ${formatCount(matching.length)}`}
          </button>
        ) : undefined
      }
      flush
    >
      <ul className="note-list">
        {shown.length === 0 && (
          <li className="note-none">
            {cluster === null && !isFromApiServer ? NONE_RECORDED : 'No events in this range.'}
          </li>
        )}
        {shown.map((event) => (
          <li key={event.key}>
            <StatusMark tone={event.type === 'Warning' ? 'warn' : 'info'} />
            <div>
              <b>
                <a href={objectHref(cluster ?? '', { key: event.key }, {}, shared)}>{event.reason}</a>
              </b>
              <small>
                {event.regarding.kind} {event.regarding.name}: {event.message}
              </small>
            </div>
            <span className="note-time">
              <Time value={event.at} nowMs={endMs} />
              {event.count > 1 && <small>{formatCount(event.count)} times</small>}
            </span>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
