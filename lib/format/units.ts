import { dayMs, hourMs, minuteMs } from '../core/time/lengths'
import { localOccurrences, localOffsetMs } from '../core/time/localOccurrences'
import type { TimeSpan } from '../core/time/timeSpan'

/**
 * Formats numbers, sizes, durations and times for display. Numbers, sizes and times have an `exact…` formatter for
 * tooltips. Callers handle null, because the text for an unknown value depends on the context.
 */

/** Adds thousands separators. It avoids `Intl.NumberFormat` where it can, because creating one delays page load. */
const grouped = {
  format(value: number): string {
    const [, sign = '', integer = '', fraction = ''] = /^(-?)(\d+)(\.\d+)?$/.exec(String(value)) ?? []
    if (integer === '') return value.toLocaleString('en-US', { maximumFractionDigits: 20 })
    return sign + integer.replace(/\B(?=(?:\d{3})+$)/g, ',') + fraction
  },
}

/** Rounds to three significant figures and adds thousands separators: 0.2, 41.9, 1,240, 41,900. */
export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return 'not a number'
  return grouped.format(roundTo3(value))
}

export function exactNumber(value: number): string {
  return grouped.format(value)
}

function roundTo3(value: number): number {
  return value === 0 ? 0 : Number(value.toPrecision(3))
}

/** Counts are never abbreviated, so that the same count reads the same everywhere. */
export const formatCount = (value: number): string => grouped.format(Math.round(value) || 0)

const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'] as const

/** Returns the number and unit separately. `unitOf` selects the unit, so both sizes in "5.9 of 8 GiB" can share it. */
export function splitBytes(bytes: number, unitOf = bytes): { readonly amount: string; readonly unit: string } {
  const power = Math.min(byteUnits.length - 1, Math.max(0, Math.floor(Math.log2(Math.max(1, Math.abs(unitOf))) / 10)))
  const scaled = bytes / 1024 ** power
  const digits = power === 0 ? 0 : Math.abs(scaled) >= 100 ? 0 : 1
  return { amount: grouped.format(Number(scaled.toFixed(digits))), unit: byteUnits[power] ?? 'B' }
}

export function formatBytes(bytes: number): string {
  const { amount: figure, unit } = splitBytes(bytes)
  return `${figure} ${unit}`
}

export function exactBytes(bytes: number): string {
  return `${grouped.format(Math.round(bytes))} B`
}

const SECOND_MS = 1000

/** 0.4 ms, 18 ms, 1.84 s, 12 min 10 s, 3 h 41 min, 3 days. */
export function formatDuration(ms: number): string {
  const abs = Math.abs(ms)
  if (abs < SECOND_MS) return `${grouped.format(abs < 10 ? Number(abs.toFixed(1)) : Math.round(abs))} ms`
  if (abs < minuteMs) return `${grouped.format(Number((abs / SECOND_MS).toPrecision(3)))} s`
  if (abs < hourMs) return formatTwoUnits(abs, minuteMs, 'min', SECOND_MS, 's')
  if (abs < dayMs) return formatTwoUnits(abs, hourMs, 'h', minuteMs, 'min')
  const days = Math.floor(abs / dayMs)
  return `${grouped.format(days)} ${days === 1 ? 'day' : 'days'}`
}

function formatTwoUnits(ms: number, big: number, bigUnit: string, small: number, smallUnit: string): string {
  const whole = Math.floor(ms / big)
  const rest = Math.floor((ms - whole * big) / small)
  return rest === 0 ? `${whole} ${bigUnit}` : `${whole} ${bigUnit} ${rest} ${smallUnit}`
}

/** Formats a rounded duration: 2 min 30 s, 40 min, 3 h 41 min, 25 days. */
export function formatRoundedDuration(ms: number): string {
  const abs = Math.abs(ms)
  if (abs === 0) return '0 s'
  if (abs < 10 * minuteMs) return formatDuration(abs)
  if (abs < dayMs) return formatDuration(Math.round(abs / minuteMs) * minuteMs)
  return formatDuration(Math.round(abs / dayMs) * dayMs)
}

