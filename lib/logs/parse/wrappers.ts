import { stripVTControlCharacters } from 'node:util'
import type { EtcdLogLevel } from '../../contract/clusters/logKinds'
import { isJsonObject, type JsonObject } from '../../core/json/jsonObject'
import { unquote } from '../../core/parse/goText'
import { type LogTimeContext, readLogTime, readSyslogTime } from './times'

/** Removes the prefixes and JSON envelopes that container runtimes, journald and log shippers add to a line. */

export interface Unwrapped {
  readonly text: string
  /** The text as JSON, if it is an object. */
  readonly json?: JsonObject | undefined
  readonly atMs?: number | undefined
  /** True if syslog's date is unreadable, as when journalctl has translated the month. */
  readonly hasUnknownDate?: boolean
  /** True if the line was split and continues in the next part of the same stream. */
  readonly isPartial?: boolean | undefined
  readonly stream?: string | undefined
  /** The program and the level that journald recorded. */
  readonly program?: string | undefined
  readonly level?: EtcdLogLevel | undefined
  readonly pid?: string | undefined
  readonly container?: string | undefined
  /** The Pod, container or node in the prefix of a tool that merges several logs. */
  readonly origin?: string | undefined
  /** The host that syslog or journald recorded. Unlike `origin`, the log of a single member has it too. */
  readonly host?: string | undefined
}

