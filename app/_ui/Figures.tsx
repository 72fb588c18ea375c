'use client'

import {
  exactBytes,
  exactNumber,
  exactTimestamp,
  formatBytes,
  formatClock,
  formatCount,
  formatDuration,
  formatSpan,
  formatTimestamp,
  isRepeatedTime,
} from '../_client/format'
import { serverNowMs } from '../_client/serverClock'
import { useTimeZone } from '../_client/useTimeZone'

/** Components for sizes, durations and times. They use readable units, and show the exact value on hover. */

const Unknown = () => <span className="dim">unknown</span>

export function Bytes({ value }: { value: number | null }) {
  if (value === null) return <Unknown />
  return <span title={exactBytes(value)}>{formatBytes(value)}</span>
}

export function Count({ value }: { value: number | null }) {
  if (value === null) return <Unknown />
  return <span>{formatCount(value)}</span>
}

export function Duration({ ms }: { ms: number | null }) {
  if (ms === null) return <Unknown />
  return <span title={`${exactNumber(ms)} ms`}>{formatDuration(ms)}</span>
}

/** A revision is an identifier, so it has no separators, as in etcdctl and kubectl. */
export function Revision({ value }: { value: string | null }) {
  if (value === null) return <Unknown />
  return <span className="rev">{value}</span>
}

export interface TimeProps {
  /** RFC 3339. */
  readonly value: string | null
  /** `clock` shows 14:02:11, and `ago` shows 41 min. `moment` is like `clock`, but adds the date unless it is today. */
  readonly as?: 'clock' | 'moment' | 'ago'
  /** The current time for `ago`, from useRange(). */
  readonly nowMs?: number
}

/** Shows a time in the selected zone, with the exact UTC time on hover. */
export function Time({ value, as = 'moment', nowMs }: TimeProps) {
  const inBrowser = useTimeZone() !== null
  if (value === null) return <Unknown />
  const ms = Date.parse(value)
  const now = nowMs ?? (inBrowser ? serverNowMs() : ms)
  const text =
    as === 'clock' ? formatClock(ms) : as === 'ago' ? formatSpan(Math.max(0, now - ms)) : formatTimestamp(ms, now)
  return (
    <time
      dateTime={value}
      className={inBrowser && as !== 'ago' && isRepeatedTime(ms) ? 'with-offset' : undefined}
      title={inBrowser ? exactTimestamp(ms) : undefined}
    >
      {inBrowser ? text : ''}
    </time>
  )
}
