import { DateTime } from 'luxon'
import { dayMs } from '../../core/time/lengths'

/** Reads the timestamps of log lines. Some formats have no time zone, and journald's text also has no year. */

const dateTime = /^(\d{4})[-/](\d\d)[-/](\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,](\d{1,9}))?(Z|[+-]\d\d:?\d\d)?$/
const months = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ')
/** Every time zone's offset is a multiple of this. */
const offsetStepMs = 900_000

export interface LogTimeContext {
  readonly nowMs: number
  /** The IANA time zone for timestamps that do not specify one. The default is the zone of this process. */
  readonly timeZone?: string | undefined
  /** Receives each time that was read in the zone of this process. */
  readonly onAssumed?: (ms: number) => void
}

/** `nearMs` is the time added by a container runtime or journald. It is used to infer a missing time zone. */
export function readLogTime(text: string, context: LogTimeContext, nearMs?: number): number | undefined {
  // etcd's own format needs no conversion.
  if (/^2\d{3}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3,9}Z$/.test(text)) return Date.parse(text) || undefined
  const [, year, month, day, time, fraction = '', zone] = dateTime.exec(text) ?? []
  if (year === undefined) return undefined
  const offset = zone?.replace(/(\d\d)(\d\d)$/, '$1:$2') ?? 'Z'
  const ms = Date.parse(`${year}-${month}-${day}T${time}.${fraction.slice(0, 3).padEnd(3, '0')}${offset}`)
  if (!(ms > 0)) return undefined
  if (zone !== undefined) return ms
  if (nearMs !== undefined) return ms + Math.round((nearMs - ms) / offsetStepMs) * offsetStepMs
  const atMs = ms - offsetOf(ms, context.timeZone)
  if (context.timeZone === undefined) context.onAssumed?.(atMs)
  return atMs
}

export function lacksZone(stamp: string): boolean {
  const match = dateTime.exec(stamp)
  return match !== null && match[6] === undefined
}

/** Ends a sentence that begins with the name of a log. `remedy` says how to name another zone. */
export const assumedZoneText = (zone: string, remedy: string): string =>
  `has times with no time zone, which were read as ${zone}. If etcd's machine has another zone, ${remedy}.`

/** Reads `Jan 10 07:55:33` as its most recent occurrence. The month must be in English. */
export function readSyslogTime(text: string, context: LogTimeContext): number | undefined {
  const [name = '', day = '', time] = text.split(/ +/)
  const date = `${String(months.indexOf(name.toLowerCase().replace('.', '')) + 1).padStart(2, '0')}-${day.padStart(2, '0')} ${time}`
  const year = new Date(context.nowMs + dayMs).getUTCFullYear()
  const ms = readLogTime(`${year}-${date}`, context)
  return ms !== undefined && ms <= context.nowMs + dayMs ? ms : readLogTime(`${year - 1}-${date}`, context)
}

/** Consecutive lines nearly always share an offset, and looking it up takes longer than parsing a line. */
let last = { key: '', offsetMs: 0 }

/** `wallMs` is the reading of a clock in the zone, as if it were UTC. */
function offsetOf(wallMs: number, timeZone = 'system'): number {
  const key = `${timeZone} ${Math.floor(wallMs / offsetStepMs)}`
  if (key !== last.key) {
    const zoned = DateTime.fromMillis(wallMs, { zone: 'utc' }).setZone(timeZone, { keepLocalTime: true })
    last = { key, offsetMs: wallMs - zoned.toMillis() }
  }
  return last.offsetMs
}