const isoTime = String.raw`\d{4}-\d\d-\d\dT[\d:.]{8,18}(?:Z|[+-][\d:]{4,5})`
const cri = new RegExp(`^(${isoTime}) (stdout|stderr) ([FP])(?: |$)`)
/** The times of syslog and of journalctl's short-iso, short, short-full, short-unix and short-monotonic formats. */
const journalTime = String.raw`(?<iso>${isoTime})|(?<syslog>\S{2,8} +\d\d? [\d:.]{8,15})|[^\s:|]{1,8} (?<full>[\d-]{10} [\d:.]{8,15}) (?<zone>[\w+-]{3,6})|(?<unix>\d{10}\.\d+)|\[ *[\d.]+\]`
const journal = new RegExp(
  String.raw`^(?:<\d+>| )?(?:${journalTime}) (?<host>\S{1,255}) (?<program>[\w.@/()-]{1,100})(?:\[(?<pid>\d+)\])?:(?: |$)`,
)
const prefixes = [
  // A timestamp, unless it is the first column of etcd's console format.
  new RegExp(`^(?<time>${isoTime})(?: (?! +[a-z]{4,6}  )|$)`),
  // kubectl logs --prefix.
  /^\[pod\/(?<origin>[^\]\s/]{1,253})\/(?<container>[^\]\s]{1,63})\] /,
  // Docker Compose and Swarm.
  /^(?<origin>(?<container>[\w.@-]{1,200})) +\|(?: |$)/,
  // stern, which adds the namespace if it reads several.
  /^(?:[a-z][\da-z-]{0,62} )?(?<origin>[\w.-]{0,200}etcd[\w.-]{0,200}) (?<container>etcd) (?=\{"|\d{4}-\d\d-\d\d)/,
  // grep over several files, with or without line numbers.
  /^(?<origin>[\w./-]{1,500}\.(?:log|txt)):(?:\d+:)?(?=\{"|\d{4}-\d\d-\d\d)/,
  // talosctl logs.
  /^(?!panic:)(?<origin>[\da-z][\w.:-]{0,252}): (?=\{"|panic: |fatal error: |\d{4}-\d\d-\d\d )/,
]
/** k0s quotes each line of the programs that it runs. */
const k0s = /^time="[^"]{1,40}" level=\w+ msg="(.*)" component=etcd(?: stream=\w+)?$/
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
  // The object is changed in place, because copying it takes longer than parsing the line.
  const outer: Unwrapped = { text: line.includes('\x1b') ? stripVTControlCharacters(line) : line }
  for (let depth = 0; depth < maxDepth && !outer.isPartial; depth++) {
    const json = jsonObjectOf(outer.text)
    const inner = json === undefined ? unwrapText(outer.text, context) : unwrapRecord(json, context)
    if (json !== undefined) Object.assign(outer, writerOf(json))
    if (inner === null) return Object.assign(outer, { json, atMs: outer.atMs ?? (json && timeOf(json, context)) })
    Object.assign(outer, inner, { atMs: inner.atMs ?? outer.atMs })
  }
  return outer
}

const maxRows = 30
const maxRowLength = 2_000

/** Joins a JSON line that a terminal has wrapped. `start` is its first row, and `lines[from]` is the next one. */
export function joinRows(start: Unwrapped, lines: readonly string[], from: number, context: LogTimeContext) {
  let { text } = start
  if (start.json !== undefined || !text.startsWith('{"level"')) return null
  for (const [index, row] of lines.slice(from, from + maxRows).entries()) {
    if (row.length > maxRowLength || row.startsWith('{"level"') || unwrapText(row, context) !== null) break
    text += row.replace(/\r$/, '')
    const json = text.endsWith('}') ? jsonObjectOf(text) : undefined
    if (json !== undefined) return { line: { ...start, text, json }, addedRows: index + 1 }
  }
  return null
}

function unwrapText(line: string, context: LogTimeContext): Unwrapped | null {
  const match = cri.exec(line)
  if (match !== null) {
    const [prefix, time = '', stream, flag] = match
    return { text: line.slice(prefix.length), atMs: readLogTime(time, context), stream, isPartial: flag === 'P' }
  }
  const quoted = k0s.exec(line)?.[1]
  if (quoted !== undefined) return { text: unquote(quoted).toString(), container: 'etcd' }
  const header = journal.exec(line)
  const { iso, syslog, full, zone, unix, program = '', pid, host } = header?.groups ?? {}
  // After kubectl's timestamp, "fatal error:" looks like a host and a program without a process ID.
  if (header !== null && (iso === undefined || pid !== undefined || /^(etcd|kernel|systemd)$/.test(program))) {
    const written = iso ?? `${full}${zone === 'UTC' || zone === 'GMT' ? 'Z' : ''}`
    const atMs = syslog ? readSyslogTime(syslog, context) : (secondsToMs(Number(unix)) ?? readLogTime(written, context))
    return {
      text: line.slice(header[0].length),
      atMs,
      program,
      pid,
      host,
      hasUnknownDate: Boolean(syslog) && atMs === undefined,
    }
  }
  for (const prefix of prefixes) {
    const found = prefix.exec(line)
    if (found === null) continue
    const { time = '', ...names } = found.groups ?? {}
    return { text: line.slice(found[0].length), atMs: readLogTime(time, context), ...names }
  }
  return null
}

/** Reads the JSON of Docker, journalctl, Fluent Bit, Vector, Loki, OpenTelemetry, Cloud Logging and Talos. */
function unwrapRecord(record: JsonObject, context: LogTimeContext): Unwrapped | null {
  if ('caller' in record || (typeof record.msg === 'string' && 'level' in record)) return null
  const content =
    record.MESSAGE ?? record.log ?? record.message ?? record.line ?? record.body ?? record.textPayload ?? record.msg
  const text = Array.isArray(content) ? Buffer.from(content.filter(Number.isInteger)).toString() : content
  if (typeof text !== 'string') return null
  // Docker ends every complete line with a line break. A shipper removes it, and adds fields of its own.
  const isDocker = 'log' in record && 'time' in record && Object.keys(record).every((key) => dockerKeys.has(key))
  return {
    text: text.replace(/\r?\n$/, ''),
    atMs: timeOf(record, context),
    stream: typeof record.stream === 'string' ? record.stream : undefined,
    isPartial: isDocker ? !text.endsWith('\n') : (record._p ?? record.logtag) === 'P',
    level: priorities[Number(record.PRIORITY)],
  }
}

/** Returns the program, container, Pod and host that a shipper's record names. */
export function writerOf(record: JsonObject): Pick<Unwrapped, 'program' | 'container' | 'origin' | 'host'> {
  const program = record.SYSLOG_IDENTIFIER ?? record._COMM ?? record.ident ?? record.appname
  const host = record._HOSTNAME
  const { container_name: container = record['talos-service'], pod_name: origin } = isJsonObject(record.kubernetes)
    ? record.kubernetes
    : record
  return {
    ...(typeof program === 'string' && { program }),
    ...(typeof container === 'string' && { container }),
    ...(typeof origin === 'string' && { origin }),
    ...(typeof host === 'string' && { host }),
  }
}

const dockerKeys = new Set(['log', 'stream', 'time', 'attrs'])

function timeOf(record: JsonObject, context: LogTimeContext): number | undefined {
  if (record.__REALTIME_TIMESTAMP !== undefined) return secondsToMs(Number(record.__REALTIME_TIMESTAMP) / 1e6)
  const time = record.time ?? record.timestamp ?? record['@timestamp'] ?? record.date ?? record['talos-time']
  return typeof time === 'number'
    ? secondsToMs(time)
    : typeof time === 'string'
      ? readLogTime(time, context)
      : undefined
}

export const secondsToMs = (seconds: number): number | undefined =>
  seconds > 0 && seconds < 1e11 ? Math.floor(Math.round(seconds * 1e6) / 1e3) : undefined
