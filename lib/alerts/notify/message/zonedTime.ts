export type TimeFormat = (ms: number) => string

const formats = new Map<string, Intl.DateTimeFormat>()

function partsOf(ms: number, timeZone: string) {
  const format =
    formats.get(timeZone) ??
    new Intl.DateTimeFormat('en-GB', { timeZone, dateStyle: 'short', timeStyle: 'long', hourCycle: 'h23' })
  formats.set(timeZone, format)
  const { year, month, day, hour, minute, second, timeZoneName } = Object.fromEntries(
    format.formatToParts(ms).map(({ type, value }) => [type, value]),
  )
  return { date: `${year}-${month}-${day}`, clock: `${hour}:${minute}:${second} ${timeZoneName}` }
}

/** Formats times as "04:18:36 CET". Each has its zone, because the offset can change within one message. */
export function clockIn(timeZone = 'UTC'): TimeFormat {
  return (ms) => partsOf(ms, timeZone).clock
}

/** Formats times as "2026-03-01 04:18:36 CET". */
export function dateTimeIn(timeZone = 'UTC'): TimeFormat {
  return (ms) => {
    const { date, clock } = partsOf(ms, timeZone)
    return `${date} ${clock}`
  }
}
