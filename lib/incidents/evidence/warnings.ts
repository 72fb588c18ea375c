import { type LogKind, logKinds } from '../../contract/clusters/logKinds'
import { groupBy } from '../../core/groupBy'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { LogEntry, LogPosition, StoredLogEntry } from '../../store/interfaces/logs'
import type { ClusterRef, StoreReader } from '../../store/store'

/** Reads the warnings and errors of etcd's log, and recognizes the repetitions of a message without knowing it. */

const linesPerPage = 1_000
const maxPages = 4

export interface Warnings {
  readonly lines: readonly LogEntry[]
  /** Returns the part of the period in which lines like this one were read. */
  readonly spanOf: (line: LogEntry) => TimeSpan
}

/**
 * Reads a bounded number of lines from one end of a period. A kind that fills much of a page is left out of the next
 * pages, and errors get a page of their own. A flood of one message therefore cannot hide a rare one.
 */
export async function readWarnings(
  reader: StoreReader,
  cluster: ClusterRef,
  span: TimeSpan,
  { order = 'asc', kinds = logKinds }: { order?: 'asc' | 'desc'; kinds?: readonly LogKind[] } = {},
): Promise<Warnings> {
  const query = { ...span, order, limit: linesPerPage }
  const lines = new Map<number, StoredLogEntry>()
  const cutAtMs = new Map<LogKind, number>()
  let after: LogPosition | null = null
  for (let page = 1; page <= maxPages; page++) {
    const rest = kinds.filter((kind) => !cutAtMs.has(kind))
    const found: StoredLogEntry[] = await reader.logEntries(cluster, { ...query, kinds: rest, minLevel: 'warn', after })
    for (const line of found) lines.set(line.id, line)
    const last = found[linesPerPage - 1]
    if (last === undefined) break
    after = { atMs: last.atMs, id: last.id }
    const byKind = groupBy(found, ({ kind }) => kind)
    for (const kind of rest) {
      if (page === maxPages || (byKind.get(kind)?.length ?? 0) >= linesPerPage / 5) cutAtMs.set(kind, last.atMs)
    }
  }
  const errors = after === null ? [] : await reader.logEntries(cluster, { ...query, kinds, minLevel: 'error' })
  for (const line of errors) lines.set(line.id, line)
  return {
    lines: [...lines.values()].sort((a, b) => a.atMs - b.atMs),
    spanOf({ kind, level }) {
      const atMs = level === 'warn' ? cutAtMs.get(kind) : undefined
      if (atMs === undefined) return span
      return order === 'asc' ? { ...span, toMs: atMs } : { ...span, fromMs: atMs }
    },
  }
}

/** Slow requests are symptoms already, and they are most of a busy log. */
export const isAboutDelay = (kind: LogKind) => /^slow-(apply|call|trace)$/.test(kind)

/** Numbers, IDs and addresses differ between the repetitions of a message. */
const withoutNumbers = (text: string) => text.replace(/\b[0-9a-f]{12,16}\b|\d[\d.]*(?:[nµm]?s\b)?/g, '#')

export const isLarge = ({ fields }: LogEntry) =>
  Math.max(fields.requestBytes ?? 0, fields.responseBytes ?? 0) >= 100_000

/** Returns a text that is the same for all repetitions of a message. Large requests are a message of their own. */
export const patternOf = (line: LogEntry) =>
  withoutNumbers(`${line.message}\n${line.fields.error ?? ''}${isLarge(line) ? '\nlarge' : ''}`)

const gaveUp = /^(context (canceled|deadline exceeded)|leader changed|request timed out)/

/**
 * Returns the innermost error of a line, which Go prints last. Returns null if the line has none, or if it says only
 * that a request was given up.
 */
export function rootErrorOf({ fields: { error } }: LogEntry): string | null {
  const root = error
    ?.split(/: | \(/)
    .at(-1)
    ?.replace(/\)+$/, '')
  return !root || gaveUp.test(root) ? null : withoutNumbers(root)
}
