import { hash } from 'node:crypto'
import type { LogFields } from '../../contract/clusters/etcdLog'
import { SkippedRecords } from '../../core/parse/skippedRecords'
import type { LogEntry } from '../../store'
import { classify } from './classify'
import { type LogRecord, recordAfterPrefix, recordOf } from './formats'
import { usualLevel } from './messages'
import { embedsEtcd, isEtcd, isEtcdExit, isEtcdTool, isFromClient, isFromServer, isRke2 } from './programs'
import { maxDetails, scrub, startOf, withoutQuoted } from './scrub'
import { Sections } from './sections'
import { flagErrorOf, rejectedConfiguration, withoutValues } from './startErrors'
import { trackTemporaryEtcd } from './temporaryEtcd'
import { type LogTimeContext, lacksZone } from './times'
import { joinRows, jsonObjectOf, type Unwrapped, unwrap } from './wrappers'

export interface ParsedLines {
  readonly entries: LogEntry[]
  readonly lines: number
  /** Lines in no known format. Their text is not kept, because it could contain anything. */
  readonly unrecognized: number
  /** Lines that are neither an entry nor skipped: empty ones, markers, stack traces and the parts of a split line. */
  readonly withoutMessage: number
}

export interface LogParser {
  /** The Pods, containers, files or hosts to which prefixes and markers have attributed etcd's lines so far. */
  readonly origins: ReadonlyMap<string, 'prefix' | 'section' | 'host'>
  /** The lines that gave no entry so far, apart from empty lines and stack traces. */
  readonly skipped: SkippedRecords
  /** Why lines were not recognized so far, if the cause is known. */
  advice(): string | null
  /** The zone of this process, once the time of an entry has depended on it. */
  assumedZone(): string | null
  /**
   * Parses the next lines of the log. Set `isLive` if they were written just now, so that a line without a timestamp
   * gets the current time instead of the previous line's.
   */
  parse(lines: readonly string[], nowMs: number, isLive?: boolean): ParsedLines
}

/** A transaction's line has about 100 bytes per operation, so this is far more than etcd writes. */
export const maxLogLineLength = 1024 * 1024
export const tooLongLine = 'of more than 1 MiB'
const reasons = {
  unrecognized: 'in no known format',
  otherLog: "outside the member's log",
  otherProgram: 'of other programs',
  temporary: 'of the temporary etcd that k3s and RKE2 run at a restart',
  debug: 'at the debug level',
} as const
type Unread = keyof typeof reasons | 'ignored'
const maxStackFrames = 8
const maxNames = 100
/** By default, etcd logs `request stats` only for calls slower than this. At debug level, it logs every call. */
const slowCallMs = 300

const panicStart =
  /^(panic: |fatal error: |runtime: (out of memory|cannot allocate)|SIG[A-Z]{3,4}: |unexpected fault address)/
