import type { ChannelInput, Severity } from '../../contract'
import { dayMs } from '../../core/time/lengths'

/**
 * Quiet hours use the wall-clock time of their time zone, so daylight saving time needs no special case. An hour that
 * the clock change skips does not extend them, and an hour that it repeats is quiet both times.
 */
type Hours = ChannelInput['quietHours'][number]

/** Quiet hours have a resolution of one minute, so a muted alert is checked again at the next full minute. */
export const quietStepMs = 60_000

export function isQuiet(hours: readonly Hours[], severity: Severity, nowMs: number): boolean {
  return hours.some((one) => !(one.exceptCritical && severity === 'critical') && covers(one, nowMs))
}

/** Returns when the alert may be sent: `nowMs` outside quiet hours, or null if they do not end within a week. */
export function quietUntil(hours: readonly Hours[], severity: Severity, nowMs: number): number | null {
  if (!isQuiet(hours, severity, nowMs)) return nowMs
  for (let atMs = nowMs - (nowMs % quietStepMs); atMs <= nowMs + 7 * dayMs; atMs += quietStepMs) {
    if (!isQuiet(hours, severity, atMs)) return atMs
  }
  return null
}

/** A range that passes midnight belongs to the day on which it starts. If `from` equals `to`, it lasts 24 hours. */
function covers({ days, from, to, timeZone }: Hours, nowMs: number): boolean {
  const { day, minute } = wallClock(timeZone, nowMs)
  const begin = minutesOf(from)
  const end = minutesOf(to)
  const on = (which: number) => days.length === 0 || days.includes(which)
  if (begin < end) return on(day) && minute >= begin && minute < end
  return (on(day) && minute >= begin) || (on((day + 6) % 7) && minute < end)
}

function minutesOf(clock: string): number {
  return Number(clock.slice(0, 2)) * 60 + Number(clock.slice(3))
}

const weekdays = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat']
const formats = new Map<string, Intl.DateTimeFormat>()

function wallClock(timeZone: string, atMs: number): { day: number; minute: number } {
  let format = formats.get(timeZone)
  if (format === undefined) {
    const options = { weekday: 'short', hour: '2-digit', minute: '2-digit', hourCycle: 'h23' } as const
    format = new Intl.DateTimeFormat('en-US', { ...options, timeZone })
    formats.set(timeZone, format)
  }
  const parts = Object.fromEntries(format.formatToParts(atMs).map(({ type, value }) => [type, value]))
  return { day: weekdays.indexOf(parts.weekday ?? ''), minute: Number(parts.hour) * 60 + Number(parts.minute) }
}
