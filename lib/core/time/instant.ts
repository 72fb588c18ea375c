import { badRequest } from '../errors'
import { readDuration } from '../parse/quantity'
import { readTime } from '../parse/readTime'
import type { TimeSpan } from './timeSpan'

/** Parses the times and durations in requests to milliseconds. A time without a zone is UTC, as in all responses. */

/** Accepts every format of `readTime`. Throws BAD_REQUEST otherwise. */
export function parseInstant(text: string, nowMs: number, parameter: string): number {
  const read = readTime(text, { nowMs, zone: 'utc', isEnd: parameter === 'to' || parameter === 'endsAt' })
  if ('value' in read) return read.value
  throw badRequest(parameter, `${parameter} ${read.fault}.`)
}

/** Throws BAD_REQUEST unless `from` is before `to`. */
export function parseRange(range: { from: string; to: string }, nowMs: number): TimeSpan {
  const fromMs = parseInstant(range.from, nowMs, 'from')
  const toMs = parseInstant(range.to, nowMs, 'to')
  if (fromMs >= toMs) throw badRequest('from', 'from must be before to.')
  return { fromMs, toMs }
}

/** Parses milliseconds or a duration with a unit, such as `500`, `30s` or `5 min`. Throws BAD_REQUEST otherwise. */
export function parseDurationMs(text: string, parameter: string): number {
  const read = readDuration(/^\d{1,12}$/.test(text) ? `${text}ms` : text)
  const fault = 'fault' in read ? read.fault : read.value > 0 ? null : 'must be greater than zero'
  if ('value' in read && fault === null) return read.value
  throw badRequest(parameter, `${parameter} ${fault}.`)
}

/** Formats a time as RFC 3339 in UTC, with milliseconds. */
export function timeOf(ms: number): string {
  return new Date(ms).toISOString()
}

export function timeOrNull(ms: number | null): string | null {
  return ms === null ? null : timeOf(ms)
}
