import { hash } from 'node:crypto'
import type { LogFields } from '../../contract/clusters/etcdLog'
import type { LogEntry } from '../../store'
import { classify } from './classify'
import { type LogRecord, recordOf } from './formats'
import { processExit } from './messages'
import { scrub, withoutQuoted } from './scrub'
import type { LogTimeContext } from './times'
import { jsonObjectOf, type Unwrapped, unwrap } from './wrappers'

export interface ParsedLines {
  readonly entries: LogEntry[]
  readonly lines: number
  /** Lines in no known format. Their text is not kept, because it could contain anything. */
  readonly unrecognized: number
}

export interface LogParser {
  /**
   * Parses the next lines of the log. Set `isLive` if they were written just now, so that a line without a timestamp
   * gets the current time instead of the previous line's.
   */
  parse(lines: readonly string[], nowMs: number, isLive?: boolean): ParsedLines
}

/** A transaction's line has about 100 bytes per operation, so this is far more than etcd writes. */
export const maxLogLineLength = 1024 * 1024
const maxStackFrames = 8
/** By default, etcd logs `request stats` only for calls slower than this. At debug level, it logs every call. */
const slowCallMs = 300

const panicStart =
  /^(panic: |fatal error: |runtime: (out of memory|cannot allocate)|SIG[A-Z]{3,4}: |unexpected fault address)/
const stackFrame = /^((?:[\w.-]+\/)*[\w-]+\.[\w.*()[\]-]+?)(\([^()]*\))?$/
const stackLine =
  /^(\s|goroutine \d|created by |panic\(|\[signal |PC=|-----|runtime stack:|exit status \d|\.\.\.|[a-z\d]{2,6} +0x)|^[\w.-]+[/.][\w./*()[\]-]+\(.*\)$/
/** journalctl's notes, etcd 3.4's notice about its logger, and the lines of the components that k3s embeds. */
const otherOutput = /^(-- |\[WARNING\] Deprecated|[IWEF]\d{4} \d\d:|time="|Trace\[\d)/

/** Creates the parser for one member's log. It is stateful, because a line or a panic can span several calls. */
export function createLogParser(options: { member: string; timeZone?: string | undefined }): LogParser {
  const { member, timeZone } = options
  const partial = new Map<string | undefined, string>()
  let previous: { atMs: number; stamp: string } | null = null
  /** The fields of the panic or fatal line whose stack trace follows. */
  let crash: LogFields | null = null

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
    if (knownMs === undefined) parsed.fields.isTimeEstimated = true
    const stamp = record.stamp ?? String(line.atMs ?? previous?.stamp)
    if (knownMs !== undefined) previous = { atMs: knownMs, stamp }
    // A reader may not be allowed to see the key, user or client host. A digest of them could confirm a guess.
    const { key, prefix, user, remote, ...stored } = parsed.fields
    const identity = JSON.stringify([member, stamp, parsed.message, stored, remote?.split(':').at(-1)])
    const digest = hash('sha256', identity, 'buffer').readUIntBE(0, 6)
    return { atMs: knownMs ?? Math.floor(fallbackMs), member, level: record.level, ...parsed, digest }
  }

  function read(line: Unwrapped, context: LogTimeContext, fallbackMs: number): LogEntry | 'skipped' | 'unrecognized' {
    const { text, program } = line
    const plain = (kind: 'panic' | 'process-exited', level: 'fatal' | 'error') => {
      const message = scrub(withoutQuoted(text))
      return entryOf(line, { atMs: undefined, level, message }, { kind, message, fields: {} }, fallbackMs)
    }
    let record = recordOf(line, context)
    if (record === null) {
      if (text.trim() === '' || otherOutput.test(text)) return 'skipped'
      if (panicStart.test(text)) {
        const entry = plain('panic', 'fatal')
        crash = entry.fields
        return entry
      }
      if (program === 'systemd' || program === 'kernel')
        return processExit.test(text) ? plain('process-exited', 'error') : 'skipped'
      const frame = text.length > 500 ? undefined : stackFrame.exec(text)?.[1]
      if (frame !== undefined && crash !== null) addFrame(crash, frame)
      if (stackLine.test(text.slice(0, 500)) || frame?.includes('/') || (frame !== undefined && crash !== null))
        return 'skipped'
      // Under systemd, etcd 3.4 logs plain text without a time or level. The journal provides both.
      if (program !== 'etcd' || text.startsWith('{')) return 'unrecognized'
      record = { atMs: undefined, level: line.level ?? 'info', message: text }
    }
    // Kubernetes components log their etcd client's retries in the same format.
    if (record.fields?.logger === 'etcd-client') return 'skipped'
    if (record.level === 'debug' && record.message !== 'request stats') return 'skipped'
    const parsed = classify(record)
    if (record.level === 'debug' && (parsed.fields.tookMs ?? 0) < slowCallMs) return 'skipped'
    crash = record.level === 'fatal' ? parsed.fields : null
    return entryOf(line, record, parsed, fallbackMs)
  }

  return {
    parse(lines, nowMs, isLive = false) {
      const context = { nowMs, timeZone }
      const entries: LogEntry[] = []
      let unrecognized = 0
      for (const raw of lines) {
        const line = raw.length > maxLogLineLength ? undefined : join(unwrap(raw.replace(/^\ufeff|\r$/g, ''), context))
        if (line === null) continue
        const result = line && read(line, context, isLive ? nowMs : (previous?.atMs ?? nowMs))
        if (typeof result === 'object') entries.push(result)
        else if (result !== 'skipped') unrecognized++
      }
      return { entries, lines: lines.length, unrecognized }
    },
  }
}

function addFrame(fields: LogFields, frame: string): void {
  const frames = fields.stack?.split('\n') ?? []
  if (frames.length < maxStackFrames) fields.stack = [...frames, frame].join('\n')
}
