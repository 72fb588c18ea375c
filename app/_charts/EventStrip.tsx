import { formatClockShort } from '@/app/_client/format'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { roundTimes } from './xScale'

export interface StripRow {
  readonly id: string
  readonly name: string
  readonly href?: string | undefined
  readonly marks: readonly {
    readonly ms: number
    readonly title: string
    /** Planned events are drawn dashed. */
    readonly isPlanned?: boolean
  }[]
  /** A summary of the marks, shown at the right end. */
  readonly description: string
}

/** A timeline of sparse events, with one row per subject. */
export function EventStrip({ rows, span, isLive }: { rows: readonly StripRow[]; span: TimeSpan; isLive: boolean }) {
  const lengthMs = span.toMs - span.fromMs
  const leftOf = (ms: number) => `${Math.min(100, Math.max(0, ((ms - span.fromMs) / lengthMs) * 100))}%`
  // In a live range, the last quarter is reserved for the "now" label.
  const ticks = roundTimes(span, 3).times.filter((ms) => !isLive || span.toMs - ms > lengthMs * 0.25)
  return (
    <div className="strip">
      {rows.map(({ id, name, href, marks, description }) => (
        <div key={id} className="strip-row">
          {href === undefined ? (
            <b title={name}>{name}</b>
          ) : (
            <a href={href} title={name}>
              {name}
            </a>
          )}
          <div className="strip-line" role="img" aria-label={`${name}: ${description}`}>
            {marks.map(({ ms, title, isPlanned = false }) => (
              <i key={`${ms} ${title}`} data-planned={isPlanned} title={title} style={{ left: leftOf(ms) }} />
            ))}
          </div>
          <span title={description}>{description}</span>
        </div>
      ))}
      <div className="strip-row strip-ticks" aria-hidden="true">
        <span />
        <div>
          {ticks.map((ms) => (
            <span key={ms} style={{ left: leftOf(ms) }}>
              {formatClockShort(ms)}
            </span>
          ))}
          {isLive && <span className="strip-now">now</span>}
        </div>
        <span />
      </div>
    </div>
  )
}
