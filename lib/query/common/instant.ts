import { ScopeError } from '../../core/errors'
import { readDuration } from '../../core/quantity'
import { readTime } from '../../core/typedTime'

/** Times and durations of requests, made into milliseconds. What names no zone is UTC, as all answers are. */

/** Any time that lib/core/typedTime reads. Rejects with BAD_REQUEST. */
export function parseInstant(text: string, nowMs: number, parameter: string): number {
  const read = readTime(text, { nowMs, zone: 'utc', isEnd: parameter === 'to' || parameter === 'endsAt' })
  if ('value' in read) return read.value
  throw new ScopeError('BAD_REQUEST', `${parameter} ${read.fault}.`, { subject: parameter })
}

/** Both ends of a range; `from` must lie before `to`. */
export function parseRange(range: { from: string; to: string }, nowMs: number): { fromMs: number; toMs: number } {
  const fromMs = parseInstant(range.from, nowMs, 'from')
  const toMs = parseInstant(range.to, nowMs, 'to')
  if (fromMs >= toMs) throw new ScopeError('BAD_REQUEST', 'from must be before to.', { subject: 'from' })
  return { fromMs, toMs }
}

/** Milliseconds, or a duration with its units: `500`, `30s`, `5 min`. Rejects with BAD_REQUEST. */
export function parseDurationMs(text: string, parameter: string): number {
  const read = readDuration(/^\d{1,12}$/.test(text) ? `${text}ms` : text)
  const fault = 'fault' in read ? read.fault : read.value > 0 ? null : 'must be greater than zero'
  if ('value' in read && fault === null) return read.value
  throw new ScopeError('BAD_REQUEST', `${parameter} ${fault}.`, { subject: parameter })
}

/** RFC 3339, UTC, milliseconds. */
export function timeOf(ms: number): string {
  return new Date(ms).toISOString()
}

export function timeOrNull(ms: number | null): string | null {
  return ms === null ? null : timeOf(ms)
}
