import type { EtcdLogLevel } from '../../contract/clusters/logKinds'
import type { JsonObject } from '../../core/json/jsonObject'
import { type LogTimeContext, readLogTime, readSyslogTime } from './times'

/** Removes the prefixes and JSON envelopes that container runtimes, journald and log shippers add to a line. */

export interface Unwrapped {
  readonly text: string
  /** The text as JSON, if it is an object. */
  readonly json?: JsonObject | undefined
  readonly atMs?: number | undefined
  /** True if the line was split and continues in the next part of the same stream. */
  readonly isPartial?: boolean | undefined
  readonly stream?: string | undefined
  /** The program and the level that journald recorded. */
  readonly program?: string | undefined
  readonly level?: EtcdLogLevel | undefined
}

const isoTime = String.raw`\d{4}-\d\d-\d\dT[\d:.]{8,18}(?:Z|[+-][\d:]{4,5})`
const cri = new RegExp(`^(${isoTime}) (stdout|stderr) ([FP])(?: |$)`)
const journal = new RegExp(
  String.raw`^(?:(${isoTime})|([A-Z][a-z]{2} [ \d]\d [\d:.]{8,15})) \S{1,255} ([\w.@/-]{1,64})(?:\[\d+\]:|(?<=etcd):)(?: |$)`,
)
const timestamped = new RegExp(`^(${isoTime})(?: |$)`)
const podPrefix = /^\[pod\/[^\]\s]{1,400}\] /
const priorities: readonly EtcdLogLevel[] = ['fatal', 'fatal', 'fatal', 'error', 'warn', 'info', 'info', 'debug']
/** Wrappers can nest: a log shipper's record can contain a container runtime's line, which contains a journald line. */
const maxDepth = 4

export function jsonObjectOf(text: string): JsonObject | undefined {
  if (!text.startsWith('{')) return undefined
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

export function unwrap(line: string, context: LogTimeContext): Unwrapped {
  let outer: Unwrapped = { text: line }
  for (let depth = 0; depth < maxDepth && !outer.isPartial; depth++) {
    const json = jsonObjectOf(outer.text)
    const inner = json === undefined ? unwrapText(outer.text, context) : unwrapRecord(json, context)
    if (inner === null) return { ...outer, json, atMs: outer.atMs ?? (json && timeOf(json, context)) }
    outer = { ...outer, ...inner, atMs: inner.atMs ?? outer.atMs }
  }
  return outer
}

function unwrapText(line: string, context: LogTimeContext): Unwrapped | null {
  const match = cri.exec(line)
  if (match !== null) {
    const [prefix, time = '', stream, flag] = match
    return { text: line.slice(prefix.length), atMs: readLogTime(time, context), stream, isPartial: flag === 'P' }
  }
  const [header, iso, syslog = '', program] = journal.exec(line) ?? []
  if (header !== undefined) {
    const atMs = iso === undefined ? readSyslogTime(syslog, context) : readLogTime(iso, context)
    return { text: line.slice(header.length), atMs, program }
  }
  const [prefix, time = ''] = timestamped.exec(line) ?? podPrefix.exec(line) ?? []
  return prefix === undefined ? null : { text: line.slice(prefix.length), atMs: readLogTime(time, context) }
}

/** Reads the JSON of Docker, journalctl, Fluent Bit (`log`, `date`) and Vector (`message`, `timestamp`). */
function unwrapRecord(record: JsonObject, context: LogTimeContext): Unwrapped | null {
  if (typeof record.msg === 'string' && 'level' in record) return null
  const content = record.MESSAGE ?? record.log ?? record.message
  const text = Array.isArray(content) ? Buffer.from(content.filter(Number.isInteger)).toString() : content
  if (typeof text !== 'string') return null
  const program = record.SYSLOG_IDENTIFIER ?? record._COMM
  // Docker ends every complete line with a line break. A shipper removes it, and adds fields of its own.
  const isDocker = 'log' in record && 'time' in record && Object.keys(record).every((key) => dockerKeys.has(key))
  return {
    text: text.replace(/\r?\n$/, ''),
    atMs: timeOf(record, context),
    stream: typeof record.stream === 'string' ? record.stream : undefined,
    isPartial: isDocker ? !text.endsWith('\n') : (record._p ?? record.logtag) === 'P',
    program: typeof program === 'string' ? program : undefined,
    level: priorities[Number(record.PRIORITY)],
  }
}

const dockerKeys = new Set(['log', 'stream', 'time', 'attrs'])

function timeOf(record: JsonObject, context: LogTimeContext): number | undefined {
  if (record.__REALTIME_TIMESTAMP !== undefined) return secondsToMs(Number(record.__REALTIME_TIMESTAMP) / 1e6)
  const time = record.time ?? record.timestamp ?? record['@timestamp'] ?? record.date
  return typeof time === 'number'
    ? secondsToMs(time)
    : typeof time === 'string'
      ? readLogTime(time, context)
      : undefined
}

export const secondsToMs = (seconds: number): number | undefined =>
  seconds > 0 && seconds < 1e11 ? Math.floor(Math.round(seconds * 1e6) / 1e3) : undefined
