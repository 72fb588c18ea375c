import type { RecordingScope } from '../core/cluster/recordingScope'
import { scopeFilter } from '../kubernetes'
import { keyPrefixes, parseKeyText } from '../kubernetes/decode/parseKey'
import type { ClusterRef, LogEntry, LogSourceId, LogWriter } from '../store'
import { createLogParser, type LogParser, tooLongLine } from './parse/logParser'
import { trackSourceMemberId } from './sourceMemberId'

/** Parses and stores raw log lines. Every log source goes through this module. */

export interface LogTarget {
  readonly store: LogWriter
  readonly cluster: ClusterRef
  readonly scope: RecordingScope | null
  readonly kubernetesPrefixes: readonly string[]
}

export type LineOutcome = 'stored' | 'dropped' | 'duplicates' | 'withoutMessage' | 'outdated'

export interface LogIngest extends Pick<LogParser, 'skipped' | 'assumedZone'> {
  /** Every line is either in `skipped`, which includes the unrecognized ones, or has one `LineOutcome`. */
  readonly totals: Readonly<Record<'lines' | 'unrecognized' | LineOutcome, number>>
  /** Why lines were not recognized, if the cause is known. */
  advice(): string | null
  /**
   * Stores the next lines. Lines older than `sinceMs` are skipped, unless `isLive` marks them as just written.
   * `onEntries` also sees the entries that the store then drops.
   */
  add(
    lines: readonly string[],
    at: { nowMs: number; isLive?: boolean; sinceMs?: number; onEntries?: (entries: readonly LogEntry[]) => void },
  ): Promise<void>
  /** Counts a line that was too long to be read. */
  readonly skip: () => void
  /** Saves the log source's line counts and its current error. */
  report(error: string | null): Promise<void>
}

/** Parsing this many lines takes about 10 ms. The parser then yields to the event loop. */
const linesPerTurn = 300

export function createLogIngest(target: LogTarget, source: LogSourceId, timeZone?: string, origin?: string): LogIngest {
  const { store, cluster } = target
  const parser = createLogParser({ member: source.member, timeZone, origin })
  const restrict = keyRestriction(target)
  const totals = { lines: 0, unrecognized: 0, stored: 0, duplicates: 0, dropped: 0, withoutMessage: 0, outdated: 0 }
  let lastLineMs: number | null = null
  const identified = trackSourceMemberId(source)
  return {
    totals,
    advice: parser.advice,
    assumedZone: parser.assumedZone,
    skipped: parser.skipped,
    async add(lines, { nowMs, isLive = false, sinceMs = 0, onEntries }) {
      const entries: LogEntry[] = []
      for (let from = 0; from < lines.length; from += linesPerTurn) {
        if (from > 0) await new Promise(setImmediate)
        const parsed = parser.parse(lines.slice(from, from + linesPerTurn), nowMs, isLive)
        const recent = identified(parsed.entries).filter(({ atMs }) => isLive || atMs >= sinceMs)
        entries.push(...recent)
        totals.outdated += parsed.entries.length - recent.length
        totals.withoutMessage += parsed.withoutMessage
        totals.lines += parsed.lines
        totals.unrecognized += parsed.unrecognized
      }
      if (entries.length === 0) return
      const restricted = entries.map(restrict)
      onEntries?.(restricted)
      const result = await store.appendLog(cluster, restricted)
      for (const count of ['stored', 'duplicates', 'dropped'] as const) totals[count] += result[count]
      lastLineMs = entries.at(-1)?.atMs ?? null
    },
    skip() {
      totals.lines++
      totals.unrecognized++
      parser.skipped.add('line', tooLongLine)
    },
    report: (error) =>
      store.updateLogSource(cluster, {
        ...source,
        lines: totals.lines,
        unrecognized: totals.unrecognized,
        lastLineMs,
        error,
      }),
  }
}

/** Hides an entry's key if it is outside the recorded scope. Otherwise adds its namespace, for access control. */
function keyRestriction({ scope, kubernetesPrefixes }: LogTarget): (entry: LogEntry) => LogEntry {
  const isRecorded = scopeFilter(scope, kubernetesPrefixes)
  const prefixes = keyPrefixes(kubernetesPrefixes)
  return (entry) => {
    const { key, prefix, ...fields } = entry.fields
    if (key === undefined) return entry
    // A prefix such as /registry/pods/shop/ has no object name. Append one, so that it parses like an object's key.
    const sample = fields.isRange && key.endsWith('/') ? `${key}x` : key
    if (!isRecorded(Buffer.from(sample))) return { ...entry, fields: { ...fields, isKeyHidden: true } }
    const namespace = parseKeyText(sample, prefixes)?.namespace
    return namespace ? { ...entry, fields: { ...entry.fields, namespace } } : entry
  }
}