/** Formats a duration with its largest unit only, for narrow columns and timers: 41 min, 3 h, 6 days. */
export function formatSpan(ms: number): string {
  const abs = Math.abs(ms)
  if (abs < minuteMs) return `${Math.floor(abs / SECOND_MS)} s`
  if (abs < hourMs) return `${Math.floor(abs / minuteMs)} min`
  if (abs < dayMs) return `${Math.floor(abs / hourMs)} h`
  const days = Math.floor(abs / dayMs)
  return `${days} ${days === 1 ? 'day' : 'days'}`
}

/** Formats recording lag. Short lags show tenths of a second (0.2 s), so that a live page visibly updates. */
export function formatLag(ms: number): string {
  if (ms < 50) return '< 0.1 s'
  return ms < 10 * SECOND_MS ? `${(ms / SECOND_MS).toFixed(1)} s` : formatSpan(ms)
}

export function formatShare(share: number): string {
  const percent = share * 100
  if (percent > 0 && percent < 1) return '< 1%'
  return `${Math.round(percent)}%`
}

/** The period in which a rate has no leading zeros: 0.000833 per second is 3 per hour. `least` is the lowest per second. */
export function ratePeriod(perSecond: number, least = 0.01): { readonly unit: string; readonly seconds: number } {
  const abs = Math.abs(perSecond)
  if (abs === 0 || abs >= least) return { unit: '/s', seconds: 1 }
  return abs * 3600 >= 1 ? { unit: '/h', seconds: 3600 } : { unit: '/day', seconds: 86_400 }
}

/** 41.9/s, 3/h, or with a noun, 3 changes/h. */
export function formatRate(perSecond: number, noun = ''): string {
  const { unit, seconds } = ratePeriod(perSecond)
  return `${formatNumber(perSecond * seconds)}${noun && ` ${noun}`}${unit}`
}

function formatByteRate(perSecond: number): string {
  const { unit, seconds } = ratePeriod(perSecond, 1)
  return `${formatBytes(perSecond * seconds)}${unit}`
}

/** Formats a value in a unit of the API. There is no space before `/s`. */
export function formatMetric(value: number, unit: string): string {
  switch (unit) {
    case 'bytes':
      return formatBytes(value)
    case 'bytes/s':
      return formatByteRate(value)
    case 'seconds':
      return formatDuration(value * SECOND_MS)
    case 'hours':
      return formatDuration(value * hourMs)
    case 'days':
      return formatDuration(value * dayMs)
    case '1/s':
      return formatRate(value)
    case 'ratio':
      return formatShare(value)
    case 'count':
      // Counts over a time window are estimates, so they are rounded. Values below 1 are averages and keep decimals.
      return Math.abs(value) < 1 ? formatNumber(value) : formatCount(value)
    default:
      return unit === '' ? formatNumber(value) : `${formatNumber(value)} ${unit}`
  }
}

const padTwoDigits = (n: number) => String(n).padStart(2, '0')

let zone: 'local' | 'utc' = 'local'

/** Sets the time zone of the formatters below. Call it only in the browser: on the server, it affects all users. */
export function setTimeZone(chosen: typeof zone): void {
  zone = chosen
}
export const timeZone = () => zone

export const zoneOffsetMs = (ms: number): number => (zone === 'utc' ? 0 : localOffsetMs(ms))

/** A date whose UTC fields are the time in the chosen zone. */
const wallClock = (ms: number) => new Date(ms + zoneOffsetMs(ms))

/** Returns the one or two instants at which a clock in the chosen zone reads as it does at `ms`. */
export const occurrencesOf = (ms: number): readonly number[] => (zone === 'utc' ? [ms] : localOccurrences(ms))

export const isRepeatedTime = (ms: number): boolean => occurrencesOf(ms).length > 1

