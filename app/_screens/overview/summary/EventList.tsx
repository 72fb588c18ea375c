'use client'

import { useState } from 'react'
import { formatCount } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { Icon } from '@/app/_ui/Icon'
import { StatusMark } from '@/app/_ui/StatusMark'
import { WithCode } from '@/app/_ui/WithCode'
import type { Summary, SummaryEvent } from '@/lib/contract'
import { clustersText } from '@/lib/format/clustersText'
import { severityTone } from '@/lib/format/severity'
import { detailText, sectionsOf, stateHeadings } from '@/lib/format/summary'
import { formatTimestampShort } from '@/lib/format/units'

interface EventListProps extends Pick<Summary, 'items' | 'omitted'> {
  readonly onMore: (() => void) | undefined
}

export function EventList({ onMore, ...summary }: EventListProps) {
  return sectionsOf(summary).map(({ state, events, omitted }) => (
    <section key={state} className="summary-events" data-state={state} aria-label={stateHeadings[state]}>
      <h3>{stateHeadings[state]}</h3>
      <ul>
        {events.map((event) => (
          <EventRow key={`${event.href} ${event.title}`} event={event} />
        ))}
      </ul>
      {omitted > 0 &&
        (onMore ? (
          <button type="button" className="link" onClick={onMore}>
            Show {formatCount(omitted)} more
          </button>
        ) : (
          <p>{formatCount(omitted)} more. Choose a shorter range or fewer clusters to see them.</p>
        ))}
    </section>
  ))
}

/** A row has one line until it is opened. */
function EventRow({ event }: { event: SummaryEvent }) {
  const { nowMs } = useRange()
  const { kind, state, severity, clusters, from, title, author, outcome, href } = event
  const detail = detailText(event)
  const [isOpen, setOpen] = useState(false)
  return (
    <li data-severity={severity} data-open={isOpen}>
      <StatusMark tone={state === 'routine' ? null : severityTone[severity]} />
      <time dateTime={from ?? undefined}>
        {from === null ? (kind === 'check' ? 'Now' : '') : formatTimestampShort(Date.parse(from), nowMs)}
      </time>
      <bdi className="summary-cluster" title={clusters.join(', ')}>
        {clustersText(clusters)}
      </bdi>
      <a href={href} title={detail || undefined}>
        <b>{title}</b>
        {author !== null && (
          <>
            {' '}
            by <bdi>{author}</bdi>
          </>
        )}
      </a>
      <span className="summary-outcome">{outcome}</span>
      <button type="button" aria-label={`Details of ${title}`} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <Icon name="right" size={12} />
      </button>
      {isOpen && detail !== '' && <small>{kind === 'check' ? <WithCode text={detail} /> : detail}</small>}
    </li>
  )
}
