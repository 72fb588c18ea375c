import type { LogKind } from '../../contract/clusters/logKinds'
import { contains, type TimeSpan } from '../../core/time/timeSpan'
import { hostOf } from '../../logs/slowRequests'
import { membershipKinds } from '../../members/readLine'
import type { LogEntry } from '../../store/interfaces/logs'
import type { ClusterRef, StoreReader } from '../../store/store'

/** The log lines that detectors read. Each of the `groups` has its own limit, so that one cannot crowd out another. */

export type TimelineLogLine = Pick<LogEntry, 'atMs' | 'member' | 'level' | 'kind' | 'message' | 'fields'>

export const lifecycle: readonly LogKind[] = [
  'starting',
  'ready',
  'signal',
  'stopped',
  'panic',
  'fatal',
  'process-exited',
]
const groups: readonly (readonly LogKind[])[] = [
  [...lifecycle, 'member-removed', 'corruption', 'defrag-started', 'defrag-finished', 'compaction', 'snapshot-failed'],
  ['slow-fsync', 'clock-drift', 'disk-full', 'too-many-files', 'cluster-mismatch', 'auth-failed', 'tick-missed'],
  ['connection-rejected', 'peer-unhealthy', 'peer-inactive'],
  ['election-started', 'quorum-inactive', 'late-heartbeat', 'peer-active', 'leader-elected'],
  ['slow-apply', 'slow-call'],
  ['alarm', 'quota-exceeded', 'database-locked', 'auth-enabled', ...membershipKinds],
  ['apply-failed'],
  ['snapshot-sending', 'snapshot-sent'],
  ['invalid-token'],
  ['higher-term'],
]
export const linesPerGroup = 3_000
/** The limit for a chunk that has no other evidence. The flood limits let five members store about this many slow requests. */
export const linesWithoutMetrics = 30_000
const earlierLines = 50

export async function readLogLines(
  reader: StoreReader,
  cluster: ClusterRef,
  span: TimeSpan,
  hasOutage: boolean,
  limit = linesPerGroup,
): Promise<TimelineLogLine[]> {
  const read = (kinds: readonly LogKind[], range: TimeSpan, most: number) =>
    reader.logEntries(cluster, { ...range, kinds, limit: most, order: 'desc' })
  // One query is enough unless the log is busy.
  const some = await read(groups.flat(), span, limit)
  const lines = some.length < limit ? some : (await Promise.all(groups.map((one) => read(one, span, limit)))).flat()
  // Also read earlier lines. A missing shutdown message proves a crash only if the previous process's log is known.
  const hasStart = lines.some(({ kind }) => kind === 'starting')
  // The earlier start lines also have the settings, which can explain trouble between the members.
  const hasTrouble = hasOutage || lines.some(({ kind }) => /^(peer-unhealthy|election-started|alarm)$/.test(kind))
  const earlier =
    hasStart || hasTrouble ? await read(lifecycle, { fromMs: 0, toMs: span.fromMs - 1 }, earlierLines) : []
  const errors =
    !hasStart && !hasOutage
      ? []
      : await reader.logEntries(cluster, {
          ...span,
          kinds: ['other'],
          minLevel: 'error',
          limit: earlierLines,
          order: 'desc',
        })
  return [...earlier, ...errors, ...lines].sort((a, b) => a.atMs - b.atMs)
}

/** Selects the lines of some kinds in a period. If the period has members, only their lines are selected. */
export function linesIn(
  { logLines }: { readonly logLines: readonly TimelineLogLine[] },
  where: TimeSpan & { readonly members?: readonly string[] },
  ...kinds: readonly LogKind[]
): TimelineLogLine[] {
  return logLines.filter(
    (line) => kinds.includes(line.kind) && contains(where, line.atMs) && where.members?.includes(line.member) !== false,
  )
}

/** Selects the lines about an OS error: those of `kind`, and fatal lines or failed probes that match `text`. */
export function systemErrorsOf(
  { logLines }: { readonly logLines: readonly TimelineLogLine[] },
  kind: LogKind,
  text: RegExp,
) {
  const reporting = [...lifecycle, 'peer-unhealthy']
  return logLines.filter((line) => line.kind === kind || (reporting.includes(line.kind) && text.test(textOf(line))))
}

/** Maintenance calls, such as a defragmentation, are logged in the same way but are meant to take long. */
export const isSlowRequest = ({ kind, fields: { operation = '' } }: TimelineLogLine) =>
  kind === 'slow-apply' || (kind === 'slow-call' && /^(range|put|txn|delete_range|lease_\w+)$/.test(operation))

/** etcd logs a delay when it ends. */
export const spanOfLine = ({ atMs, fields: { tookMs = 0 } }: TimelineLogLine): TimeSpan => ({
  fromMs: atMs - Math.round(tookMs),
  toMs: atMs,
})

export const slowestLine = (lines: readonly TimelineLogLine[]) =>
  lines.reduce<TimelineLogLine | undefined>(
    (worst, line) => ((line.fields.tookMs ?? 0) > (worst?.fields.tookMs ?? -1) ? line : worst),
    undefined,
  )

export function textOf({ message, fields: { error, signal } }: TimelineLogLine): string {
  const detail = error ?? signal
  return detail === undefined || message.includes(detail) ? message : `${message} (${detail})`
}

/** Groups the items by label, and returns the label with the highest total weight. */
export function heaviest<T>(
  items: readonly T[],
  labelOf: (item: T) => string | undefined,
  weightOf: (item: T) => number = () => 1,
): string | undefined {
  const totals = new Map<string, number>()
  for (const item of items) {
    const label = labelOf(item)
    if (label !== undefined) totals.set(label, (totals.get(label) ?? 0) + weightOf(item))
  }
  return [...totals].sort(([, a], [, b]) => b - a)[0]?.[0]
}

/** Returns the address of a line's client without the port, which differs for each connection. */
export const remoteHostOf = ({ fields }: TimelineLogLine) => fields.remote && hostOf(fields.remote)