const stackFrame = /^((?:[\w.-]+\/)*[\w-]+\.[\w.*()[\]-]+?)(\([^()]*\))?$/
const stackLine =
  /^(\s|goroutine \d|created by |panic\(|\[signal |PC=|-----|runtime stack:|exit status \d|\.\.\.|[a-z\d]{2,6} +0x)|^[\w.-]+[/.][\w./*()[\]-]+\(.*\)$/
/** journalctl's notes, etcd's usage text, 3.4's notice about its logger, and the lines of the components in k3s. */
const otherOutput = /^(-- |Usage:$|\[WARNING\] Deprecated|[IWEF]\d{4} \d\d:|time="|Trace\[\d)/

export interface LogParserOptions {
  readonly member: string
  readonly timeZone?: string | undefined
  /** In a merged log, only the lines of this origin are read. */
  readonly origin?: string | undefined
  /** Omits the digests and the text of requests and failed probes, which take most of the time. Such entries must not be stored. */
  readonly isSurvey?: boolean
}

/** Creates the parser for one member's log. It is stateful, because a line or a panic can span several calls. */
export function createLogParser(options: LogParserOptions): LogParser {
  const { member, timeZone, origin, isSurvey = false } = options
  const origins = new Map<string, 'prefix' | 'section' | 'host'>()
  const [sections, skipped] = [new Sections(), new SkippedRecords()]
  /** Processes and containers with other names that have written etcd's lines, such as `docker run` in a unit. */
  const launchers = new Set<string>()
  const partial = new Map<string | undefined, string>()
  const isFromTemporaryEtcd = trackTemporaryEtcd()
  let previous: { atMs: number; stamp: string } | null = null
  /** The fields of the panic or fatal line whose stack trace follows. */
  let crash: LogFields | null = null
  /** etcd logs these settings just before the line that has all others. */
  let peerFiles: Record<string, string> = {}
  let advice: string | null = null
  /** The times in the current line that were read in the zone of this process. */
  let assumedMs: number[] = []
  /** Whether the time of the current line's entry is one of them. */
  let isZoneAssumed = false
  let hasAssumedZone = false

  /** Joins the parts of a line that a container runtime has split. Returns null until the last part. */
  function join(part: Unwrapped): Unwrapped | null {
    const start = partial.get(part.stream)
    if (start === undefined && !part.isPartial) return part
    const text = ((start ?? '') + part.text).slice(0, maxLogLineLength)
    if (!part.isPartial) partial.delete(part.stream)
    else if (part.stream === undefined || /^std(out|err)$/.test(part.stream)) partial.set(part.stream, text)
    return part.isPartial ? null : { ...part, text, json: jsonObjectOf(text) }
  }

  function entryOf(
    line: Unwrapped,
    record: LogRecord,
    parsed: ReturnType<typeof classify>,
    fallbackMs: number,
  ): LogEntry {
    const knownMs = record.atMs ?? line.atMs
    // A time without a zone takes the zone of its wrapper.
    isZoneAssumed =
      assumedMs.includes(line.atMs ?? knownMs ?? Number.NaN) &&
      (record.atMs === undefined || lacksZone(record.stamp ?? ''))
    hasAssumedZone ||= isZoneAssumed
    if (knownMs === undefined) parsed.fields.isTimeEstimated = true
    const stamp = record.stamp ?? String(line.atMs ?? previous?.stamp)
    if (knownMs !== undefined) previous = { atMs: knownMs, stamp }
    const { kind, message, fields } = parsed
    const digest = isSurvey ? 0 : digestOf(member, stamp, message, identifying(kind, fields))
    // This is no part of the digest, because the same line can arrive again with a zone.
    if (isZoneAssumed) fields.isTimeEstimated = true
    return { atMs: knownMs ?? Math.floor(fallbackMs), member, level: record.level, kind, message, fields, digest }
  }

  function isFromOtherProgram({ container, program, pid }: Unwrapped, record: LogRecord | null): boolean {
    if (record !== null && isFromClient(record)) return true
    const name = (container ?? program)?.slice(0, 200)
    if (name === undefined || isEtcd(name)) return false
    if (isRke2(name)) return true
    if (embedsEtcd(name)) return record !== null && record.caller === undefined
    if (record !== null && isFromServer(record) && !isEtcdTool(name)) {
      if (launchers.size >= maxNames) launchers.clear()
      launchers.add(`${name} ${pid}`)
    }
    return !launchers.has(`${name} ${pid}`)
  }

  function read(line: Unwrapped, context: LogTimeContext, fallbackMs: number): LogEntry | Unread {
    const { text, program } = line
    if (text.trim() === '') return 'ignored'
    if (sections.current === null || (origin !== undefined && (line.origin ?? line.host) !== origin)) return 'otherLog'
    const plain = (kind: 'panic' | 'fatal' | 'process-exited', level: 'fatal' | 'error', safeText?: string) => {
      const message = safeText ?? scrub(withoutQuoted(text))
      return entryOf(line, { atMs: undefined, level, message }, { kind, message, fields: {} }, fallbackMs)
    }
    if (program === 'systemd' || program === 'init.scope' || program === 'kernel')
      return isEtcdExit(text) ? plain('process-exited', 'error') : 'otherProgram'
    // Under systemd, etcd 3.4 logs plain text without a time or level. The journal provides both.
    const hasPlainText = program === 'etcd' || program === 'etcd.service'
    let record = recordOf(line, context)
    if (record === null && !hasPlainText && !otherOutput.test(text) && !panicStart.test(text)) {
      record = recordAfterPrefix(line, context)
      if (record !== null && !isFromServer(record) && !isFromClient(record)) record = null
    }
    if (isFromOtherProgram(line, record)) return 'otherProgram'
    if (isFromTemporaryEtcd(line, record)) return 'temporary'
    const hasLevel = record !== null || line.level !== undefined
    if (record === null) {
      if (otherOutput.test(text)) return 'otherProgram'
      const flagError = flagErrorOf(text)
      if (flagError !== null) return plain('fatal', 'fatal', flagError)
      if (panicStart.test(text)) {
        const entry = plain('panic', 'fatal')
        crash = entry.fields
        return entry
      }
      const frame = text.length > 500 ? undefined : stackFrame.exec(text)?.[1]
      if (frame !== undefined && crash !== null) addFrame(crash, frame)
      if (text.trimStart().startsWith('{')) return 'unrecognized'
      if (stackLine.test(text.slice(0, 500)) || frame?.includes('/') || (frame !== undefined && crash !== null))
        return 'ignored'
      if (!hasPlainText) return 'unrecognized'
      record = { atMs: undefined, level: line.level ?? 'info', message: text }
    }
    if (record.level === 'debug' && record.message !== 'request stats') return 'debug'
    if (rejectedConfiguration.test(record.message)) record = withoutValues(record)
    const parsed = classify(record, isSurvey && record.level !== 'debug')
    if (!hasLevel) record = { ...record, level: usualLevel(parsed.kind) }
    if (record.level === 'debug' && (parsed.fields.tookMs ?? 0) < slowCallMs) return 'debug'
    // Many programs log JSON with a level and a message. etcd adds the source file, and a crash must come from its code.
    const isDoubtful = record.level === 'fatal' || (record.caller === undefined && parsed.kind === 'other')
    if (record.fields && isDoubtful && !isFromServer(record) && !isEtcd(line.container ?? program ?? ''))
      return 'unrecognized'
    const from = line.origin ?? line.host
    if (from !== undefined && origins.size < maxNames)
      origins.set(from, sections.current ? 'section' : line.origin === undefined ? 'host' : 'prefix')
    crash = record.level === 'fatal' ? parsed.fields : null
    const entry = entryOf(line, record, parsed, fallbackMs)
    if (record.message === 'starting with peer TLS') peerFiles = peerFilesOf(record.fields?.['tls-info'])
    if (entry.kind === 'starting' && entry.fields.details) {
      Object.assign(entry.fields.details, peerFiles)
      peerFiles = {}
    }
    return entry
  }

  return {
    origins,
    skipped,
    advice: () => advice,
    assumedZone: () => (hasAssumedZone ? Intl.DateTimeFormat().resolvedOptions().timeZone : null),
    parse(lines, nowMs, isLive = false) {
      const context = { nowMs, timeZone, onAssumed: (ms: number) => assumedMs.push(ms) }
      const entries: LogEntry[] = []
      let [unrecognized, skippedLines] = [0, 0]
      for (let next = 0; next < lines.length;) {
        const raw = (lines[next++] ?? '').replace(/^\ufeff|\r$/g, '')
        if (sections.take(raw)) continue
        assumedMs = []
        const line =
          raw.length > maxLogLineLength ? undefined : join(Object.assign(unwrap(raw, context), sections.current))
        if (line === null) continue
        const joined = line && joinRows(line, lines, next, context)
        next += joined?.addedRows ?? 0
        const result = line && read(joined?.line ?? line, context, isLive ? nowMs : (previous?.atMs ?? nowMs))
        // The previous line's time would be wrong for a line that states another.
        const isUndated =
          typeof result === 'object' && result.fields.isTimeEstimated && !isZoneAssumed && line?.hasUnknownDate
        if (isUndated) advice = 'Month names must be in English. Export the log again with journalctl -o json --all.'
        if (typeof result === 'object' && !isUndated) entries.push(result)
        else if (result !== 'ignored') {
          const reason = typeof result === 'string' ? result : 'unrecognized'
          skipped.add('line', result === undefined ? tooLongLine : reasons[reason])
          skippedLines++
          if (reason === 'unrecognized') unrecognized++
        }
      }
      if (unrecognized > 0 && lines.some((line) => /"MESSAGE" ?: ?null/.test(line)))
        advice = 'journalctl omitted messages above 4,096 bytes. Export the log again with --all.'
      return {
        entries,
        lines: lines.length,
        unrecognized,
        withoutMessage: lines.length - entries.length - skippedLines,
      }
    },
  }
}

/** Omits the fields that earlier releases did not read, so that a line which they stored is recognized again. */
function identifying(kind: LogEntry['kind'], fields: LogFields): LogFields {
  if (kind === 'starting' && fields.details)
    return { ...fields, details: Object.fromEntries(Object.entries(fields.details).slice(0, maxDetails)) }
  if (kind !== 'configuration' && kind !== 'member-added' && kind !== 'peer-removed') return fields
  const { peer, voters, learners, ...rest } = fields
  return rest
}

function digestOf(member: string, stamp: string, message: string, fields: LogFields): number {
  // A reader may not be allowed to see the key, user or client host. A digest of them could confirm a guess.
  const stored = Object.assign({}, fields, { key: undefined, prefix: undefined, user: undefined, remote: undefined })
  // Earlier releases stored only the start of a long text, and their lines must be recognized again.
  if (stored.error !== undefined) stored.error = startOf(stored.error)
  const identity = JSON.stringify([member, stamp, startOf(message), stored, fields.remote?.split(':').at(-1)])
  return Number.parseInt(hash('sha256', identity).slice(0, 12), 16)
}

function peerFilesOf(info: unknown): Record<string, string> {
  const files = String(info).matchAll(/(?:^|, )(cert|trusted-ca) = ([^,]{1,200})(?=,)/g)
  return Object.fromEntries([...files].map(([, name, file = '']) => [`peer-${name}-file`, scrub(file)]))
}

function addFrame(fields: LogFields, frame: string): void {
  const frames = fields.stack?.split('\n') ?? []
  if (frames.length < maxStackFrames) fields.stack = [...frames, frame].join('\n')
}