/** GMT+2, GMT-3:30 */
export function formatOffset(ms: number): string {
  const offsetMs = zoneOffsetMs(ms)
  const minutes = Math.round(Math.abs(offsetMs) / minuteMs)
  const rest = minutes % 60 === 0 ? '' : `:${padTwoDigits(minutes % 60)}`
  return `GMT${offsetMs < 0 ? '-' : '+'}${Math.floor(minutes / 60)}${rest}`
}

/** A time that occurs twice gets its offset. */
function clockText(ms: number, fields: 2 | 3): string {
  const d = wallClock(ms)
  const text = [d.getUTCHours(), d.getUTCMinutes(), d.getUTCSeconds()].slice(0, fields).map(padTwoDigits).join(':')
  return isRepeatedTime(ms) ? `${text} ${formatOffset(ms)}` : text
}

/** 14:02:11, or 02:30:06 GMT+2 */
export const formatClock = (ms: number): string => clockText(ms, 3)

/** 14:02, or 02:30 GMT+2 */
export const formatClockShort = (ms: number): string => clockText(ms, 2)

const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'] as const

/** 22 Nov */
export function formatDay(ms: number): string {
  const d = wallClock(ms)
  return `${d.getUTCDate()} ${months[d.getUTCMonth()] ?? ''}`
}

/** Returns the number of days since 1970 in the chosen time zone. */
export const dayOf = (ms: number) => Math.floor(wallClock(ms).getTime() / dayMs)

/** 14:02:11 for today, and 21 Nov 14:02:11 for another day. */
export function formatTimestamp(ms: number, nowMs: number): string {
  return withDay(formatClock(ms), ms, nowMs)
}

/** Like `formatTimestamp`, but omits the seconds if they are zero. */
export function formatTimestampShort(ms: number, nowMs: number): string {
  return withDay(shortestClock(ms), ms, nowMs)
}

const shortestClock = (ms: number) => (ms % minuteMs < SECOND_MS ? formatClockShort(ms) : formatClock(ms))

/** 14:00 to 15:30, or 6 Jan 14:00 to 9 Jan 14:00. If one end needs its day or its year, both have it. */
export function formatRange({ fromMs, toMs }: TimeSpan, nowMs: number): string {
  const yearOf = (ms: number) => wallClock(ms).getUTCFullYear()
  const ends = [fromMs, toMs]
  const hasDay = ends.some((ms) => dayOf(ms) !== dayOf(nowMs))
  const hasYear = ends.some((ms) => yearOf(ms) !== yearOf(nowMs))
  return ends
    .map((ms) => [hasDay && formatDay(ms), hasYear && yearOf(ms), shortestClock(ms)].filter(Boolean).join(' '))
    .join(' to ')
}

function withDay(clock: string, ms: number, nowMs: number): string {
  return dayOf(ms) === dayOf(nowMs) ? clock : `${formatDay(ms)} ${clock}`
}

/** 2027-01-02 01:31:00 UTC. For a sentence that the server writes, because it does not know the reader's time zone. */
export const formatUtc = (ms: number): string => `${new Date(ms).toISOString().slice(0, -5).replace('T', ' ')} UTC`

/** Formats a time with milliseconds for a tooltip. Local time comes before UTC, unless the chosen zone is UTC. */
export function exactTimestamp(ms: number): string {
  const text = (date: Date) => date.toISOString().replace('T', ' ').replace('Z', '')
  return `${zone === 'utc' ? '' : `${text(wallClock(ms))} local, `}${text(new Date(ms))} UTC`
}

/** Formats a time as the value of a `datetime-local` input. */
export const dateTimeField = (ms: number): string => wallClock(ms).toISOString().slice(0, 19)

/** Reads the value of a `datetime-local` input. NaN if it is not a time. */
export const readDateTimeField = (text: string): number => Date.parse(zone === 'utc' ? `${text}Z` : text)

/** Formats a key's version, which counts its writes. */
export function formatKeyVersion(version: string): string {
  return `version ${formatCount(Number(version))}`
}

/** "3 members", "1 member". */
export function plural(count: number, one: string, many = `${one}s`): string {
  return `${formatCount(count)} ${count === 1 ? one : many}`
}
